/** Runs the requests of `consumers/access.ts`, and turns their rejections into problems. */
import type { MeteredLog } from '../../consumers/metered-log.ts';
import type { Rejection } from '../../core/rejection.ts';
import { toHttpProblem } from '../../http/problems.ts';
import type { NodePort } from '../ports.ts';

/** Resolves with the outcome of a request to the core, or rejects with its problem. */
export function runRequest<Result extends object | null>(
  port: NodePort,
  start: (now: number, onEnd: (outcome: Result | Rejection) => void) => void,
): Promise<Result> {
  return new Promise((resolve, reject) => {
    start(port.now(), (outcome) => {
      if (outcome !== null && 'problem' in outcome) reject(toHttpProblem(outcome));
      else resolve(outcome);
    });
    port.flushSoon();
  });
}

/** As `runRequest`, for a request that may pause before it changes anything. */
export function runMeteredRequest<Result extends object>(
  port: NodePort,
  start: (log: MeteredLog, now: number, onEnd: (outcome: Result | Rejection) => void) => void,
): Promise<Result> {
  return new Promise((resolve, reject) => {
    const step = (log: MeteredLog) => {
      start(log, port.now(), (outcome) =>
        'problem' in outcome ? reject(toHttpProblem(outcome)) : resolve(outcome),
      );
      port.flushSoon();
    };
    port.consumerViews.turns.run(step).catch(reject);
  });
}
