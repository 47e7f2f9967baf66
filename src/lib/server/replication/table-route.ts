/** `GET /replicate/consumers`: a node's consumer table, for a candidate that has an older one. */

import { FRAME_LINE_BYTES_MAX } from '../../protocol/limits.ts';
import { HttpProblem } from '../../protocol/problems.ts';
import { getTable } from '../consumers/table/replica.ts';
import type { TableSnapshot } from '../consumers/table/table.ts';
import type { Role } from '../core/role.ts';
import { type RequestContext, sendJson } from '../http/inbound/request-context.ts';
import { decodeTable, encodeTable, PLAIN_JSON } from '../wire/table-bytes.ts';
import { type Caller, describeFailure, requestPeer } from './peer-rpc.ts';

/** The largest table takes seconds on a slow link, unlike a heartbeat. */
const TIMEOUT_MS_MIN = 5000;

export function exportTable(node: Role, { res }: RequestContext): void {
  const consumerTable = getTable(node);
  if (consumerTable.head === null) throw new HttpProblem('not-found', 'this node has no consumers');
  sendJson(res, 200, encodeTable(consumerTable.snapshot(), PLAIN_JSON));
}

/** Resolves with the table of the node at `url`, or with the reason why not. Never rejects. */
export async function fetchTable(
  url: string,
  caller: Caller,
  timeoutMs: number,
): Promise<TableSnapshot | string> {
  try {
    const ms = Math.max(timeoutMs, TIMEOUT_MS_MIN);
    const { body } = await requestPeer(
      `${url}/replicate/consumers`,
      caller,
      ms,
      {},
      FRAME_LINE_BYTES_MAX,
    );
    return decodeTable(body, PLAIN_JSON) ?? 'the table is invalid';
  } catch (error) {
    return describeFailure(error);
  }
}
