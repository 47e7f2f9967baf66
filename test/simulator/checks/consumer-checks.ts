/**
 * Checks the guarantees of consumers against a record of all acks. They assume that committed
 * entries are final, so they apply only while the durability guarantee holds.
 */

import { getCoordinator } from '../../../src/lib/consumers/coordinator.ts';
import type { DeliveryId } from '../../../src/lib/consumers/delivery.ts';
import { deriveIdPrefix } from '../../../src/lib/consumers/idempotency-keys.ts';
import type { PullReport } from '../../../src/lib/consumers/pull.ts';
import { getTable } from '../../../src/lib/consumers/replica.ts';
import { type ConsumerState, DEAD } from '../../../src/lib/consumers/state.ts';
import type { Accepted } from '../../../src/lib/core/appends.ts';
import type { Master } from '../../../src/lib/core/master.ts';
import type {
  HeartbeatRequest,
  HeartbeatResponse,
  Prepare,
} from '../../../src/lib/core/protocol.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';
import type { Call, Observer, SentAppends } from './checker.ts';
import type { DefinitionChecks, Model, Pass } from './definition-checks.ts';
import { must } from './invariant-ids.ts';
import { readMessages, textAt } from './log-checks.ts';
import { isNewer, matchesFilter } from './oracle.ts';

/** One pull at a master. */
export interface PullRecord {
  readonly state: ConsumerState;
  readonly master: Master;
  /** The consumer when the pull arrived, and the number of crashes before. */
  readonly model: Model;
  readonly crashes: number;
  /** Its acks for this consumer, and those among them whose message was open. */
  readonly acks: readonly DeliveryId[];
  readonly openAcks: readonly DeliveryId[];
  /** The messages that it delivers, each with the number of pulls whose acks were applied before. */
  readonly taken: (readonly [seq: number, after: number, pass: Pass])[];
  /** Set when its acks are applied: its number among all pulls, and the version of the table with them. */
  number: number;
  version: number;
}

/** An ack whose pull has succeeded. */
interface ConfirmedAck {
  readonly pull: PullRecord;
  /** The incarnations that had the ack in memory when the pull succeeded. */
  readonly holders: readonly string[];
}

/** The history of one pass of a consumer. */
interface Tracked {
  /** False once it has delivered a message that the durability guarantee did not cover. */
  isCovered: boolean;
  /** Whether it may have begun again at the log start; see `Consumer.dropBefore`. */
  isRestarted: boolean;
  /** The messages whose ack has reached any master. */
  readonly acked: Set<number>;
  readonly confirmed: Map<number, ConfirmedAck>;
}

/** The text of a worker's result, which is the same whenever the message has the same key. */
export function resultText({ keysName }: Pass, seq: number, message: string): string {
  return `result ${keysName}${seq} ${message}`;
}

export function isResult(text: string): boolean {
  return text.startsWith('result ');
}

export class ConsumerChecks implements Observer {
  readonly #world: World;
  readonly #definitions: DefinitionChecks;
  readonly #passes = new Map<Pass, Tracked>();
  /** The pass in which each delivery was taken. */
  readonly #deliveries = new WeakMap<DeliveryId, Pass>();
  /** By candidate and peer: the incarnation that responded last. */
  readonly #responders = new WeakMap<Master, Map<string, string>>();
  /** Every takeover, with the incarnations whose tables were compared. */
  readonly #takeovers: { readonly ballot: Prepare; readonly bootIds: readonly string[] }[] = [];
  #pulls = 0;
  #crashes = 0;

  constructor(world: World, definitions: DefinitionChecks) {
    this.#world = world;
    this.#definitions = definitions;
  }

