/**
 * Checks trims against consumers: what a master skips during its term, and what a takeover loses.
 */
import { getTable } from '../../../src/lib/server/consumers/table/replica.ts';
import type { ConsumerState } from '../../../src/lib/server/consumers/table/state.ts';
import type { Master } from '../../../src/lib/server/core/master.ts';
import type { Node } from '../../../src/lib/server/core/node.ts';
import type { Prepare } from '../../../src/lib/server/core/rpc.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';
import type { Observer } from './checker.ts';
import { must } from './invariant-ids.ts';

/** A consumer at one master, after the previous event. */
interface Seen {
  readonly floor: number;
  readonly skipped: number;
  readonly start: number;
}

/** A consumer at all masters. */
interface History {
  /** The largest start to which a master that had the consumer has trimmed. */
  trimmedTo: number;
  skipped: number;
}

/** The first seq that the consumer needs. */
function findFloor({ next, open }: ConsumerState): number {
  return Math.min(next, ...open.keys());
}

export class TrimChecks implements Observer {
  readonly #world: World;
  readonly #seen = new WeakMap<ConsumerState, Seen & { readonly master: Master }>();
  /** The nodes that were masters after their previous event. */
  readonly #terms = new WeakMap<Node, { readonly master: Master; readonly ballot: Prepare }>();
  /** By `#nameHistory`. */
  readonly #histories = new Map<string, History>();
  /** The largest start that a client has requested, or that any node has had. */
  #decidedStart = 1;

  constructor(world: World) {
    this.#world = world;
  }

  /** A reset or a replay may move a consumer back before the trim of a deposed master, so it begins a new history. */
  #nameHistory(state: ConsumerState): string {
    const model = this.#world.consumers?.definitions.get(state);
    return (model?.replays.at(-1) ?? model?.pass)?.name ?? state.id;
  }

  /**
   * The master that changed the node's table in this event, if any. A master can still skip and trim
   * in the event in which it steps down.
   */
  #trackMaster(node: Node): Master | undefined {
    const { activeMaster: master } = node;
    if (master !== null && master.leadership !== null && master.fencedBy === null) {
      this.#terms.set(node, { master, ballot: master.leadership });
      return master;
    }
    const term = this.#terms.get(node);
    if (term === undefined) return undefined;
    this.#terms.delete(node);
    // The request that deposed the master may have replaced its table.
    const { head } = getTable(term.master);
    const isOwn = head?.epoch === term.ballot.epoch && head.writer === term.ballot.writer;
    return isOwn ? term.master : undefined;
  }

  trimRequested(start: number): void {
    this.#decidedStart = Math.max(this.#decidedStart, start);
  }

  logged(_: Machine, event: string): void {
    if (event === 'consumer-holds-log') this.#world.reached(event);
  }

  afterEvent(machine: Machine): void {
    const master = this.#trackMaster(machine.node);
    if (master !== undefined) this.#checkSkips(machine, master);
    this.trimRequested(machine.replica.trimmedStart);
  }

  #checkSkips({ id, replica, clock }: Machine, master: Master): void {
    const { ms = 0 } = master.config.retention ?? {};
    const startByAge = ms === 0 ? 1 : replica.ages.estimateLength(clock - ms) + 1;
    const dropsBefore = Math.max(this.#decidedStart, startByAge);
    const states = [...getTable(master).consumers.values()];
    const start = replica.trimmedStart;
    const holders = states.filter(({ settings }) => settings.holdRetention);
    const heldFrom = Math.min(...holders.map(findFloor));
    for (const state of states) {
      const { skipped } = state;
      const history = this.#histories.get(this.#nameHistory(state)) ?? { trimmedTo: 1, skipped };
      const before = this.#seen.get(state);
      if (before?.master === master) {
        const isAllowed = skipped - before.skipped <= Math.max(0, heldFrom - before.floor);
        const message = `${id}: ${state.id} skips from seq ${before.floor} past the hold at ${heldFrom}`;
        must('holds-are-kept', isAllowed, message);
        must(
          'limits-wait-for-consumers',
          skipped - before.skipped <= Math.max(0, dropsBefore - before.floor),
          `${id}: ${state.id} skips from seq ${before.floor}, although age and trims end before ${dropsBefore}`,
        );
        if (start > before.start) history.trimmedTo = Math.max(history.trimmedTo, start);
      }
      history.skipped = Math.max(history.skipped, skipped);
      this.#histories.set(this.#nameHistory(state), history);
      this.#seen.set(state, { master, floor: findFloor(state), skipped, start });
    }
  }

  tookOver(machine: Machine, master: Master, responders: readonly string[]): void {
    const { id, node, replica } = machine;
    if (!this.#world.checker.durability.holds(node.logId)) return;
    const start = replica.trimmedStart;
    for (const state of getTable(master).consumers.values()) {
      const history = this.#histories.get(this.#nameHistory(state));
      if (history === undefined) continue;
      const hasSkipped = state.skipped > history.skipped;
      const isBehind = findFloor(state) < history.trimmedTo;
      if (isBehind || (hasSkipped && start <= history.trimmedTo)) {
        const message = `${id}: the progress of ${state.id} is older than the trim to ${history.trimmedTo}`;
        must('progress-outlives-trim', this.#mayLoseCheckpoint, message);
      } else if (hasSkipped && state.settings.holdRetention) {
        const message = `${id}: ${state.id} has lost held messages before seq ${start}`;
        must('holds-are-kept', !this.#wasAvoidable(machine, master, responders), message);
      }
    }
  }

  /**
   * A full disk acknowledges a checkpoint without saving it. A misrouted node counts twice, and a
   * membership change does not wait for the table.
   */
  get #mayLoseCheckpoint(): boolean {
    const { states, profile } = this.#world;
    const wasFull = states.has('disk-full') || states.has('all-disks-full');
    return wasFull || profile.misrouteRate + profile.membershipRate > 0;
  }

  /** Whether a voter that took part had earlier messages, and all others up to the new start. */
  #wasAvoidable(
    { node, replica }: Machine,
    master: Master,
    responders: readonly string[],
  ): boolean {
    const { polled, peers, local } = this.#world.checker.recoveries.getAttempt(master);
    const start = replica.trimmedStart;
    // A fixed master cannot leave the takeover to another node.
    if (node.members === null) return false;
    const others = polled.filter((_, index) => responders.includes(peers[index]?.id as string));
    return [local, ...others].some(
      (log) => log?.logId === node.logId && (log.start ?? 1) < start && log.length >= start - 1,
    );
  }
}
