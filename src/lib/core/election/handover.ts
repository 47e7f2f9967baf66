/**
 * A master hands over to another member: it takes no appends, waits until that one has all, and lets it stand at once.
 * The successor's prepare says by whose handover it comes, so that members listen to it though they hear the master.
 */

import { type Ballot, isSameBallot } from '../ballot.ts';
import type { Master } from '../master.ts';
import type { MasterFacts } from '../node-ports.ts';
import type { HeartbeatRequest } from '../protocol.ts';
import type { LogEvent } from '../refusal.ts';

/** The new master, or a few words why there is none. */
export type HandoverEnd = MasterFacts | string;

/** How often it looks whether the successor has all, in ms. */
const CHECK_MS = 5;
/** After so long the handover is offered again, in ms: the question that told it may have been lost. */
const OFFER_AGAIN_MS = 250;

export class Handover {
  readonly #master: Master;
  readonly #to: string | null;
  readonly #deadline: number;
  readonly #logEvent: (event: LogEvent) => void;
  readonly #onEnd: (end: HandoverEnd) => void;
  /** To whom it was offered; null while nobody has all. */
  #offeredTo: string | null = null;
  #isSteppedDown = false;
  #nextAt = 0;

  /**
   * @param to the name of the successor; null for the best one
   * @param deadline when it is given up, in ms
   * @param onEnd is called once; nothing may be told to the handover after that
   */
  constructor(
    master: Master,
    to: string | null,
    deadline: number,
    logEvent: (event: LogEvent) => void,
    onEnd: (end: HandoverEnd) => void,
  ) {
    this.#master = master;
    this.#to = to;
    this.#deadline = deadline;
    this.#logEvent = logEvent;
    this.#onEnd = onEnd;
    logEvent({ level: 'info', event: 'handing-over', fields: { to } });
  }

  /** Whether this candidate comes by this handover. */
  isOfferedTo({ sender, handover }: HeartbeatRequest): boolean {
    const isSuccessor = sender !== undefined && sender.id === this.#offeredTo;
    return isSuccessor && isSameBallot(handover, this.#master.leadership as Ballot);
  }

  /** This node is not the master any more: it waits for the heartbeat of the new one. */
  steppedDown(): void {
    if (this.#offeredTo === null) this.#end('it is not the master any more');
    this.#isSteppedDown = true;
  }

  /** A new master was heard. */
  heard(master: MasterFacts): void {
    if (this.#isSteppedDown) this.#end(master);
  }

  /** When there is something to do next, in ms. */
  get nextWakeAt(): number {
    return this.#isSteppedDown ? this.#deadline : Math.min(this.#deadline, this.#nextAt);
  }

  tick(now: number): void {
    if (now >= this.#deadline) {
      this.#end(this.#reason());
      return;
    }
    if (this.#isSteppedDown || now < this.#nextAt) return;
    if (this.#to === null && !this.#master.hasSuccessor) {
      this.#end('no other member is available and complete');
      return;
    }
    this.#offeredTo = this.#master.offerHandover(this.#offeredTo ?? this.#to, now);
    this.#nextAt = now + (this.#offeredTo === null ? CHECK_MS : OFFER_AGAIN_MS);
  }

  #reason(): string {
    if (this.#isSteppedDown) return `${this.#offeredTo} was to become the master and is not`;
    if (this.#offeredTo !== null) return `${this.#offeredTo} did not stand in time`;
    return this.#to === null
      ? 'no other member is complete and has all messages'
      : `${this.#to} is not complete, or has not all messages`;
  }

  #end(end: HandoverEnd): void {
    this.#master.withdrawHandover();
    const isDone = typeof end !== 'string';
    const fields = isDone ? { to: end.id, epoch: end.epoch } : { reason: end };
    this.#logEvent({ level: isDone ? 'info' : 'warn', event: 'handover-over', fields });
    this.#onEnd(end);
  }
}
