/**
 * Runs the requests that search the log for one consumer one at a time. If many shared the turns, all would
 * time out before any finished, and their retries would begin again.
 */
import type { ServerResponse } from 'node:http';
import { requireOpen, whenClosed } from '../../http/inbound/closed.ts';
import { toHttpProblem } from '../../http/rejections.ts';
import { QUEUED_REQUESTS_MAX } from '../limits.ts';

interface Waiter {
  readonly mayBypass: () => boolean;
  readonly endWait: (isFirst: boolean) => void;
}

export class RequestQueues {
  /** For each consumer with a running request: the waiting ones, in order of arrival. */
  readonly #waiting = new Map<string, Set<Waiter>>();

  /**
   * Calls `serve` when the consumer's earlier requests have ended, unless the client has disconnected by then.
   * Rejects with 503 if too many requests wait.
   * @param mayBypass whether the request needs no search; checked again whenever another request ends
   */
  async run<Result>(
    consumer: string,
    res: ServerResponse,
    serve: () => Promise<Result>,
    mayBypass = () => false,
  ): Promise<Result> {
    if (mayBypass()) return serve();
    const waiting = this.#waiting.get(consumer);
    if (waiting === undefined) this.#waiting.set(consumer, new Set());
    const isFirst = waiting === undefined || (await wait(waiting, res, mayBypass));
    try {
      requireOpen(res);
      return await serve();
    } finally {
      if (isFirst) this.#startNext(consumer);
    }
  }

  #startNext(consumer: string): void {
    const waiting = this.#waiting.get(consumer) as Set<Waiter>;
    for (const waiter of waiting) if (waiter.mayBypass()) waiter.endWait(false);
    const [next] = waiting;
    if (next === undefined) this.#waiting.delete(consumer);
    else next.endWait(true);
  }
}

/** Resolves with true when the request is the first of its queue, and with false if it leaves the queue earlier. */
function wait(waiting: Set<Waiter>, res: ServerResponse, mayBypass: () => boolean) {
  if (waiting.size >= QUEUED_REQUESTS_MAX)
    throw toHttpProblem({ kind: 'rejected', problem: 'overloaded', limit: QUEUED_REQUESTS_MAX });
  return new Promise<boolean>((resolve) => {
    const endWait = (isFirst = false) => {
      waiting.delete(waiter);
      res.off('close', endWait);
      resolve(isFirst);
    };
    const waiter = { mayBypass, endWait };
    waiting.add(waiter);
    whenClosed(res, endWait);
  });
}
