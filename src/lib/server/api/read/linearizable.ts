/**
 * Linearizable reads (read index). Before a node responds, it verifies that there is no newer
 * master, and that every entry acknowledged at `majority` before the request arrived is visible.
 * The master confirms its leadership with the other members. Any other member fetches the read
 * index from the master, and waits until that seq is visible locally.
 */

import { READ_WAIT_MS } from '../../../protocol/limits.ts';
import { HttpProblem } from '../../../protocol/problems.ts';
import { CancelScope } from '../../../sdk/client/cancel-scope.ts';
import type { ConfirmEnd } from '../../core/concerns/read-index.ts';
import { parsePrefer } from '../../http/headers.ts';
import { buildDisconnectProblem, whenClosed } from '../../http/inbound/closed.ts';
import { positiveParameter } from '../../http/inbound/query.ts';
import {
  type HeaderList,
  type ReadContext,
  type RequestContext,
  sendJson,
} from '../../http/inbound/request-context.ts';
import { JSON_ONLY, type Route, route } from '../../http/inbound/server.ts';
import { toHttpProblem } from '../../http/rejections.ts';
import { type NodePort, requireMaster } from '../ports.ts';

/**
 * Fetches the read index: the length of the master's log, after a leadership check; null if the master
 * changes or the node stops first. Rejects with an `HttpProblem` if no master returns it within `timeoutMs`,
 * or if `client` ends.
 */
export type MasterLength = (timeoutMs: number, client: CancelScope) => Promise<number | null>;

/** How long a request waits, and its `Preference-Applied` header. */
interface PreferredWait {
  readonly waitMs: number;
  readonly deadline: number;
  readonly applied: HeaderList;
}

/** The wait of a request that has just arrived: from its `Prefer` header, or `READ_WAIT_MS`. */
export function parseReadWait(port: NodePort, { req }: ReadContext): PreferredWait {
  const preference = parsePrefer(req.headers.prefer);
  const waitMs = preference?.waitMs ?? READ_WAIT_MS;
  const applied = preference === null ? [] : ['Preference-Applied', preference.applied];
  return { waitMs, deadline: port.now() + waitMs, applied };
}

/**
 * Returns the read index (`length`) for a request that has just arrived, and how long the request
 * may wait for it to become visible. Rejects with 503 `not-linearizable` on timeout.
 */
export async function getReadIndex(
  port: NodePort,
  masterLength: MasterLength | null,
  context: ReadContext,
): Promise<PreferredWait & { readonly length: number }> {
  const wait = parseReadWait(port, context);
  let client: CancelScope | undefined;
  while (port.core.role !== 'master') {
    if (masterLength === null) {
      const detail =
        "a secondary cannot serve 'readConcern=linearizable': send this read to the master";
      throw new HttpProblem('bad-request', detail);
    }
    client ??= watchClient(context);
    const length = await masterLength(wait.deadline - port.now(), client);
    if (length !== null) return { length, ...wait };
    if (port.stopping.aborted) throw new HttpProblem('shutting-down', 'this node is stopping');
  }
  return { length: await confirmReadIndex(port, wait.deadline, context), ...wait };
}

/** A scope that ends when the client disconnects. */
function watchClient({ res }: ReadContext): CancelScope {
  const client = new CancelScope([]);
  whenClosed(res, () => client.close());
  return client;
}

/**
 * The length of the log when the request arrived. Resolves once a majority has confirmed this
 * master.
 */
async function confirmReadIndex(
  port: NodePort,
  deadline: number,
  { res }: ReadContext,
): Promise<number> {
  const { length } = port.core;
  const master = requireMaster(port);
  const { promise, resolve, reject } = Promise.withResolvers<ConfirmEnd>();
  const wait = master.confirmRead(deadline, port.now(), resolve);
  port.after();
  if ('kind' in wait) throw toHttpProblem(wait);
  const cancel = () => {
    master.cancelRead(wait);
    reject(buildDisconnectProblem());
  };
  whenClosed(res, cancel);
  const end = await promise;
  // A cancellation searches all pending reads.
  res.removeListener('close', cancel);
  if (end === 'confirmed') return length;
  if (end === 'stopping') throw new HttpProblem('shutting-down', 'this node is stopping');
  throw new HttpProblem(
    'not-linearizable',
    end === 'fenced'
      ? 'this node is no longer the master; read from another node'
      : 'timed out waiting for a majority to confirm that this node is the master',
  );
}

/**
 * `GET /read-index`: the log length that must be visible before another member serves a
 * linearizable read.
 */
export function readIndexRoute(port: NodePort): Route {
  const handle = async (context: RequestContext) => {
    const waitMs = positiveParameter(context.queryValues, 'waitMs', READ_WAIT_MS);
    const length = await confirmReadIndex(port, port.now() + waitMs, context);
    sendJson(context.res, 200, JSON.stringify({ length, epoch: port.core.epoch }));
  };
  return { ...route('GET', '/read-index', 'cluster', JSON_ONLY, handle), query: ['waitMs'] };
}
