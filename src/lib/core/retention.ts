/**
 * Retention on the master. The log keeps at least the configured number of messages, bytes or
 * milliseconds; older messages are trimmed as soon as any one limit is exceeded. Only committed
 * entries are trimmed, and never those that an available secondary still needs, as long as it makes
 * progress.
 */
import { OPEN_TIME_INTERVAL_MS, type Replica } from './log/replica.ts';
import { majorityOf } from './quorum.ts';

/** The minimum to retain; 0 disables a limit. */
export interface RetentionLimits {
  readonly messages: number;
  readonly bytes: number;
  readonly ms: number;
}

export const KEEP_ALL: RetentionLimits = { messages: 0, bytes: 0, ms: 0 };

/**
 * The minimum interval between retention passes, in ms. Trimming many messages at once is cheaper.
 */
export const TRIM_INTERVAL_MS = 100;

/** The part of `Peer` that retention needs. */
interface RetentionPeer {
  readonly isAvailable: boolean;
  readonly progress: { readonly acked: number };
}

/** How long a secondary that makes no progress can block trimming, in ms. */
export const STUCK_MS = 100_000;

/** The circumstances of one retention pass. */
export interface TrimPass {
  readonly now: number;
  /** Whether a client waits for a trim. */
  readonly isAwaited: boolean;
  /** Whether this is a fixed master, and too few secondaries are available for a majority. */
  readonly isFixedWithoutQuorum: boolean;
}

/** The part of `TrimGate` that retention needs. */
interface ConsumerGate {
  /** Returns how much of a trim to `wanted` the consumers allow now. */
  allow(wanted: number, pass: TrimPass): number;
  listHolders(start: number): string[];
}

const NO_CONSUMERS: ConsumerGate = { allow: (wanted) => wanted, listHolders: () => [] };

/** A client that waits until the log begins at `start`, or until its deadline. */
interface TrimWait {
  readonly start: number;
  readonly deadline: number;
  readonly onEnd: (heldBy: readonly string[]) => void;
}

export class Retention {
  readonly #limits: RetentionLimits;
  readonly #replica: Replica;
  readonly #gate: ConsumerGate;
  readonly #isFixed: boolean;
  /** The log start requested by a client or decided by an earlier master. */
  #requestedStart = 1;
  /** The earliest time for the next pass. */
  #nextAt = Number.NEGATIVE_INFINITY;
  /** When the first entry is old enough to be trimmed. */
  #expiresAt = Number.POSITIVE_INFINITY;
  /** Whether the last pass trimmed less than the limits allow. */
  #isBlocked = false;
  #seen = { length: -1, committed: -1 };
  #waits: TrimWait[] = [];
  /** By secondary: its acked length, and when that last changed. */
  readonly #advances: { acked: number; at: number }[] = [];

  /** @param isFixed whether the master is fixed, and not elected */
  constructor(limits: RetentionLimits, replica: Replica, gate = NO_CONSUMERS, isFixed = false) {
    this.#gate = gate;
    this.#isFixed = isFixed;
    this.#limits = limits;
    this.#replica = replica;
  }

