/** Runs the requests of `consumers/access.ts`, and turns their rejections into problems. */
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
