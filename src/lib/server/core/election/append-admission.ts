/**
 * The rules that only an elected master applies before it admits an append. Unlike a fixed master,
 * it may have been replaced without knowing it, and its cluster may have shrunk.
 */

import type { AppendRequest } from '../appends.ts';
import { nodesRequired } from '../concerns/write-concern.ts';
import { majorityOf } from '../quorum.ts';

/**
 * Raises `w` to a majority for a conditional or deduplicated append. Its result depends on the
 * current log, which may be stale if a newer master is active, and is certain only once a majority
 * has acknowledged the entry.
 */
export function withSafeWriteConcern(
  request: AppendRequest,
  isDuplicate: boolean,
  nodes: number,
): AppendRequest {
  const dependsOnLog =
    isDuplicate || request.expectedLength != null || request.conditions !== undefined;
  if (!dependsOnLog || nodesRequired(request.w, nodes) >= majorityOf(nodes)) return request;
  return { ...request, w: 'majority' };
}
