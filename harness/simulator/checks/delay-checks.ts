/**
 * Checks when messages are delivered: not before they are due, not during a pause, and at once to a long poll
 * afterwards. All times are those of a machine's wall clock.
 */

import { TagFilter } from '../../../src/lib/protocol/tags/tags.ts';
import type { DeliveryId } from '../../../src/lib/server/consumers/delivery/delivery.ts';
import type { PullRequest } from '../../../src/lib/server/consumers/delivery/pull.ts';
import { catchStop, MeteredLog } from '../../../src/lib/server/consumers/search/metered-log.ts';
import { DelayedCount } from '../../../src/lib/server/consumers/status/delayed-count.ts';
import {
  type ConsumerState,
  DELAYED,
  IN_FLIGHT,
  type OpenMessage,
  READY,
} from '../../../src/lib/server/consumers/table/state.ts';
import type { Log } from '../../../src/lib/server/core/log/log.ts';
import type { Master } from '../../../src/lib/server/core/master.ts';
import type { Received } from '../clients/pull-server.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';
import type { PullRecord } from './consumer-checks.ts';
import type { DefinitionChecks } from './definition-checks.ts';
import { nameDelivery } from './delivery-checks.ts';
import { type InvariantId, must } from './invariant-ids.ts';
import { textAt } from './log-checks.ts';
import { matchesFilter } from './oracle.ts';

/** What a confirmed nack or snooze promises about the next delivery of its message. */
interface Postponement {
  readonly pull: PullRecord;
  /** The number of steps before that pull. */
  readonly steps: number;
  /** Infinity after a permanent nack. */
  readonly dueAt: number;
  readonly invariant: InvariantId;
  /** Only after a snooze. */
  readonly attempt?: number;
}

export class DelayChecks {
  readonly #world: World;
  readonly #definitions: DefinitionChecks;
  /** The time of each step of any pull. A message that has been due stays so if the clock goes back. */
  readonly #stepTimes: number[] = [];
  /** The deliveries that workers have received, by the id that they report. */
  readonly #received = new WeakMap<DeliveryId, Received>();
  /** By the name of the next delivery. */
  readonly #postponed = new Map<string, Postponement>();
  /** The names of the deliveries that an operator has made due. */
  readonly #expedited = new Set<string>();

  constructor(world: World, definitions: DefinitionChecks) {
    this.#world = world;
    this.#definitions = definitions;
  }

  get steps(): number {
    return this.#stepTimes.length;
  }

  /** The latest time of any step. */
  get latestTime(): number {
    return this.#stepTimes.reduce((a, b) => Math.max(a, b), 0);
  }

  stepped(time: number): void {
    this.#stepTimes.push(time);
  }

