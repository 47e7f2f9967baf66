/**
 * One consumer on the master: which messages a pull gets, and what acks, nacks and timeouts do. It
 * changes the replicated state in place, and records the changed seqs for the next version of the
 * table. Deadlines and keys are not replicated. A new master restarts the deadlines, and reads the
 * keys from the log.
 *
 * A method that reads the log may throw a `DamagedError`, and leaves the state consistent if it
 * does.
 */
import type { Log } from '../log/log.ts';
import { DEAD_MAX, ERROR_LENGTH_MAX, OPEN_MAX, RETRY_BASE_MS, RETRY_MAX_MS } from './settings.ts';
import {
  type ConsumerState,
  DEAD,
  DELAYED,
  IN_FLIGHT,
  type OpenMessage,
  READY,
  Selector,
} from './state.ts';

/** Identifies one delivery. `prefix` names the consumer and its generation. */
export interface DeliveryId {
  readonly prefix: string;
  readonly seq: number;
  readonly serial: number;
}

export interface Nack {
  readonly id: DeliveryId;
  readonly error: string;
  /** The delay before the next delivery; null for the default backoff. */
  readonly retryMs: number | null;
}

/** What a worker reports about its deliveries. */
export interface Settlement {
  readonly ack: readonly DeliveryId[];
  readonly nack: readonly Nack[];
  readonly extend: readonly DeliveryId[];
  /**
   * Deliveries that the worker has not begun. They become ready at once, and count as no attempt.
   */
  readonly release: readonly DeliveryId[];
}

/** The coordinator, as a consumer sees it. It applies the limits that all consumers share. */
export interface ConsumerHost {
  /** Called before each change of the replicated state. */
  changed(consumer: Consumer): void;
  /** Whether a consumer with this many open messages may open another. */
  mayOpen(open: number): boolean;
  /** Whether the errors of all dead letters leave room for one of this length. */
  mayKeepError(length: number): boolean;
  /** Adds to the number of open messages of all consumers; negative to subtract. */
  addOpen(count: number): void;
  /** Adds to the length of the errors of all dead letters; negative to subtract. */
  addErrorLength(length: number): void;
  /** Requests a call of `expire` at this time or earlier, in ms. */
  scheduleTick(at: number): void;
}

/**
 * A key (of `orderBy`) that has an open message. Its later messages wait until that is finished.
 */
interface Key {
  readonly tag: string;
  /**
   * The key's last message before the consumer's position, where a search for its waiting messages
   * can stop. Infinity if that is unknown, as after a failover.
   */
  lastSeq: number;
}

/** The most work that one `take` or `skipBefore` does. Handling one message counts as 1. */
export const WORK_MAX = 10_000;
/** How much one step of a search counts towards `WORK_MAX`. */
const STEP_WORK = 250;
/** How many matches are found ahead of the position. */
const LOOKAHEAD = 1024;
/** Delayed messages are checked at most this often, in ms. */
const DELAY_RESOLUTION_MS = 10;
const TIMED_OUT = 'the ack timeout has passed';
const NOT_KEPT = '(not kept: the dead letters have too much error text)';

export function deliveryKeyPrefix({ id, generation }: ConsumerState): string {
  return `${id}${generation}`;
}

export class Consumer {
  readonly state: ConsumerState;
  /** The seqs of the open messages that have changed since the last version. */
  readonly changedSeqs = new Set<number>();
  /**
   * The callbacks of the pulls that found no message. `wake` calls each once, and the pull retries.
   */
  readonly listeners = new Set<() => void>();
  readonly #selector: Selector;
  readonly #host: ConsumerHost;
  readonly #ready = new Set<OpenMessage>();
  /**
   * The ack deadlines. All messages have the same timeout, so insertion order is deadline order.
   */
  readonly #inFlight = new Map<OpenMessage, number>();
  readonly #delayed = new Map<OpenMessage, number>();
  #delayedDueAt = Number.POSITIVE_INFINITY;
  #dead = 0;
  /** The keys of the open messages, by tag and by seq; null until first needed. */
  #keys: { readonly byTag: Map<string, Key>; readonly bySeq: Map<number, Key> } | null = null;
  /** The matches from `next` to `#searchedTo`, in reverse order. */
  #found: number[] = [];
  #searchedTo = 0;

  constructor(state: ConsumerState, log: Log, host: ConsumerHost, now: number) {
    this.state = state;
    this.#selector = new Selector(log, state.settings);
    this.#host = host;
    for (const message of [...state.open.values()].sort((a, b) => a.seq - b.seq)) {
      host.addOpen(1);
      host.addErrorLength(message.error.length);
      this.#enter(message, now, retryDelayMs(message));
    }
  }

