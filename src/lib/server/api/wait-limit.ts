/** Applies `MAX_WAITING` to the waits that the master's core does not count, such as those at other members. */

import { whenClosed } from '../http/inbound/closed.ts';
import type { ReadContext } from '../http/inbound/request-context.ts';
import { toHttpProblem } from '../http/rejections.ts';

/** Each kind has its own count, so that one kind cannot crowd out the other. */
export type WaitLimits = Readonly<Record<'linearizable' | 'forwarded', WaitLimit>>;

export function createWaitLimits(waitingMax = Number.POSITIVE_INFINITY): WaitLimits {
  return { linearizable: new WaitLimit(waitingMax), forwarded: new WaitLimit(waitingMax) };
}

class WaitLimit {
  readonly #limit: number;
  readonly #waiting = new Set<ReadContext['res']>();

  constructor(limit: number) {
    this.#limit = limit;
  }

  /**
   * Counts a request until its response closes or the result is disposed. Throws 503 `overloaded` at
   * the limit.
   */
  admit({ res }: ReadContext): Disposable {
    const limit = this.#limit;
    if (this.#waiting.size >= limit)
      throw toHttpProblem({ kind: 'rejected', problem: 'overloaded', limit });
    const release = () => void this.#waiting.delete(res);
    this.#waiting.add(res);
    whenClosed(res, release);
    return { [Symbol.dispose]: release };
  }
}