  /**
   * Requests deletion of the messages before `seq`, as far as they are committed now, and returns
   * the resulting log start. Calls `onEnd` once, asynchronously, when they are trimmed or at
   * `deadline`, with the consumers that still hold some of them. The trim proceeds even after the
   * deadline.
   */
  requestTrim(seq: number, deadline: number, now: number, onEnd: TrimWait['onEnd']): number {
    const start = Math.min(seq, this.#replica.committed + 1);
    this.#requestedStart = Math.max(this.#requestedStart, start);
    this.#waits.push({ start, deadline, onEnd });
    this.#nextAt = now;
    return start;
  }

  /**
   * Adopts the log start of another node. An earlier master may have sent its last trim to only
   * some nodes.
   */
  adoptStart(start: number): void {
    this.#requestedStart = Math.max(
      this.#requestedStart,
      Math.min(start, this.#replica.committed + 1),
    );
  }

  /** Ends all waits, because this master will not trim again. */
  end(): void {
    this.#endWaits(() => true);
  }

  #endWaits(isOver: (wait: TrimWait) => boolean): void {
    const over = this.#waits.filter(isOver);
    if (over.length === 0) return;
    this.#waits = this.#waits.filter((wait) => !isOver(wait));
    for (const { start, onEnd } of over) onEnd(this.#gate.listHolders(start));
  }

  /** When the next pass is due; Infinity if there is nothing to trim. */
  get nextAt(): number {
    const { messages, bytes, ms } = this.#limits;
    const { log, committed } = this.#replica;
    if (this.#requestedStart > log.start || this.#waits.length > 0) return this.#nextAt;
    if (messages + bytes + ms === 0) return Number.POSITIVE_INFINITY;
    const { length, committed: before } = this.#seen;
    const isChanged = log.length !== length || committed !== before;
    return isChanged || this.#isBlocked ? this.#nextAt : this.#expiresAt;
  }

  /** Runs a retention pass if one is due. */
  enforce(now: number, secondaries: readonly RetentionPeer[]): void {
    if (now < this.nextAt) return;
    const { log, committed, ages } = this.#replica;
    const { ms } = this.#limits;
    if (ms > 0) this.#replica.recordAge(now);
    const wanted = Math.max(this.#requestedStart, this.#startByLimits(now));
    const available = 1 + secondaries.filter(({ isAvailable }) => isAvailable).length;
    const isFixedWithoutQuorum = this.#isFixed && available < majorityOf(1 + secondaries.length);
    const start = this.#gate.allow(
      Math.min(wanted, committed + 1, this.#firstNeededBy(secondaries, now)),
      { now, isAwaited: this.#waits.length > 0, isFixedWithoutQuorum },
    );
    this.#isBlocked = !this.#replica.trim(start) || start < wanted;
    this.#seen = { length: log.length, committed };
    this.#nextAt = now + TRIM_INTERVAL_MS;
    const expiresAt = ms === 0 ? Number.POSITIVE_INFINITY : ages.estimateTime(start) + ms;
    // Wake up even when idle, to journal the log's open time.
    const isIdle = Number.isFinite(expiresAt) && expiresAt > now + OPEN_TIME_INTERVAL_MS;
    this.#expiresAt = Math.max(isIdle ? now + OPEN_TIME_INTERVAL_MS : expiresAt, this.#nextAt);
    this.#endWaits((wait) => log.start >= wait.start || now >= wait.deadline);
  }

  /**
   * The first seq still needed by an available secondary that has made progress recently; Infinity
   * if there is none.
   */
  #firstNeededBy(secondaries: readonly RetentionPeer[], now: number): number {
    let needed = Number.POSITIVE_INFINITY;
    for (const [index, { isAvailable, progress }] of secondaries.entries()) {
      const { acked } = progress;
      const last = this.#advances[index];
      const isCaughtUp = acked >= this.#replica.log.length;
      if (last === undefined || last.acked !== acked || isCaughtUp || !isAvailable) {
        this.#advances[index] = { acked, at: now };
      }
      const isStuck = now - (this.#advances[index] as { at: number }).at >= STUCK_MS;
      if (isAvailable && !isStuck) needed = Math.min(needed, acked + 1);
    }
    return needed;
  }

  /** The log start that the limits alone would allow. */
  #startByLimits(now: number): number {
    const { messages, bytes, ms } = this.#limits;
    const { log, ages } = this.#replica;
    return Math.max(
      log.start,
      messages === 0 ? 1 : log.length + 1 - messages,
      bytes === 0 ? 1 : log.startKeeping(bytes),
      ms === 0 ? 1 : ages.estimateLength(now - ms) + 1,
    );
  }
}