  #getPass(state: ConsumerState): Pass {
    return this.#definitions.get(state).pass;
  }

  #getTracked(pass: Pass): Tracked {
    const flags = { isCovered: true, isRestarted: false };
    const tracked = this.#passes.get(pass) ?? { ...flags, acked: new Set(), confirmed: new Map() };
    this.#passes.set(pass, tracked);
    return tracked;
  }

  #isCovered(state: ConsumerState, logId: string | null): boolean {
    const { isCovered } = this.#getTracked(this.#getPass(state));
    return isCovered && this.#definitions.isIntact(state, logId);
  }

  #isMatch({ settings }: ConsumerState, text: string): boolean {
    return matchesFilter(settings.tags, this.#world.tagsOf(text));
  }

  #findKey({ settings: { orderBy } }: ConsumerState, text: string): string | undefined {
    return this.#world.tagsOf(text).find((tag) => orderBy !== null && tag.startsWith(orderBy));
  }

  // --- pulls -------------------------------------------------------------------------------------

  /** Call before the master applies the acks of a pull. */
  received({ id, node }: Machine, state: ConsumerState, ids: readonly DeliveryId[]): PullRecord {
    const model = this.#definitions.get(state);
    const acks = ids.filter(
      ({ prefix, seq }) => prefix === deriveIdPrefix(state, node.log.epochs, seq),
    );
    const openAcks = acks.filter(({ seq }) => state.open.has(seq));
    for (const { seq } of acks) this.#getTracked(model.pass).acked.add(seq);
    if (acks.length > 0)
      this.#world.log(`${id}: ${state.id} gets acks for ${acks.map(({ seq }) => seq)}`);
    if (acks.some(({ seq }) => seq >= state.next)) this.#world.reached('ack-ahead-of-table');
    const arrival = { model, crashes: this.#crashes };
    const master = node.master as Master;
    return { state, master, ...arrival, acks, openAcks, taken: [], number: 0, version: 0 };
  }

  /** Call when the master has applied the acks of a pull, and taken its messages. */
  applied(machine: Machine, pull: PullRecord): void {
    this.#pulls += 1;
    pull.number = this.#pulls;
    pull.version = getCoordinator(pull.master).feed.version;
    if (pull.master.fencedBy === null) this.#checkCounts(machine, pull.state);
    for (const { seq } of pull.openAcks) {
      const isRetaken = pull.taken.some(
        ([taken, , pass]) => taken === seq && pass === pull.model.pass,
      );
      must('acks-are-final', !isRetaken, `${machine.id}: a pull gets seq ${seq} with its ack`);
    }
  }

  /** Checks a message that a master is about to deliver. */
  taken({ id, node }: Machine, { state, taken }: PullRecord, delivery: DeliveryId): void {
    const { log, committed, logId } = node;
    const { seq } = delivery;
    const pass = this.#getPass(state);
    const tracked = this.#getTracked(pass);
    const text = textAt(log, seq);
    taken.push([seq, this.#pulls, pass]);
    this.#deliveries.set(delivery, pass);
    this.#world.log(`${id}: ${pass.name} delivers ${seq}`);
    // A new master redelivers messages before it learns that they are committed.
    const known = Math.max(committed, this.#world.checker.durability.maxCommittedLength(logId));
    const isDue = seq <= known && this.#isMatch(state, text);
    tracked.isCovered = this.#isCovered(state, logId);
    if (!tracked.isCovered) return;
    must('matches-are-delivered', isDue, `${id}: seq ${seq} is uncommitted, or does not match`);
    const isPassedOver = seq < pass.first - pass.uncommitted.length;
    must(
      'reset-is-exact',
      !isPassedOver,
      `${id}: ${pass.name} delivers seq ${seq}, before its start`,
    );
    const key = this.#findKey(state, text);
    if (key === undefined) return;
    const from = Math.max(pass.first, log.start);
    const overtaken = readMessages(log, from)
      .slice(0, Math.max(0, seq - from))
      .filter((other, index) => !tracked.acked.has(from + index) && this.#isMatch(state, other))
      .filter((other) => this.#findKey(state, other) === key);
    // Messages are counted as skipped some time before they are trimmed.
    const message = `${id}: ${state.id} delivers seq ${seq} before ${overtaken} of the same key`;
    must('keys-in-order', overtaken.length <= state.skipped - pass.skippedBefore, message);
  }

  /** Compares the counts in a master's table with a count of its log. */
  #checkCounts({ id, node: { log, logId } }: Machine, state: ConsumerState): void {
    if (!this.#isCovered(state, logId)) return;
    const keys = new Set<string | undefined>();
    let ahead = 0;
    let waiting = 0;
    for (const [index, text] of readMessages(log, log.start).entries()) {
      const seq = log.start + index;
      if (!this.#isMatch(state, text)) continue;
      const key = this.#findKey(state, text);
      if (seq >= state.next) ahead += seq <= state.countedTo ? 1 : 0;
      else if (state.open.has(seq)) keys.add(key);
      else if (key !== undefined && keys.has(key)) waiting += 1;
    }
    if (ahead > 0) this.#world.reached('backlog-counted');
    const isExact = state.ahead === ahead && (state.waiting ?? waiting) === waiting;
    const message = `${id}: ${state.id} counts ${state.ahead} ahead and ${state.waiting} waiting, not ${ahead} and ${waiting}`;
    must('backlog-is-exact', isExact, message);
  }

  /** A majority has the state after this pull, so the master responds. */
  confirmed({ id }: Machine, pull: PullRecord, { expired }: PullReport): void {
    const { state, master, version } = pull;
    const ballot = master.leadership as Prepare;
    if (!this.#isCovered(state, ballot.logId)) return;
    for (const [seq, after, pass] of pull.taken) {
      const { confirmed, isRestarted } = this.#getTracked(pass);
      const ack = confirmed.get(seq);
      if (ack === undefined) continue;
      const earlier = ack.pull.master.leadership as Prepare;
      const isLater =
        ack.pull.master === master ? ack.pull.number <= after : isNewer(ballot, earlier);
      const isAllowed =
        !isLater || (ack.pull.master !== master && (isRestarted || this.#mayBeLost(ack)));
      must('acks-are-final', isAllowed, `${id}: ${state.id} delivers seq ${seq} after its ack`);
    }
    // A late ack counts if its message was open. Any other ack must count or be reported as expired.
    const acks = pull.acks.filter((ack) => pull.openAcks.includes(ack) || !expired.includes(ack));
    if (acks.length === 0) return;
    const holders = this.#world.running
      .filter(({ node }) => node.logId === ballot.logId)
      .filter(({ node }) => (getTable(node.secondary).countUnder(ballot) ?? -1) >= version)
      .map(({ node }) => node.bootId);
    const { confirmed } = this.#getTracked(pull.model.pass);
    for (const { seq } of acks) confirmed.set(seq, { pull, holders });
  }

  /** The response to a pull must report each of its ids that is from before a reset. */
  checkSuperseded(pull: PullRecord, ids: readonly DeliveryId[], report: PullReport): void {
    if (!this.#isCovered(pull.state, (pull.master.leadership as Prepare).logId)) return;
    const { pass } = pull.model;
    for (const id of ids.filter((one) => this.#deliveries.get(one) !== pass)) {
      const isReported = report.expired.includes(id) && report.superseded.includes(id);
      must('reset-is-exact', isReported, `${pass.name} accepts an earlier id of seq ${id.seq}`);
      this.#world.reached('delivery-superseded');
    }
  }

  /**
   * An ack is only in memory at first. It may be lost if a node that had it has restarted, and no
   * other such node took part in a later takeover.
   */
  #mayBeLost({ pull, holders }: ConfirmedAck): boolean {
    const { misrouteRate, membershipRate } = this.#world.profile;
    // Two faults can lose an ack without a crash. A misrouted node responds under two names, and so
    // counts twice. A membership change waits for the entries, but not for the consumer table.
    if (this.#crashes === pull.crashes && misrouteRate + membershipRate === 0) return false;
    return this.#takeovers.some(
      ({ ballot, bootIds }) =>
        isNewer(ballot, pull.master.leadership as Prepare) &&
        !bootIds.some((bootId) => holders.includes(bootId)),
    );
  }

  // --- events ------------------------------------------------------------------------------------

  crashed(): void {
    this.#crashes += 1;
  }

  beforeResponse({ master, peer }: Call, _: HeartbeatRequest, { bootId }: HeartbeatResponse): void {
    if (master.leadership !== null) return;
    this.#responders.set(master, (this.#responders.get(master) ?? new Map()).set(peer.id, bootId));
  }

  tookOver({ node }: Machine, master: Master, responders: readonly string[]): void {
    const bootIds = responders.flatMap((id) => this.#responders.get(master)?.get(id) ?? []);
    const ballot = master.leadership as Prepare;
    this.#takeovers.push({ ballot, bootIds: [node.bootId, ...bootIds] });
    for (const state of getTable(master).consumers.values()) {
      const tracked = this.#getTracked(this.#getPass(state));
      if (tracked.confirmed.size > 0) this.#world.reached('acks-taken-over');
      const { settings, open, skipped, next } = state;
      const isAtStart = open.size === 0 && skipped > 0 && next >= node.log.start;
      if (settings.orderBy === null || !isAtStart || this.#crashes === 0) continue;
      // The adopted table may be older than the last trim.
      tracked.isRestarted = true;
    }
  }

  /** A slow worker may append a result again only after the first one was trimmed. */
  appended({ id, node: { log } }: Machine, { texts: [text = ''] }: SentAppends, at: Accepted) {
    if (!isResult(text)) return;
    if (at.isDuplicate) this.#world.reached('result-repeated');
    else {
      const isFirst = log.start + readMessages(log, log.start).indexOf(text) === at.seq;
      must('exactly-once-results', isFirst, `${id}: '${text}' is in the log twice`);
    }
  }

  /** After the faults have ended, every match is finished or waits for a dead letter. */
  converged({ id, node }: Machine): void {
    const { log, logId, secondary } = node;
    for (const state of getTable(secondary).consumers.values()) {
      if (!this.#isCovered(state, logId)) continue;
      const pass = this.#getPass(state);
      const { acked, isRestarted } = this.#getTracked(pass);
      const history = this.#world.checker.logs.fullHistory(log, log.length);
      const texts = history.map(({ text }) => text);
      const lost = pass.uncommitted.filter((entry) => !history.some((one) => one.id === entry));
      const first = pass.first - lost.length;
      const skipped = state.skipped - pass.skippedBefore;
      if (lost.length > 0) this.#world.reached('reset-past-lost-entries');
      const blockedKeys = new Set<string | undefined>();
      const missed: number[] = [];
      for (let seq = first; seq <= texts.length; seq += 1) {
        const text = texts[seq - 1] as string;
        if (!this.#isMatch(state, text)) continue;
        const key = this.#findKey(state, text);
        if (state.open.get(seq)?.status === DEAD) {
          blockedKeys.add(key);
          this.#world.reached('dead-letter');
        } else if (acked.has(seq)) {
          const hasResult = isResult(text) || texts.includes(resultText(pass, seq, text), seq);
          must(
            'exactly-once-results',
            hasResult,
            `${id}: ${state.id} has no result for seq ${seq}`,
          );
        } else if (key !== undefined && blockedKeys.has(key)) this.#world.reached('key-blocked');
        // An old table does not show how many trimmed messages waited for their key.
        else if (seq >= log.start || !isRestarted) missed.push(seq);
      }
      const message = `${id}: ${pass.name} has not finished ${missed}, and counts ${skipped} as skipped`;
      must('matches-are-delivered', missed.length <= skipped, message);
      if (missed.length > 0) this.#world.reached('matches-skipped');
    }
  }
}