  get filter(): Selector['filter'] {
    return this.#selector.filter;
  }

  /** Whether it has stopped because of too many dead letters. */
  get isStopped(): boolean {
    return this.#dead >= DEAD_MAX;
  }

  /**
   * Whether the consumer has reached a limit, so that a new message in the log cannot be delivered.
   */
  get isBlocked(): boolean {
    return !this.#mayDeliver || !this.#mayOpen;
  }

  get #mayDeliver(): boolean {
    return !this.isStopped && this.#inFlight.size < this.state.settings.maxInFlight;
  }

  get #mayOpen(): boolean {
    const { size } = this.state.open;
    return size < OPEN_MAX && this.#host.mayOpen(size);
  }

  // --- workers ---------------------------------------------------------------------------------

  /** Applies a worker's report, and returns the ids whose timeout had passed. */
  settle({ ack, nack, extend, release }: Settlement, now: number): DeliveryId[] {
    this.expire(now);
    const expired: DeliveryId[] = [];
    const prefix = deliveryKeyPrefix(this.state);
    const inFlight = (id: DeliveryId, apply: (message: OpenMessage) => void) => {
      const message = id.prefix === prefix ? this.state.open.get(id.seq) : undefined;
      if (message?.status === IN_FLIGHT && message.serial === id.serial) apply(message);
      else expired.push(id);
    };
    for (const id of ack) {
      const message = this.state.open.get(id.seq);
      if (id.prefix !== prefix) expired.push(id);
      else if (message !== undefined) {
        const isAwaited = message.status === IN_FLIGHT || message.status === DEAD;
        if (!isAwaited || message.serial !== id.serial) expired.push(id);
        this.#finish(message, message.seq + 1);
      }
    }
    for (const { id, error, retryMs } of nack)
      inFlight(id, (message) => this.#fail(message, error, retryMs ?? retryDelayMs(message), now));
    for (const id of extend) inFlight(id, (message) => this.#restartTimeout(message, now));
    for (const id of release) {
      inFlight(id, (message) => {
        message.attempts -= 1;
        this.#move(message, READY, now);
      });
    }
    if (ack.length + nack.length + release.length > 0) this.wake();
    return expired;
  }

  /**
   * Delivers messages up to `committed`, until `deliver` returns false. `deliver` is called just
   * before each message becomes in flight, with the attempt and serial of that delivery.
   * @returns whether it stopped at `WORK_MAX`, so that another call may deliver more messages
   */
  take(
    committed: number,
    now: number,
    deliver: (seq: number, attempt: number, serial: number) => boolean,
  ): boolean {
    this.expire(now);
    for (let work = 0; this.#mayDeliver; work += 1) {
      if (work >= WORK_MAX) return true;
      const [message] = this.#ready;
      if (message !== undefined) {
        const wantsMore = deliver(message.seq, message.attempts + 1, message.serial + 1);
        message.attempts += 1;
        message.serial += 1;
        this.#move(message, IN_FLIGHT, now);
        if (!wantsMore) break;
      } else if (!this.#mayOpen) break;
      else if (this.#found.length > 0) this.#openNext();
      else if (this.#search(committed)) work += STEP_WORK;
      else break;
    }
    return false;
  }

  /** Makes dead letters ready again: those at `seqs`, or all for null. Returns how many. */
  retry(seqs: readonly number[] | null, now: number): number {
    let count = 0;
    for (const seq of seqs ?? this.state.open.keys()) {
      const message = this.state.open.get(seq);
      if (message?.status !== DEAD) continue;
      message.attempts = 0;
      this.#move(message, READY, now);
      count += 1;
    }
    this.wake();
    return count;
  }

  /**
   * Returns the number of skipped matches that no pull has reported yet, and marks them as
   * reported.
   */
  reportSkipped(): number {
    const count = this.state.skipped - this.state.reported;
    if (count > 0) this.#host.changed(this);
    this.state.reported = this.state.skipped;
    return count;
  }

  /** Call after the ack timeout has changed. */
  restartTimeouts(now: number): void {
    for (const message of [...this.#inFlight.keys()]) this.#restartTimeout(message, now);
  }

  wake(): void {
    const listeners = [...this.listeners];
    this.listeners.clear();
    for (const listener of listeners) listener();
  }

  /** Ends the deliveries and delays that are due, and schedules the next timer. */
  expire(now: number): void {
    const before = this.#ready.size + this.#dead;
    for (const [message, deadline] of this.#inFlight) {
      if (deadline > now) {
        this.#host.scheduleTick(deadline);
        break;
      }
      this.#fail(message, TIMED_OUT, 0, now);
    }
    if (now >= this.#delayedDueAt) {
      let next = Number.POSITIVE_INFINITY;
      for (const [message, dueAt] of this.#delayed) {
        if (dueAt <= now) this.#move(message, READY, now);
        else next = Math.min(next, dueAt);
      }
      this.#delayedDueAt = Math.max(next, now + DELAY_RESOLUTION_MS);
    }
    this.#host.scheduleTick(this.#delayedDueAt);
    if (this.#ready.size + this.#dead > before) this.wake();
  }

  // --- retention -------------------------------------------------------------------------------

  /** The first seq that the consumer still needs. */
  get floor(): number {
    let floor = this.state.next;
    for (const seq of this.state.open.keys()) floor = Math.min(floor, seq);
    return floor;
  }

  /**
   * Advances the consumer towards `start`, because retention is about to trim the messages before
   * it. Unfinished matches among them count as skipped. With `holdRetention` nothing is skipped,
   * and the consumer stops at the first match. Returns the work done; see `WORK_MAX`.
   */
  skipBefore(start: number): number {
    const { state } = this;
    const { holdRetention } = state.settings;
    const isCounted = this.filter !== null || state.settings.orderBy !== null;
    let work = 0;
    const end = state.open.size > 0 && isCounted ? Math.min(start, this.floor + WORK_MAX) : start;
    for (const message of holdRetention ? [] : [...state.open.values()]) {
      if (message.seq >= end) continue;
      const blocked = this.#countBlocked(message, end);
      this.#finish(message, end);
      state.skipped += 1 + blocked;
      work += 1 + blocked;
    }
    if (this.filter === null && !holdRetention && state.next < end) {
      state.skipped += end - state.next;
      this.#jumpTo(end);
    }
    while (state.next < end && work < WORK_MAX) {
      const seq = this.#found.at(-1);
      if (seq === undefined) {
        this.#search(end - 1);
        work += STEP_WORK;
      } else if (holdRetention || seq >= end) {
        this.#moveTo(seq);
        break;
      } else {
        this.#moveTo((this.#found.pop() as number) + 1);
        state.skipped += 1;
        work += 1;
      }
    }
    if (state.skipped > state.reported) this.wake();
    return work;
  }

  /**
   * Counts the messages before `end` that wait for this open message, because they have its key.
   */
  #countBlocked({ seq }: OpenMessage, end: number): number {
    const key = this.#loadKeys().bySeq.get(seq);
    if (key === undefined) return 0;
    const to = Math.min(end - 1, this.state.next - 1, key.lastSeq);
    let count = 0;
    for (const [seqs] of this.#selector.matches(key.tag, seq + 1, to, WORK_MAX))
      count += seqs.length;
    return count;
  }

  /**
   * Drops the messages before `start`, which can no longer be read. The open ones count as skipped,
   * and so do all that were not examined yet, whether they match or not.
   *
   * With `orderBy`, later messages may be waiting for a dropped open message. Its key can no longer
   * be read, so the consumer closes all open messages and restarts at `start` to find them again.
   */
  dropBefore(start: number): void {
    const { state } = this;
    const lost = [...state.open.values()].filter(({ seq }) => seq < start);
    if (lost.length === 0 && state.next >= start) return;
    const isRestarted = lost.length > 0 && state.settings.orderBy !== null;
    state.skipped += lost.length + Math.max(0, start - state.next);
    for (const message of isRestarted ? [...state.open.values()] : lost) this.#close(message);
    this.#jumpTo(isRestarted ? start : Math.max(start, state.next));
    this.wake();
  }

  // --- internals -------------------------------------------------------------------------------

  /**
   * Does one step of the search for matches up to `to`. Returns false if there is nothing to
   * search.
   */
  #search(to: number): boolean {
    const [step] = this.#selector.matches(null, this.state.next, to, LOOKAHEAD);
    if (step === undefined) return false;
    this.#found = step[0].reverse();
    this.#searchedTo = step[1];
    if (this.#found.length === 0) this.#moveTo(this.#searchedTo + 1);
    return true;
  }

  #moveTo(next: number): void {
    if (next !== this.state.next) this.#host.changed(this);
    this.state.next = next;
  }

  #jumpTo(next: number): void {
    this.#host.changed(this);
    this.state.next = next;
    this.#found = [];
  }

  /**
   * Advances past the next match and opens it. If its key has an open message, it waits instead.
   */
  #openNext(): void {
    const seq = this.#found.at(-1) as number;
    const tag = this.#selector.readKey(seq);
    const key = tag === null ? undefined : this.#loadKeys().byTag.get(tag);
    this.#found.pop();
    this.#moveTo((this.#found.length === 0 ? this.#searchedTo : seq) + 1);
    if (key === undefined) this.#open(seq, tag === null ? undefined : { tag, lastSeq: seq });
    else key.lastSeq = seq;
  }

  #open(seq: number, key: Key | undefined): void {
    const message = { seq, status: READY, attempts: 0, serial: 0, error: '' };
    this.state.open.set(seq, message);
    this.#host.addOpen(1);
    this.changedSeqs.add(seq);
    this.#ready.add(message);
    if (key === undefined) return;
    this.#keys?.byTag.set(key.tag, key);
    this.#keys?.bySeq.set(seq, key);
  }

  /** Closes a message. Opens the first message at or after `from` that waits for the same key. */
  #finish(message: OpenMessage, from: number): void {
    const key = this.#loadKeys().bySeq.get(message.seq);
    const successor = key && this.#firstOfKey(key, from);
    this.#close(message);
    if (successor !== undefined) this.#open(successor, key);
  }

  #firstOfKey({ tag, lastSeq }: Key, from: number): number | undefined {
    const to = Math.min(lastSeq, this.state.next - 1);
    for (const [[seq]] of this.#selector.matches(tag, from, to, 1)) {
      if (seq !== undefined) return seq;
    }
    return undefined;
  }

  #close(message: OpenMessage): void {
    this.#leave(message);
    this.state.open.delete(message.seq);
    this.#host.addOpen(-1);
    const key = this.#keys?.bySeq.get(message.seq);
    if (key === undefined) return;
    this.#keys?.byTag.delete(key.tag);
    this.#keys?.bySeq.delete(message.seq);
  }

  #loadKeys() {
    if (this.#keys !== null) return this.#keys;
    const keys = { byTag: new Map<string, Key>(), bySeq: new Map<number, Key>() };
    for (const seq of [...this.state.open.keys()].sort((a, b) => a - b)) {
      const tag = this.#selector.readKey(seq);
      if (tag === null) continue;
      const key = { tag, lastSeq: Number.POSITIVE_INFINITY };
      keys.byTag.set(tag, key);
      keys.bySeq.set(seq, key);
    }
    this.#keys = keys;
    return keys;
  }

  #fail(message: OpenMessage, error: string, delayMs: number, now: number): void {
    if (message.attempts < this.state.settings.maxAttempts) {
      this.#move(message, delayMs === 0 ? READY : DELAYED, now, delayMs);
      return;
    }
    this.#move(message, DEAD, now);
    // A dead letter has an id of its own, so that a late ack of its delivery is reported as
    // expired.
    message.serial += 1;
    const text = error.slice(0, ERROR_LENGTH_MAX).toWellFormed();
    message.error = this.#host.mayKeepError(text.length) ? text : NOT_KEPT;
    this.#host.addErrorLength(message.error.length);
  }

  #restartTimeout(message: OpenMessage, now: number): void {
    this.#inFlight.delete(message);
    this.#enter(message, now, 0);
  }

  #move(message: OpenMessage, status: number, now: number, delayMs = 0): void {
    this.#leave(message);
    message.status = status;
    this.#enter(message, now, delayMs);
  }

  #leave(message: OpenMessage): void {
    this.#host.changed(this);
    this.changedSeqs.add(message.seq);
    if (message.status === READY) this.#ready.delete(message);
    else if (message.status === IN_FLIGHT) this.#inFlight.delete(message);
    else if (message.status === DELAYED) this.#delayed.delete(message);
    else {
      this.#dead -= 1;
      this.#host.addErrorLength(-message.error.length);
      message.error = '';
    }
  }

  #enter(message: OpenMessage, now: number, delayMs: number): void {
    if (message.status === READY) this.#ready.add(message);
    else if (message.status === DEAD) this.#dead += 1;
    else if (message.status === IN_FLIGHT) {
      const deadline = now + this.state.settings.ackTimeoutMs;
      this.#inFlight.set(message, deadline);
      this.#host.scheduleTick(deadline);
    } else {
      this.#delayed.set(message, now + delayMs);
      this.#delayedDueAt = Math.min(this.#delayedDueAt, now + delayMs);
      this.#host.scheduleTick(this.#delayedDueAt);
    }
  }
}

function retryDelayMs({ attempts }: OpenMessage): number {
  return Math.min(RETRY_MAX_MS, RETRY_BASE_MS * 2 ** (attempts - 1));
}
