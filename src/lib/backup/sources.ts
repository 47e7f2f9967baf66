/** Chooses the nodes to copy a backup from, and reads one response of `GET /backup`. */

import { ByteBudget } from '../protocol/encoding/byte-buffer.ts';
import { LineSplitter } from '../protocol/encoding/lines.ts';
import { FRAME_LINE_BYTES_MAX } from '../protocol/limits.ts';
import { readChunks } from '../protocol/outbound/chunks.ts';
import { type Health, isMember, readHealth } from '../sdk/client/admin/health.ts';
import { CancelScope } from '../sdk/client/cancel-scope.ts';
import { NoAnswerError } from '../sdk/client/errors.ts';
import type { ResponseHead } from '../sdk/client/response-head.ts';
import { type Transport, toClientError } from '../sdk/client/transport.ts';
import type { Frame } from '../server/core/rpc.ts';
import type { BackupEnd } from '../server/replication/backup-rules.ts';
import { readFrame } from '../server/wire/frame.ts';

/** How long to wait for the health of further nodes after one has responded, in ms. */
const HEALTH_GRACE_MS = 1000;
/** How long a node may wait for a majority to confirm the end of the log, in seconds. */
const CONFIRM_WAIT_S = 2;
/** How long to wait for the master's next heartbeat to each node, and how often to check, in ms. */
const HEARTBEAT_WAIT_MS = 3000;
const HEARTBEAT_CHECK_MS = 200;
/** A pooled connection may lead to a node that has since left its address. */
const HEALTH_REQUEST = { path: '/health', headers: { connection: 'close' } };

export interface Source {
  readonly url: string;
  readonly health: Health;
  /** When the node reported its health, by the earlier of its clock and this machine's, in ms since 1970. */
  readonly time: number;
}

/**
 * The nodes that respond, in the order in which to try them: the master first, then by commit index.
 * `failures` has the errors of the others.
 */
export async function listSources(
  transport: Transport,
  outer: CancelScope,
  urls: readonly string[],
): Promise<{ sources: Source[]; failures: NoAnswerError[] }> {
  const scope = new CancelScope([outer]);
  const sources: Source[] = [];
  const failures: NoAnswerError[] = [];
  const fetchHealth = (url: string) =>
    transport.requestJson(scope, url, HEALTH_REQUEST, readTimedHealth).then(
      (report) => {
        if (sources.length === 0) scope.expireIn(HEALTH_GRACE_MS);
        sources.push({ url, ...report });
      },
      (error) => failures.push(new NoAnswerError(error.message, { cause: error, silent: [url] })),
    );
  await Promise.all(urls.map(fetchHealth));
  scope.close();
  const rank = ({ health }: Source) => (health.role === 'master' ? health.epoch : -1);
  sources.sort((a, b) => rank(b) - rank(a) || b.health.committed - a.health.committed);
  return { sources, failures };
}

function readTimedHealth(body: unknown, response: ResponseHead): Omit<Source, 'url'> {
  // A proxy may remove the header.
  const nodeTime = Number(response.headers.get('node-time')) || Number.POSITIVE_INFINITY;
  return { health: readHealth(body, response), time: Math.min(nodeTime, Date.now()) };
}

/** Whether the node is a master, and all its secondaries and read replicas respond to it during this call. */
export async function areAllNodesUp(
  transport: Transport,
  scope: CancelScope,
  url: string,
): Promise<boolean> {
  const startedAt = performance.now();
  for (let waitedMs = 0; waitedMs < HEARTBEAT_WAIT_MS; waitedMs = performance.now() - startedAt) {
    const [source] = (await listSources(transport, scope, [url])).sources;
    if (source?.health.role !== 'master') return false;
    const { secondaries, readers = [] } = source.health;
    const ages = [...secondaries, ...readers].map(({ lastSeenMsAgo }) => lastSeenMsAgo);
    if (ages.every((ms) => ms !== null && ms < waitedMs)) return true;
    await scope.sleep(HEARTBEAT_CHECK_MS);
  }
  return false;
}

/** Whether the node serves linearizable reads, so that a backup has all that was acknowledged before it. */
export function canConfirm({ health }: Source): boolean {
  return health.role === 'master' || isMember(health);
}

/**
 * Yields the frames of one response, the head first, and ends after the entry at its commit index. A frame
 * is valid until the next one is requested.
 * @throws ProblemError if the node rejects the request; NoAnswerError if the response is missing, short or invalid
 */
export async function* fetchBackup(
  transport: Transport,
  outer: CancelScope,
  url: string,
  end: BackupEnd | null,
  mustConfirm: boolean,
): AsyncGenerator<Frame> {
  const request = {
    path: `/backup?${formatQuery(end, mustConfirm)}`,
    headers: { prefer: `wait=${CONFIRM_WAIT_S}`, 'backup-state': 'copying' },
  };
  const { response, scope } = await transport.open(outer, url, request, CONFIRM_WAIT_S * 1000);
  const lines = new LineSplitter(FRAME_LINE_BYTES_MAX, new ByteBudget(FRAME_LINE_BYTES_MAX));
  let head: Frame | undefined;
  let next = end === null ? null : end.length + 1;
  try {
    scope.expireIn(transport.timeoutMs);
    for await (const chunk of readChunks(response, scope.signal)) {
      // Time spent on the disk is not the node's.
      scope.clearDeadline();
      for (const line of lines.push(chunk)) {
        const frame = readFrame(line);
        head ??= requireHead(frame);
        next ??= head.start ?? 1;
        if (frame.from !== next || frame.logId !== (end ?? head).logId)
          throw new Error('the response does not continue the backup');
        next += frame.messages.ends.length;
        yield frame;
        if (next > (head.committed as number)) return;
      }
      scope.expireIn(transport.timeoutMs);
    }
    throw new Error('the response has ended early');
  } catch (error) {
    throw toClientError(url, error);
  } finally {
    scope.close();
  }
}

/** Reports to the node that its backup is on disk, for its metric. Never rejects. */
export async function reportStored(transport: Transport, outer: CancelScope, url: string) {
  const request = {
    method: 'HEAD',
    path: '/backup',
    headers: { 'backup-state': 'stored' },
  } as const;
  try {
    (await transport.open(outer, url, request)).scope.close();
  } catch {
    // The backup is complete, and a lost report can only cause a false alert.
  }
}

function requireHead(frame: Frame): Frame {
  const { epochs, committed, messages } = frame;
  if (epochs !== null && committed !== undefined && messages.ends.length === 0) return frame;
  throw new Error('the response is not a backup');
}

function formatQuery(end: BackupEnd | null, mustConfirm: boolean): string {
  const query = new URLSearchParams({ readConcern: mustConfirm ? 'linearizable' : 'majority' });
  if (end === null) return String(query);
  query.set('logId', end.logId);
  query.set('from', String(end.length + 1));
  if (end.epoch > 0) query.set('epoch', String(end.epoch));
  if (end.writer !== '') query.set('writer', end.writer);
  return String(query);
}
