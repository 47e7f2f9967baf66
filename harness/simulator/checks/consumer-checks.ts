/**
 * Checks the guarantees of consumers against a record of all acks. They assume that committed
 * entries are final, so they apply only while the durability guarantee holds.
 */

import { getCoordinator } from '../../../src/lib/server/consumers/coordinator.ts';
import type { DeliveryId } from '../../../src/lib/server/consumers/delivery/delivery.ts';
import { deriveIdPrefix } from '../../../src/lib/server/consumers/delivery/idempotency-keys.ts';
import type { PullReport } from '../../../src/lib/server/consumers/delivery/pull.ts';
import { getTable } from '../../../src/lib/server/consumers/table/replica.ts';
import {
  type ConsumerState,
  DEAD,
  findRound,
} from '../../../src/lib/server/consumers/table/state.ts';
import type { Accepted } from '../../../src/lib/server/core/appends.ts';
import type { Master } from '../../../src/lib/server/core/master.ts';
import type {
  HeartbeatRequest,
  HeartbeatResponse,
  Prepare,
} from '../../../src/lib/server/core/rpc.ts';
import { uncounted } from '../world/block-meter.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';
import type { Call, Observer, SentAppends } from './checker.ts';
import {
  type DefinitionChecks,
  findReplay,
  type Model,
  nameJob,
  nameKey,
  type Pass,
} from './definition-checks.ts';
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
  openAcks: readonly DeliveryId[];
  /** Its acks from before a replay, whose message was open again. */
  readonly staleAcks: readonly DeliveryId[];
  readonly generation: number;
  /** The messages that it delivers, each with the number of pulls whose acks were applied before. */
  readonly taken: (readonly [seq: number, after: number, model: Model])[];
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
  /** Whether it may have begun again at the log start; see `ConsumerRetention.dropBefore`. */
  isRestarted: boolean;
  /** The jobs whose ack has reached any master. */
  readonly acked: Set<string>;
  readonly confirmed: Map<string, ConfirmedAck>;
}

/** The text of a worker's result, which is the same whenever the message has the same key. */
export function resultText(model: Model, seq: number, message: string): string {
  return `result ${nameKey(model, seq)} ${message}`;
}

export function isResult(text: string): boolean {
  return text.startsWith('result ');
}

export class ConsumerChecks implements Observer {
  readonly #world: World;
  readonly #definitions: DefinitionChecks;
  readonly #passes = new Map<Pass, Tracked>();
  /** The consumer when each delivery was taken or listed. */
  readonly #deliveries = new WeakMap<DeliveryId, Model>();
  /** The jobs that an operator has tried to discard. They need no result. */
  readonly #discarded = new Set<string>();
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

  #isMatch(state: ConsumerState, text: string): boolean {
    return matchesFilter(this.#definitions.get(state).tags, this.#world.tagsOf(text));
  }

