/**
 * An answer that may wait for a write concern; the wait ends when the client disconnects. There is one for each
 * append, so it has fields, which cost less than a closure for each step.
 */
import type { Accepted } from '../core/appends.ts';
import type { WaitEnd, Waiter } from '../core/concerns/write-concern.ts';
import type { Master } from '../core/master.ts';
import type { Refusal } from '../core/refusal.ts';
import type { WaitPreference } from '../http/headers.ts';
import { problemOf } from '../http/problems.ts';
import type { HeaderList, RequestContext } from '../http/request-context.ts';
import { writeConcernError } from './append/receipt.ts';
import type { NodePort, WaitListener } from './ports.ts';

export abstract class HeldAnswer implements WaitListener {
  protected readonly port: NodePort;
  /** The master that took the request; it may be over when the wait ends. */
  protected master!: Master;
  protected readonly context: RequestContext;
  /** Under which epoch the message was written. It may be trimmed when the wait ends. */
  protected epoch = 0;
  readonly #preference: WaitPreference | null;
  #accepted: Accepted | null = null;
  #waiter: Waiter | null = null;

  constructor(port: NodePort, context: RequestContext, preference: WaitPreference | null) {
    this.port = port;
    this.context = context;
    this.#preference = preference;
  }

  /** The members of the answer, among them which nodes hold it now. */
  protected abstract members(accepted: Accepted): object;

  /** Sends the members with these headers, and with its own. */
  protected abstract send(
    members: object,
    accepted: Accepted,
    end: WaitEnd,
    headers: HeaderList,
  ): void;

  /** Answers at once, or when the wait ends; throws the problem of a refusal. */
  answerTo(outcome: Accepted | Refusal): void {
    if (outcome.kind === 'refused') throw problemOf(outcome);
    this.master = this.port.core.master as Master;
    this.#accepted = outcome;
    this.epoch = this.master.log.epochAt(outcome.seq);
    const { wait } = outcome;
    if (typeof wait === 'string') {
      // Computed now: until the answer leaves, a node that holds it may turn out to have restarted.
      const members = this.members(outcome);
      this.context.answerSoon(() => this.#answer(wait, members));
      return;
    }
    this.#waiter = wait;
    this.context.res.on('close', () => {
      if (this.#waiter !== null) this.master.cancel(this.#waiter);
    });
  }

  over(end: WaitEnd): void {
    const accepted = this.#accepted as Accepted;
    // A majority, and all, may be other numbers by now.
    const { w } = this.#waiter ?? accepted;
    this.#answer(end, this.members({ ...accepted, w }));
  }

  #answer(end: WaitEnd, members: object): void {
    this.#waiter = null;
    if (end === 'stopping' || end === 'fenced' || end === 'trimmed') {
      this.context.sendProblem(writeConcernError(this.port, this.master, end, members));
      return;
    }
    const headers = this.context.logHeaders();
    if (this.#preference !== null) headers.push('Preference-Applied', this.#preference.applied);
    this.send(members, this.#accepted as Accepted, end, headers);
  }
}

/** When the wait of a client with this preference ends, in ms on the core's clock; Infinity for never. */
export function deadlineOf(port: NodePort, preference: WaitPreference | null): number {
  return preference === null ? Number.POSITIVE_INFINITY : port.now() + preference.waitMs;
}
