/**
 * Whether this node can connect to the master. Heartbeats prove only the other direction, and a
 * member needs this one to forward appends. The result of its latest request is reported to the
 * master in heartbeat responses; see `one-way-partition.ts`.
 */

import type { MasterCallResult } from '../node-ports.ts';
import type { LogEvent } from '../rejection.ts';
import type { HeartbeatRequest, HeartbeatResponse } from '../rpc.ts';
import type { KnownMaster } from './election-timer.ts';

/** The longest name that other nodes accept, in characters. */
const NAME_LENGTH_MAX = 255;

export class MasterReachability {
  readonly #logEvent: (event: LogEvent) => void;
  #lastCall: MasterCallResult | null = null;

  constructor(logEvent: (event: LogEvent) => void) {
    this.#logEvent = logEvent;
  }

  /** Records the result of a request. A failure is logged unless it repeats the previous one. */
  record(call: MasterCallResult): void {
    const { id, bootId, url, problem } = call;
    const isChanged = this.#lastCall?.bootId !== bootId || this.#lastCall.problem !== problem;
    this.#lastCall = call;
    if (problem === null || !isChanged) return;
    const fields = { master: id, url, reason: problem };
    this.#logEvent({ level: 'warn', event: 'master-not-reachable', fields });
  }

  /** Why this node cannot connect to `master`; null if it can, or if `master` is null. */
  errorFor(master: KnownMaster | null): string | null {
    const call = this.#lastCall;
    if (!call?.problem || master?.bootId !== call.bootId) return null;
    return `this node cannot reach ${call.id} at ${call.url}: ${call.problem}`;
  }

  /**
   * The fields of a heartbeat response that report that this node cannot reach the sender, or
   * reaches it at an address other than the listed one.
   */
  report({ sender, list }: HeartbeatRequest): Pick<HeartbeatResponse, 'calledAt' | 'cannotCall'> {
    const call = this.#lastCall;
    if (call === null || call.bootId !== sender?.bootId) return {};
    const { url, problem } = call;
    if (problem !== null) return { cannotCall: `${url}: ${problem}`.slice(0, NAME_LENGTH_MAX) };
    const isListed = list?.members.some((member) => member.id === sender.id && member.url === url);
    return isListed ? {} : { calledAt: url };
  }
}
