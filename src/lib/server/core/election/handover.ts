/**
 * Leadership transfer. The master pauses appends and deliveries, waits until the successor is in sync, and then
 * lets it campaign at once. The successor's prepare carries the old master's ballot, so that
 * members accept it although they still have a live master.
 */

import { type Ballot, isSameBallot } from '../ballot.ts';
import type { Master } from '../master.ts';
import type { MasterInfo } from '../node-ports.ts';
import type { LogEvent } from '../rejection.ts';
import type { HeartbeatRequest } from '../rpc.ts';

/** The new master, or the reason why the transfer failed. */
export type HandoverEnd = MasterInfo | string;

/** How often to check whether the successor is in sync, in ms. */
const CHECK_MS = 5;
/** How often the offer is repeated, in ms, in case the heartbeat that carried it was lost. */
const OFFER_AGAIN_MS = 250;

export class Handover {
  readonly #master: Master;
  readonly #to: string | null;
  readonly #deadline: number;
  readonly #logEvent: (event: LogEvent) => void;
  readonly #onEnd: (end: HandoverEnd) => void;
  /** The member that received the offer; null while no member is in sync. */
  #offeredTo: string | null = null;
  #isSteppedDown = false;
  #nextAt = 0;

  /**
   * @param to the id of the successor; null for any eligible member
   * @param deadline when the transfer times out, in ms
   * @param onEnd called once; no method may be called afterwards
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
    master.service.isHandingOver = true;
    logEvent({ level: 'info', event: 'handing-over', fields: { to } });
  }

  /** Whether the request comes from the successor of this transfer. */
  isOfferedTo({ sender, handover }: HeartbeatRequest): boolean {
    const isSuccessor = sender !== undefined && sender.id === this.#offeredTo;
    return isSuccessor && isSameBallot(handover, this.#master.leadership as Ballot);
  }

  /**
   * Called when this node steps down. If an offer was made, the transfer now waits for the new
   * master's heartbeat.
   */
  steppedDown(): void {
    if (this.#offeredTo === null) this.#end('this node is no longer the master');
    this.#isSteppedDown = true;
  }

  /**
   * Called on a heartbeat from a master, which completes the transfer if this node has stepped
   * down.
   */
  sawMaster(master: MasterInfo): void {
    if (this.#isSteppedDown) this.#end(master);
  }

  /** When `tick` is next due, in ms. */
  get nextWakeAt(): number {
    return this.#isSteppedDown ? this.#deadline : Math.min(this.#deadline, this.#nextAt);
  }

  tick(now: number): void {
    if (now >= this.#deadline) {
      this.#end(this.#timeoutReason());
      return;
    }
    if (this.#isSteppedDown || now < this.#nextAt) return;
    if (this.#to === null && !this.#master.hasSuccessor) {
      this.#end('no other member is available and complete');
      return;
    }
    const [holder] = this.#to === null ? [] : this.#master.listHoldersAgainst(this.#to);
    if (holder !== undefined) {
      this.#end(`${this.#to} has trimmed messages that the consumer ${holder} holds`);
      return;
    }
    if (this.#master.service.mayHandOver)
      this.#offeredTo = this.#master.offerHandover(this.#offeredTo ?? this.#to, now);
    this.#nextAt = now + (this.#offeredTo === null ? CHECK_MS : OFFER_AGAIN_MS);
  }

  #timeoutReason(): string {
    if (this.#isSteppedDown)
      return `the master stepped down, but ${this.#offeredTo} was not elected in time`;
    if (this.#offeredTo !== null) return `${this.#offeredTo} did not start an election in time`;
    return this.#to === null
      ? 'no other member is complete and in sync'
      : `${this.#to} is not complete or not in sync`;
  }

  #end(end: HandoverEnd): void {
    this.#master.withdrawHandover();
    this.#master.service.isHandingOver = false;
    const isDone = typeof end !== 'string';
    const fields = isDone ? { to: end.id, epoch: end.epoch } : { reason: end };
    this.#logEvent({ level: isDone ? 'info' : 'warn', event: 'handover-over', fields });
    this.#onEnd(end);
  }
}
