/**
 * When to ask one secondary for a heartbeat, and which outcomes to believe: one question at a time,
 * one every interval, the next at once when something else has just failed.
 *
 * The questions of a master are numbered across all its peers: an answer confirms the master only for what came before
 * its question.
 */
import { PauseExcuse } from './pause.ts';
import type { Asked } from './progress.ts';

export interface HeartbeatConfig {
  /** Between two questions, in ms. */
  readonly intervalMs: number;
  /** How long one question may stay without an answer, in ms. */
  readonly timeoutMs: number;
}

/** A question that a peer has answered without telling of a newer ballot: its number, and when it was asked, in ms. */
export interface Confirmed {
  readonly question: number;
  readonly askedAt: number;
}

export const NEVER_CONFIRMED: Confirmed = { question: 0, askedAt: Number.NEGATIVE_INFINITY };

export class Heartbeats {
  /** The last such question of this peer. */
  confirmed = NEVER_CONFIRMED;
  readonly #config: HeartbeatConfig;
  readonly #excuse = new PauseExcuse();
  #nextAt = 0;
  #question: Asked | null = null;
  #number = 0;

  constructor(config: HeartbeatConfig) {
    this.#config = config;
  }

  /** When the next question is due, in ms; Infinity while one is open. */
  get nextAt(): number {
    return this.#question === null ? this.#nextAt : Number.POSITIVE_INFINITY;
  }

  /** Whether a question is open. */
  get isAsking(): boolean {
    return this.#question !== null;
  }

  /** Notes that the question of this number was asked now, knowing what `asked` says. */
  ask(number: number, asked: Asked): void {
    this.#number = number;
    this.#question = asked;
    this.#nextAt = asked.at + this.#config.intervalMs;
  }

  /** Makes the next question due now; if one is open, when that is over. */
  hasten(now: number): void {
    this.#nextAt = Math.min(this.#nextAt, now);
  }

  /** The question was answered; returns what was known when it was asked. */
  answered(): Asked | null {
    const asked = this.#question;
    this.#question = null;
    this.#excuse.renew();
    return asked;
  }

  /** The answer to the last question has told of no newer ballot. */
  confirm({ at }: Asked): void {
    this.confirmed = { question: this.#number, askedAt: at };
  }

  /** The question was not answered. Returns whether that counts as a miss; if not, it is asked again at once. */
  missed(now: number): boolean {
    const asked = this.#question;
    this.#question = null;
    if (asked === null) return false;
    const isExcused = this.#excuse.excuses(now - asked.at - this.#config.timeoutMs);
    if (isExcused) this.#nextAt = now;
    return !isExcused;
  }
}
