/**
 * Schedules the heartbeats to one secondary: at most one in flight, one per interval, and an
 * immediate one on demand, for example after a stream failure.
 *
 * Heartbeat ids increase across all peers of a master. A response confirms only what the master had
 * decided before its heartbeat was sent, such as a new member list.
 */
import { PauseDetector } from './pause-detector.ts';
import type { ProgressAtSend } from './progress.ts';

export interface HeartbeatConfig {
  /** The interval between heartbeats, in ms. */
  readonly intervalMs: number;
  /** The timeout for a response, in ms. */
  readonly timeoutMs: number;
}

/** A heartbeat whose response reported no newer ballot: its id, and when it was sent, in ms. */
interface Confirmation {
  readonly heartbeatId: number;
  readonly sentAt: number;
}

export const NEVER_CONFIRMED: Confirmation = { heartbeatId: 0, sentAt: Number.NEGATIVE_INFINITY };

export class HeartbeatScheduler {
  /** The latest heartbeat that this peer has confirmed. */
  confirmed = NEVER_CONFIRMED;
  readonly #config: HeartbeatConfig;
  readonly #pauseDetector = new PauseDetector();
  #nextAt = 0;
  #inFlight: ProgressAtSend | null = null;
  #heartbeatId = 0;

  constructor(config: HeartbeatConfig) {
    this.#config = config;
  }

  /** When the next heartbeat is due, in ms; Infinity while one is in flight. */
  get nextAt(): number {
    return this.#inFlight === null ? this.#nextAt : Number.POSITIVE_INFINITY;
  }

  /** Whether a heartbeat is in flight. */
  get isInFlight(): boolean {
    return this.#inFlight !== null;
  }

  /** Records that a heartbeat was sent, with the peer's progress at that moment. */
  sent(heartbeatId: number, atSend: ProgressAtSend): void {
    this.#heartbeatId = heartbeatId;
    this.#inFlight = atSend;
    this.#nextAt = atSend.at + this.#config.intervalMs;
  }

  /** Makes the next heartbeat due now, or as soon as the one in flight has ended. */
  expedite(now: number): void {
    this.#nextAt = Math.min(this.#nextAt, now);
  }

  /**
   * Records a response. Returns the peer's progress at send time; null if no heartbeat was in
   * flight.
   */
  responded(): ProgressAtSend | null {
    const atSend = this.#inFlight;
    this.#inFlight = null;
    this.#pauseDetector.reset();
    return atSend;
  }

  /** Records that the response to the last heartbeat reported no newer ballot. */
  confirm({ at }: ProgressAtSend): void {
    this.confirmed = { heartbeatId: this.#heartbeatId, sentAt: at };
  }

  /**
   * Records a failed heartbeat, and returns whether it counts as a miss. If this process was paused
   * it does not, and the heartbeat is resent at once.
   */
  missed(now: number): boolean {
    const atSend = this.#inFlight;
    this.#inFlight = null;
    if (atSend === null) return false;
    const isExcused = this.#pauseDetector.excuses(now - atSend.at - this.#config.timeoutMs);
    if (isExcused) this.#nextAt = now;
    return !isExcused;
  }
}
