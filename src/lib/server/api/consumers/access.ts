/** Runs the requests of `consumers/access.ts`, and turns their rejections into problems. */
import type { Metered } from '../../consumers/search/metered-log.ts';
import type { Rejection } from '../../core/rejection.ts';
import { toHttpProblem } from '../../http/rejections.ts';
import type { NodePort } from '../ports.ts';

type Start<Result> = (now: number, onEnd: (outcome: Result | Rejection) => void) => void;

/** Resolves with the outcome of a request to the core, or rejects with its problem. */
export function runRequest<Result extends object | null>(
  port: NodePort,
  start: Start<Result>,
): Promise<Result> {
  return new Promise((resolve, reject) => startRequest(port, start, resolve, reject));
}

/** As `runRequest`, for a request that may pause before it changes anything. */
export function runMeteredRequest<Result extends object>(
  port: NodePort,
  start: Metered<Start<Result>>,
): Promise<Result> {
  const { turns } = port.consumerViews;
  return new Promise((resolve, reject) => {
    turns.run((log) => startRequest(port, start(log), resolve, reject)).catch(reject);
  });
}

/** Throws synchronously, so that a `Paused` reaches the turn that runs the request. */
function startRequest<Result extends object | null>(
  port: NodePort,
  start: Start<Result>,
  resolve: (result: Result) => void,
  reject: (problem: unknown) => void,
): void {
  start(port.now(), (outcome) => {
    if (outcome !== null && 'problem' in outcome) reject(toHttpProblem(outcome));
    else resolve(outcome);
  });
  port.flushSoon();
}