  /** Checks a message that a master takes in the current step. */
  taken({ log }: Master, { id: { seq }, model }: Received): void {
    const name = `${model.pass.name} delivers seq ${seq}`;
    must('pause-holds', !model.isPaused, `${name} while it is paused`);
    if (model.delayMs === 0) return;
    const earlyMs = log.timeAt(seq) + model.delayMs - (this.#stepTimes.at(-1) as number);
    must('delay-holds', earlyMs <= 0, `${name} ${earlyMs} ms early`);
    this.#world.reached('delayed-delivery');
  }

  /**
   * A majority has the nacks and snoozes of this pull.
   * @param steps the number of steps before the pull
   * @param time when it arrived
   */
  settled(
    { nack, snooze = [] }: PullRequest,
    expired: readonly DeliveryId[],
    pull: PullRecord,
    { steps, time }: { steps: number; time: number },
  ): void {
    const { retryMs: baseMs } = pull.model;
    const postpone = (id: DeliveryId, ms: number, invariant: InvariantId, fields = {}) => {
      if (expired.includes(id)) return;
      // A dead letter has the next serial itself, so its retry is not mistaken for this delivery.
      const next = nameDelivery(pull.model, { seq: id.seq, serial: id.serial + 1 });
      const dueAt = ms === 0 ? 0 : time + ms;
      this.#postponed.set(next, { pull, steps, dueAt, invariant, ...fields });
    };
    const findAttempt = (id: DeliveryId) => (this.#received.get(id) as Received).id.attempt;
    for (const { id, retryMs, isPermanent } of nack) {
      if (isPermanent) postpone(id, Number.POSITIVE_INFINITY, 'permanent-nack-holds');
      else postpone(id, retryMs ?? baseMs * 2 ** (findAttempt(id) - 1), 'retry-delay-holds');
    }
    for (const { id, retryMs } of snooze)
      postpone(id, retryMs, 'snooze-holds', { attempt: findAttempt(id) });
  }

  /** An operator has retried this delayed message. */
  expedited(state: ConsumerState, { seq, serial }: OpenMessage): void {
    this.#expedited.add(nameDelivery(this.#definitions.get(state), { seq, serial: serial + 1 }));
  }

  /** @param isKept whether a table that a majority had after this many crashes cannot have been lost */
  sent(master: Master, received: Received, isKept: (crashes: number) => boolean): void {
    const { id, model } = received;
    this.#received.set(id, received);
    const name = nameDelivery(model, id);
    const postponement = this.#postponed.get(name);
    if (postponement === undefined) return;
    const { pull, steps, dueAt, invariant, attempt } = postponement;
    if (pull.master !== master && !isKept(pull.crashes)) return;
    const earlyMs = dueAt - Math.max(...this.#stepTimes.slice(steps, received.steps));
    must(
      invariant,
      earlyMs <= 0 || this.#expedited.has(name),
      `${name} is delivered ${earlyMs} ms early`,
    );
    if (attempt === undefined) return;
    const message = `${name} is attempt ${id.attempt}, after a snooze of attempt ${attempt}`;
    must('snooze-is-free', id.attempt === attempt, message);
    this.#world.reached(pull.master === master ? 'snooze-ended' : 'snooze-taken-over');
  }

  /**
   * Whether a pull at this time would get a message, or at least pass a match.
   * @param isAllowed whether its key's rate allows a delivery of this open message
   */
  hasDue(
    { log, committed }: Master,
    state: ConsumerState,
    time: number,
    isAllowed: (seq: number) => boolean,
  ): boolean {
    const { isPaused, delayMs } = this.#definitions.get(state);
    const open = [...state.open.values()];
    const inFlight = open.filter(({ status }) => status === IN_FLIGHT).length;
    if (isPaused || inFlight >= state.settings.maxInFlight) return false;
    const ready = open
      .filter(({ status, dueAt }) => status === READY || (status === DELAYED && dueAt <= time))
      .map(({ seq }) => seq)
      .filter(isAllowed);
    const seqs = [...ready, ...this.#listMatchesAhead(log, state, committed)];
    return seqs.some((seq) => !isEarly(log, seq, delayMs, time));
  }

  /** Compares `delayed` at any node with a count of its log. */
  checkCount({ id, node: { log, committed, logId } }: Machine, state: ConsumerState, time: number) {
    const { open, settings } = state;
    // The table of a secondary may be ahead of its log, or behind a trim.
    const hasOpen = [...open.keys()].every((seq) => seq >= log.start && seq <= log.length);
    if (!hasOpen || !this.#world.checker.durability.holds(logId)) return;
    const isHeld = (seq: number) => isEarly(log, seq, settings.delayMs, time);
    const held = this.#listMatchesAhead(log, state, committed).filter(isHeld).length;
    const postponed = [...open.values()].filter(({ seq, status, dueAt }) =>
      status === DELAYED ? dueAt > time || isHeld(seq) : status === READY && isHeld(seq),
    ).length;
    const counted = countDelayed(new MeteredLog(log), state, committed, time);
    const message = `${id}: ${state.id} counts ${counted} delayed messages, not ${held} + ${postponed}`;
    must('delayed-is-exact', counted === held + postponed, message);
    if (held > 0 && settings.tags !== null) this.#world.reached('delayed-counted');
  }

  #listMatchesAhead(log: Log, { next, settings }: ConsumerState, committed: number): number[] {
    const seqs = [];
    for (let seq = Math.max(next, log.start); seq <= committed; seq += 1)
      if (matchesFilter(settings.tags, this.#world.tagsOf(textAt(log, seq)))) seqs.push(seq);
    return seqs;
  }
}

function isEarly(log: Log, seq: number, delayMs: number, time: number): boolean {
  return delayMs > 0 && log.timeAt(seq) + delayMs > time;
}

/** Counts as `GET /consumers` does, with one step of the search in each turn. */
function countDelayed(log: MeteredLog, state: ConsumerState, committed: number, time: number) {
  const filter = state.settings.tags && new TagFilter(state.settings.tags);
  const count = DelayedCount.moveTo(state, time, log);
  do log.beginTurn(1);
  while (catchStop(() => count.complete(filter, committed, log)) !== null);
  return count.read(filter, committed, log);
}
