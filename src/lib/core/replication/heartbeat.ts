/**
 * Schedules the heartbeats to one secondary: at most one in flight, one per interval, and an
 * immediate one on demand, for example after a stream failure.
 *
 * Heartbeat ids increase across all peers of a master. A response confirms leadership only for
 * requests that arrived before its heartbeat was sent.
 */
import { PauseExcuse } from './pause.ts';
import type { Asked } from './progress.ts';

export interface HeartbeatConfig {
  /** The interval between heartbeats, in ms. */
  readonly intervalMs: number;
  /** The timeout for a response, in ms. */
  readonly timeoutMs: number;
}

/** A heartbeat whose response reported no newer ballot: its id, and when it was sent, in ms. */
export interface Confirmed {
  readonly question: number;
  readonly askedAt: number;
}

export const NEVER_CONFIRMED: Confirmed = { question: 0, askedAt: Number.NEGATIVE_INFINITY };

export class Heartbeats {
  /** The latest heartbeat that this peer has confirmed. */
  confirmed = NEVER_CONFIRMED;
  readonly #config: HeartbeatConfig;
  readonly #excuse = new PauseExcuse();
  #nextAt = 0;
  #question: Asked | null = null;
  #number = 0;

  constructor(config: HeartbeatConfig) {
    this.#config = config;
  }

  /** When the next heartbeat is due, in ms; Infinity while one is in flight. */
  get nextAt(): number {
    return this.#question === null ? this.#nextAt : Number.POSITIVE_INFINITY;
  }

  /** Whether a heartbeat is in flight. */
  get isAsking(): boolean {
    return this.#question !== null;
  }

  /** Records that a heartbeat was sent, with the peer's progress at that moment. */
  ask(number: number, asked: Asked): void {
    this.#number = number;
    this.#question = asked;
    this.#nextAt = asked.at + this.#config.intervalMs;
  }

  /** Makes the next heartbeat due now, or as soon as the one in flight has ended. */
  hasten(now: number): void {
    this.#nextAt = Math.min(this.#nextAt, now);
  }

  /**
   * Records a response. Returns the peer's progress at send time; null if no heartbeat was in
   * flight.
   */
  answered(): Asked | null {
    const asked = this.#question;
    this.#question = null;
    this.#excuse.renew();
    return asked;
  }

  /** Records that the response to the last heartbeat reported no newer ballot. */
  confirm({ at }: Asked): void {
    this.confirmed = { question: this.#number, askedAt: at };
  }

  /**
   * Records a failed heartbeat, and returns whether it counts as a miss. If this process was paused
   * it does not, and the heartbeat is resent at once.
   */
  missed(now: number): boolean {
    const asked = this.#question;
    this.#question = null;
    if (asked === null) return false;
    const isExcused = this.#excuse.excuses(now - asked.at - this.#config.timeoutMs);
    if (isExcused) this.#nextAt = now;
    return !isExcused;
  }
}
