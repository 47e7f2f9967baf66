/**
 * Hedged requests. Nodes are tried in order: the next one when a request fails, and also when no response headers have arrived
 * for `HEDGE_MS`. Earlier requests stay open, because their node may only be slow or waiting as it was asked to. The first
 * success wins, and the other requests are cancelled.
 */

import { CancelScope } from '../cancel-scope.ts';
import { isBadRequest, isUnauthorized, OtherLogError, ProblemError } from '../errors.ts';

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

/** A node that was tried before the one whose response decides the call. */
export interface SkippedNode {
  readonly url: string;
  /** Whether it has not responded yet. */
  readonly isPending: boolean;
  readonly error?: unknown;
}

export interface HedgeOptions<Value> {
  readonly urls: readonly string[];
  /**
   * Restricts hedges to the first node for which this resolves with true; it must not reject. The
   * other nodes are tried only after a failure.
   */
  readonly mayHedgeTo?: (scope: CancelScope, url: string) => Promise<boolean>;
  /**
   * Called when a request starts. Its result is called when the request ends, with whether the call
   * was aborted before the node responded.
   */
  readonly watch?: (url: string) => (isAborted: boolean) => void;
  send(attempt: ReadAttempt): Promise<Value>;
  /** Whether another node is tried after this error. After a 401, all nodes are tried. */
  isRetryable(error: unknown): boolean;
  /** Whether a failure is returned at once unless a hedge is pending, for a caller with its own retry loop. */
  readonly failsFast?: boolean;
  /** Called with the node whose response decides the call, and the nodes that were tried before it. */
  onResponse(url: string, skipped: readonly SkippedNode[]): void;
  /** The error of the call, from the retryable errors of its attempts, oldest first. */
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
 * @throws the error of the oldest attempt that is not retryable, otherwise `combineErrors`; the reason of an abort
 */
export function hedge<Value>(
  outer: CancelScope,
  options: HedgeOptions<Value>,
): Promise<Winner<Value>> {
  const { mayHedgeTo } = options;
  const isRetryable = (error: unknown) => options.isRetryable(error) || isUnauthorized(error);
  const untried = [...options.urls];
  const attempts: AttemptState[] = [];
  let timer: NodeJS.Timeout | undefined;
  /** The scope of the pending calls of `mayHedgeTo`. */
  let search: CancelScope | undefined;
  let isSettled = false;

  return new Promise((resolve, reject) => {
    const settle = (winner?: AttemptState) => {
      isSettled = true;
      clearTimeout(timer);
      search?.close();
      for (const attempt of attempts) if (attempt !== winner) attempt.scope.close();
    };
    const fail = (error: unknown) => {
      settle();
      reject(error);
    };
    const reportResponse = (attempt: AttemptState) => {
      const earlier = attempts.slice(0, attempts.indexOf(attempt));
      options.onResponse(
        attempt.url,
        earlier.map(({ url, phase, error }) => ({ url, isPending: phase === 'waiting', error })),
      );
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
      if (!isRetryable(error) && isConclusive(error)) {
        reportResponse(attempt);
        return fail(error);
      }
      // Any other rejection, such as a 403 from one node's proxy, counts only when the earlier nodes have failed.
      const decisive = attempts.find((state) => state === pending || !isRetryable(state.error));
      if (decisive?.phase === 'failed') return fail(decisive.error);
      const errors = attempts.map((state) => state.error);
      const unauthorized = errors.find(isUnauthorized);
      const isLast = (options.failsFast && !unauthorized) || untried.length === 0;
      if (pending === undefined && isLast) {
        const others = errors.filter((failure) => !isUnauthorized(failure));
        if (unauthorized && !others.some(showsAcceptedToken)) return fail(unauthorized);
        return fail(options.combineErrors(others));
      }
      if (pending === undefined) start(untried[0]);
      else startHedge();
    };

    const isDownloading = () => attempts.some(({ phase }) => phase === 'downloading');

    const startHedge = () => {
      if (isDownloading()) return;
      if (mayHedgeTo === undefined) return start(untried[0]);
      search?.close();
      const scope = new CancelScope([outer]);
      search = scope;
      for (const url of untried) {
        void mayHedgeTo(scope, url).then((isAllowed) => {
          if (isAllowed && !scope.isOver && !isDownloading()) start(url);
        });
      }
    };

    const start = (url: string | undefined) => {
      clearTimeout(timer);
      search?.close();
      if (url === undefined || isSettled) return;
      untried.splice(untried.indexOf(url), 1);
      const isHedge = attempts.some(({ phase }) => phase === 'waiting');
      const attempt: AttemptState = { url, scope: new CancelScope([outer]), phase: 'waiting' };
      attempts.push(attempt);
      if (untried.length > 0) timer = setTimeout(startHedge, HEDGE_MS);
      const onHeaders = () => {
        attempt.phase = 'downloading';
      };
      const send = async () => options.send({ url, scope: attempt.scope, isHedge, onHeaders });
      const onEnd = options.watch?.(url);
      send().then(
        (value) => {
          onEnd?.(false);
          onSuccess(attempt, value);
        },
        (error) => {
          onEnd?.(outer.isOver && !isSettled && attempt.phase === 'waiting');
          onFailure(attempt, error);
        },
      );
    };

    start(untried[0]);
  });
}

/** A proxy's response shows nothing, and a node that sends `bad-request` can never serve the read. */
function showsAcceptedToken(error: unknown): boolean {
  if (!(error instanceof ProblemError)) return error instanceof OtherLogError;
  return !error.problem.startsWith('http-') && !isBadRequest(error);
}

function isConclusive(error: unknown): boolean {
  return error instanceof ProblemError && CONCLUSIVE.includes(error.problem);
}