  /** Whether the message must be delivered, in a pass that begins at `first`. */
  #isRequired(state: ConsumerState, seq: number, text: string, first: number): boolean {
    const model = this.#definitions.get(state);
    const isInRange = seq >= first || findReplay(model, seq) !== undefined;
    return isInRange && this.#isMatch(state, text) && model.optional.get(seq) !== text;
  }

  /** Whether the message has been replayed since this delivery, within the same pass. */
  #isStale(model: Model, id: DeliveryId): boolean {
    const earlier = this.#deliveries.get(id) as Model;
    return earlier.pass === model.pass && nameJob(earlier, id.seq) !== nameJob(model, id.seq);
  }

  #findKey({ settings: { orderBy } }: ConsumerState, text: string): string | undefined {
    return this.#world.tagsOf(text).find((tag) => orderBy !== null && tag.startsWith(orderBy));
  }

  // --- pulls -------------------------------------------------------------------------------------

  /** An operator has listed this id, and will acknowledge it. */
  discarding(state: ConsumerState, id: DeliveryId): void {
    const model = this.#definitions.get(state);
    this.#deliveries.set(id, model);
    this.#discarded.add(nameJob(model, id.seq));
  }

  /** Runs one turn of a pull that has these acks. */
  watchAcks<Result>(
    { state, master }: PullRecord,
    ids: readonly DeliveryId[],
    run: () => Result,
  ): Result {
    const model = this.#definitions.get(state);
    const current = ids.filter((id) => !this.#isStale(model, id)).map(({ seq }) => seq);
    const kept = ids.filter(({ seq }) => state.open.has(seq) && !current.includes(seq));
    const result = run();
    if (!this.#isCovered(state, (master.leadership as Prepare).logId)) return result;
    for (const { seq } of kept) {
      must(
        'stale-acks-expire',
        state.open.has(seq),
        `an earlier ack finishes ${nameJob(model, seq)}`,
      );
      this.#world.reached('ack-after-replay');
    }
    return result;
  }

  /** Call before the master applies the acks of a pull. */
  received({ id, node }: Machine, state: ConsumerState, ids: readonly DeliveryId[]): PullRecord {
    const model = this.#definitions.get(state);
    const acks = ids
      .filter(({ prefix, seq }) => prefix === deriveIdPrefix(state, node.log.epochs, seq))
      .filter((ack) => !this.#isStale(model, ack));
    // If a crash has lost the delivery, its message may have been opened again in a later round.
    const openAcks = acks.filter((ack) => {
      const message = state.open.get(ack.seq);
      return message !== undefined && findRound(message) === findRound(ack);
    });
    const staleAcks = ids.filter((ack) => this.#isStale(model, ack) && state.open.has(ack.seq));
    for (const { seq } of acks) this.#getTracked(model.pass).acked.add(nameJob(model, seq));
    if (acks.length > 0)
      this.#world.log(`${id}: ${state.id} gets acks for ${acks.map(({ seq }) => seq)}`);
    if (acks.some(({ seq }) => seq >= state.next)) this.#world.reached('ack-ahead-of-table');
    const arrival = { model, crashes: this.#crashes, generation: state.generation, staleAcks };
    const master = node.master as Master;
    return { state, master, ...arrival, acks, openAcks, taken: [], number: 0, version: 0 };
  }

  /** Call when the master has applied the acks of a pull, and taken its messages. */
  applied(machine: Machine, pull: PullRecord): void {
    this.#pulls += 1;
    pull.number = this.#pulls;
    pull.version = getCoordinator(pull.master).feed.version;
    if (pull.master.fencedBy === null) this.#checkCounts(machine, pull.state);
    // A replay of all keys between two turns supersedes the remaining acks.
    const isSamePass = this.#getPass(pull.state) === pull.model.pass;
    if (isSamePass && pull.state.generation !== pull.generation) pull.openAcks = [];
    for (const { seq } of pull.openAcks) {
      const isRetaken = pull.taken.some(
        ([taken, , model]) => nameJob(model, taken) === nameJob(pull.model, seq),
      );
      must('acks-are-final', !isRetaken, `${machine.id}: a pull gets seq ${seq} with its ack`);
    }
  }

  /** Checks a message that a master is about to deliver. */
  taken({ id, node }: Machine, { state, taken }: PullRecord, delivery: DeliveryId): void {
    const { log, committed, logId } = node;
    const { seq } = delivery;
    const model = this.#definitions.get(state);
    const { pass } = model;
    const tracked = this.#getTracked(pass);
    const text = textAt(log, seq);
    taken.push([seq, this.#pulls, model]);
    this.#deliveries.set(delivery, model);
    this.#world.log(`${id}: ${pass.name} delivers ${seq}`);
    // A new master redelivers messages before it learns that they are committed.
    const known = Math.max(committed, this.#world.checker.durability.maxCommittedLength(logId));
    const isDue = seq <= known && (this.#isMatch(state, text) || model.optional.get(seq) === text);
    tracked.isCovered = this.#isCovered(state, logId);
    if (!tracked.isCovered) return;
    must('matches-are-delivered', isDue, `${id}: seq ${seq} is uncommitted, or does not match`);
    const isPassedOver = seq < pass.first - pass.uncommitted.length && !findReplay(model, seq);
    must(
      'reset-is-exact',
      !isPassedOver,
      `${id}: ${pass.name} delivers seq ${seq}, before its start`,
    );
    const key = this.#findKey(state, text);
    if (key === undefined) return;
    const from = log.start;
    const overtaken = readMessages(log, from)
      .slice(0, Math.max(0, seq - from))
      .filter(
        (other, index) =>
          this.#isRequired(state, from + index, other, pass.first) &&
          !tracked.acked.has(nameJob(model, from + index)),
      )
      .filter((other) => this.#findKey(state, other) === key);
    // Messages are counted as skipped some time before they are trimmed.
    const message = `${id}: ${state.id} delivers seq ${seq} before ${overtaken} of the same key`;
    must('keys-in-order', overtaken.length <= state.skipped - pass.skippedBefore, message);
  }

  /** Call after a further change of the filter in one pause. */
  corrected({ id, node: { log, logId } }: Machine, state: ConsumerState, unfinished: Set<number>) {
    if (!this.#isCovered(state, logId)) return;
    const model = this.#definitions.get(state);
    const { pass } = model;
    const { acked } = this.#getTracked(pass);
    const lost = uncounted(() => readMessages(log, log.start))
      .map((text, index) => [log.start + index, text] as const)
      .filter(([seq, text]) => this.#isRequired(state, seq, text, pass.first))
      .filter(([seq]) => !unfinished.has(seq) && !acked.has(nameJob(model, seq)))
      .map(([seq]) => seq);
    // Messages are counted as skipped some time before they are trimmed.
    const isKept = lost.length <= state.skipped - pass.skippedBefore;
    must('correction-loses-nothing', isKept, `${id}: ${state.id} has lost ${lost} in a pause`);
  }

  /** Compares the counts in a master's table with a count of its log. */
  #checkCounts({ id, node: { log, logId } }: Machine, state: ConsumerState): void {
    if (!this.#isCovered(state, logId)) return;
    const keys = new Set<string | undefined>();
    let ahead = 0;
    let waiting = 0;
    for (const [index, text] of readMessages(log, log.start).entries()) {
      const seq = log.start + index;
      if (!this.#isMatch(state, text) && !state.open.has(seq)) continue;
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
    for (const ack of pull.staleAcks)
      must(
        'stale-acks-expire',
        expired.includes(ack),
        `${id} accepts an earlier ack of seq ${ack.seq}`,
      );
    for (const [seq, after, model] of pull.taken) {
      const { confirmed, isRestarted } = this.#getTracked(model.pass);
      const ack = confirmed.get(nameJob(model, seq));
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
    for (const { seq } of acks) confirmed.set(nameJob(pull.model, seq), { pull, holders });
  }

  /** The response to a pull must report each of its ids that is from before a reset. */
  checkSuperseded(pull: PullRecord, ids: readonly DeliveryId[], report: PullReport): void {
    if (!this.#isCovered(pull.state, (pull.master.leadership as Prepare).logId)) return;
    const { pass } = pull.model;
    for (const id of ids.filter((one) => this.#deliveries.get(one)?.pass !== pass)) {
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
      const model = this.#definitions.get(state);
      const { pass } = model;
      const { acked, isRestarted } = this.#getTracked(pass);
      const history = this.#world.checker.logs.fullHistory(log, log.length);
      const texts = history.map(({ text }) => text);
      const lost = pass.uncommitted.filter((entry) => !history.some((one) => one.id === entry));
      const first = pass.first - lost.length;
      const skipped = state.skipped - pass.skippedBefore;
      if (lost.length > 0) this.#world.reached('reset-past-lost-entries');
      const blockedKeys = new Set<string | undefined>();
      const missed: number[] = [];
      for (let seq = 1; seq <= texts.length; seq += 1) {
        const text = texts[seq - 1] as string;
        const isDead = state.open.get(seq)?.status === DEAD;
        if (!isDead && !this.#isRequired(state, seq, text, first)) continue;
        const job = nameJob(model, seq);
        const key = this.#findKey(state, text);
        if (isDead) {
          blockedKeys.add(key);
          this.#world.reached('dead-letter');
        } else if (acked.has(job)) {
          const hasResult = isResult(text) || texts.includes(resultText(model, seq, text), seq);
          must(
            'exactly-once-results',
            hasResult || this.#discarded.has(job),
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
