/**
 * Hedged requests. Nodes are tried in order: the next one when a request fails, and also when no response headers have arrived
 * for `HEDGE_MS`. Earlier requests stay open, because their node may only be slow or waiting as it was asked to. The first
 * success wins, and the other requests are cancelled.
 */

import { CancelScope } from '../cancel-scope.ts';
import { ProblemError } from '../errors.ts';

/** How long a node may take to send response headers before the next node is tried as well, in ms. */
export const HEDGE_MS = 500;

/** Rejections that depend on the log and the request, not on the node or a proxy in front of it. They count as a result. */
const CONCLUSIVE = ['not-found', 'trimmed', 'bad-range'];

/** The request to one node. */
export interface ReadAttempt {
  readonly url: string;
  /** Ends when another attempt wins. */
  readonly scope: CancelScope;
  /** Whether a request to an earlier node was still pending when this one started. */
  readonly isHedge: boolean;
  /**
   * Call this at the response headers if the attempt then reads the body, so that a long download
   * is not hedged.
   */
  readonly onHeaders: () => void;
}

export interface HedgeOptions<Value> {
  readonly urls: readonly string[];
  send(attempt: ReadAttempt): Promise<Value>;
  /** Whether another node is tried after this error. */
  isRetryable(error: unknown): boolean;
  /** Whether a failure is returned at once unless a hedge is pending, for a caller with its own retry loop. */
  readonly failsFast?: boolean;
  /** Called with the node whose response decides the call, and the earlier nodes that have not responded. */
  onResponse(url: string, overtaken: readonly string[]): void;
  /** The error of the call, from the retryable errors of its attempts in the order of `urls`. */
  combineErrors(errors: readonly unknown[]): unknown;
}

export interface Winner<Value> {
  readonly url: string;
  readonly value: Value;
  /** The scope of the attempt, still open so that a body can be streamed. The caller must close it. */
  readonly scope: CancelScope;
}

interface AttemptState {
  readonly url: string;
  readonly scope: CancelScope;
  phase: 'waiting' | 'downloading' | 'failed';
  error?: unknown;
}

/**
 * Sends a hedged request.
 * @throws the first error in the order of `urls` that is not retryable, otherwise `combineErrors`; the reason of an abort
 */
export function hedge<Value>(
  outer: CancelScope,
  options: HedgeOptions<Value>,
): Promise<Winner<Value>> {
  const { urls, isRetryable } = options;
  const attempts: AttemptState[] = [];
  let timer: NodeJS.Timeout | undefined;
  let isSettled = false;

  return new Promise((resolve, reject) => {
    const settle = (winner?: AttemptState) => {
      isSettled = true;
      clearTimeout(timer);
      for (const attempt of attempts) if (attempt !== winner) attempt.scope.close();
    };
    const fail = (error: unknown) => {
      settle();
      reject(error);
    };
    const reportResponse = (attempt: AttemptState) => {
      const earlier = attempts.slice(0, attempts.indexOf(attempt));
      const overtaken = earlier.filter(({ phase }) => phase === 'waiting').map(({ url }) => url);
      options.onResponse(attempt.url, overtaken);
    };

    const onSuccess = (attempt: AttemptState, value: Value) => {
      if (isSettled) return;
      settle(attempt);
      reportResponse(attempt);
      resolve({ url: attempt.url, value, scope: attempt.scope });
    };

    const onFailure = (attempt: AttemptState, error: unknown) => {
      if (isSettled) return;
      if (outer.isOver) return fail(error);
      attempt.scope.close();
      attempt.phase = 'failed';
      attempt.error = error;
      const pending = attempts.find(({ phase }) => phase !== 'failed');
      if (pending !== undefined && !isRetryable(error) && isConclusive(error)) {
        reportResponse(attempt);
        return fail(error);
      }
      // Any other rejection, such as a 403 from one node's proxy, counts only when the earlier nodes have failed.
      const decisive = attempts.find((state) => state === pending || !isRetryable(state.error));
      if (decisive?.phase === 'failed') return fail(decisive.error);
      const isLast = options.failsFast || attempts.length === urls.length;
      if (pending === undefined && isLast) {
        return fail(options.combineErrors(attempts.map((state) => state.error)));
      }
      startNext();
    };

    const startNext = () => {
      clearTimeout(timer);
      const url = urls[attempts.length];
      if (url === undefined || isSettled) return;
      if (attempts.some(({ phase }) => phase === 'downloading')) return;
      const isHedge = attempts.some(({ phase }) => phase === 'waiting');
      const attempt: AttemptState = { url, scope: new CancelScope([outer]), phase: 'waiting' };
      attempts.push(attempt);
      if (attempts.length < urls.length) timer = setTimeout(startNext, HEDGE_MS);
      const onHeaders = () => {
        attempt.phase = 'downloading';
      };
      const send = async () => options.send({ url, scope: attempt.scope, isHedge, onHeaders });
      send().then(
        (value) => onSuccess(attempt, value),
        (error) => onFailure(attempt, error),
      );
    };

    startNext();
  });
}

function isConclusive(error: unknown): boolean {
  return error instanceof ProblemError && CONCLUSIVE.includes(error.problem);
}
