/**
 * A node's log position (log id, epoch, start, length and commit index), parsed from the headers of
 * `/messages`.
 */

import { readHealth } from '../admin/health.ts';
import type { CancelScope } from '../cancel-scope.ts';
import { NoAnswerError, ProblemError } from '../errors.ts';
import type { HeaderReader } from '../response-head.ts';
import { parseLogId, type Transport } from '../transport.ts';

export const POSITION_REQUEST = { method: 'HEAD', path: '/messages' } as const;

export interface Position {
  /** The seq of the first retained message. */
  readonly start: number;
  /** The seq of the last visible message. */
  readonly length: number;
  /** The highest seq that the node knows to be committed; 0 without the header. */
  readonly committed: number;
  /** The epoch of the newest master that the node's log comes from. */
  readonly epoch: number;
  /** The `Log-Id` header; null if the node has no log yet. */
  readonly logId: string | null;
}

/** Parses the position; null if the response does not come from a node. */
export function positionOrNull(headers: HeaderReader): Position | null {
  try {
    return parsePosition(headers);
  } catch {
    return null;
  }
}

/** Parses the position. Throws a NoAnswerError if the response does not come from a node. */
export function parsePosition(headers: HeaderReader): Position {
  const length = Number(headers.get('log-length') ?? Number.NaN);
  const epoch = Number(headers.get('log-epoch') ?? Number.NaN);
  const start = Number(headers.get('log-start') ?? 1);
  const committed = Number(headers.get('log-committed') ?? 0);
  if (!Number.isSafeInteger(length) || !Number.isSafeInteger(epoch)) {
    throw new NoAnswerError('the response is not from a node: Log-Length or Log-Epoch is missing');
  }
  return { start, length, committed, epoch, logId: parseLogId(headers) };
}

/** Fetches a node's position with a HEAD request; null on any failure. */
export async function fetchPosition(
  transport: Transport,
  scope: CancelScope,
  url: string,
): Promise<Position | null> {
  try {
    const opened = await transport.open(scope, url, POSITION_REQUEST);
    opened.scope.close();
    return parsePosition(opened.response.headers);
  } catch (error) {
    if (!(error instanceof ProblemError && error.status === 403)) return null;
    // A token with `reads` needs a filter, but `/health` needs no token.
    const health = await transport
      .requestJson(scope, url, { path: '/health' }, readHealth)
      .catch(() => null);
    return health && { ...health, logId: health.logId && encodeURIComponent(health.logId) };
  }
}
