/**
 * `GET /backup`: the committed log as frames, for `replicated-log backup`. The first frame has no messages.
 * It has the commit index, at which the response ends, and the consumer table. Each later frame has entries
 * of one epoch, and names the ballot that wrote them.
 *
 * A backup counts for the node's metric when its last frame is sent. A client can still fail to store it, so
 * the command sends `Backup-State: copying`, which does not count, and afterwards a `HEAD` with `stored`.
 */

import type { ServerResponse } from 'node:http';
import { NDJSON } from '../../protocol/appends/bulk-request.ts';
import { HttpProblem } from '../../protocol/problems.ts';
import { getTable } from '../consumers/table/replica.ts';
import { type EpochStart, endOfStart, findEpochStart, WHOLE_LIST } from '../core/log/epochs.ts';
import type { Role } from '../core/role.ts';
import { isClosed } from '../http/inbound/closed.ts';
import { positiveParameter } from '../http/inbound/query.ts';
import {
  type RequestContext,
  readyForMore,
  writeAll,
  writeHead,
} from '../http/inbound/request-context.ts';
import { type Route, route } from '../http/inbound/server.ts';
import { toHttpProblem } from '../http/rejections.ts';
import {
  type BackupEnd,
  checkBackupEnd,
  explainUnknownCommit,
  listBaseEpochs,
} from '../replication/backup-rules.ts';
import { loadFrame } from '../replication/fetch-route.ts';
import { encodeFrame } from '../wire/frame.ts';
import { BACKUPS_MAX } from './limits.ts';
import type { NodePort } from './ports.ts';
import type { MasterLength } from './read/linearizable.ts';
import { resolveReadConcern } from './read/visibility.ts';

const HEADERS = ['Content-Type', NDJSON, 'Cache-Control', 'no-store'];

export function backupRoute(port: NodePort, masterLength: MasterLength | null): Route {
  const responses = new Set<ServerResponse>();
  const handle = async (context: RequestContext) => {
    const { concern, end } = parseRequest(context.queryValues);
    if (context.req.method === 'HEAD' && context.req.headers['backup-state'] === 'stored') {
      port.recordBackup();
      writeHead(context.res, 200, HEADERS).end();
      return;
    }
    // The handler of a client that has disconnected may never return.
    for (const res of responses) if (isClosed(res)) responses.delete(res);
    if (responses.size >= BACKUPS_MAX) {
      const detail = `this node is already sending ${BACKUPS_MAX} backups; try again later`;
      throw new HttpProblem('overloaded', detail, { limit: BACKUPS_MAX });
    }
    responses.add(context.res);
    try {
      await resolveReadConcern(port, masterLength, context, concern);
      await sendBackup(port, context, end, concern === 'linearizable');
    } finally {
      responses.delete(context.res);
    }
  };
  return {
    ...route('GET', '/backup', 'client', [NDJSON], handle),
    query: ['readConcern', 'logId', 'from', 'epoch', 'writer'],
  };
}

function parseRequest(parameters: ReadonlyMap<string, string>) {
  const concern = parameters.get('readConcern') ?? 'majority';
  if (concern !== 'majority' && concern !== 'linearizable')
    throw new HttpProblem('bad-request', "'readConcern' must be majority or linearizable");
  const logId = parameters.get('logId');
  const length = positiveParameter(parameters, 'from', 1) - 1;
  const epoch = positiveParameter(parameters, 'epoch', 0);
  if (length > 0 && (logId === undefined || epoch === 0)) {
    const detail = "a 'from' above 1 requires the 'logId' and the 'epoch' of the entry before it";
    throw new HttpProblem('bad-range', detail);
  }
  const writer = parameters.get('writer') ?? '';
  return { concern, end: logId === undefined ? null : { logId, length, epoch, writer } } as const;
}

async function sendBackup(
  port: NodePort,
  { req, res }: RequestContext,
  end: BackupEnd | null,
  isConfirmed: boolean,
): Promise<void> {
  if (isClosed(res)) return;
  const { core } = port;
  const unknown = isConfirmed ? null : explainUnknownCommit(core);
  if (unknown !== null) throw new HttpProblem('not-ready', unknown);
  const { log, committed } = core;
  const from = end === null ? log.start : end.length + 1;
  const rejection = end && checkBackupEnd(core, end, isConfirmed);
  if (rejection === 'behind') {
    const detail = `this node has ${committed} committed messages, and the backup has ${from - 1}`;
    throw new HttpProblem('not-ready', detail);
  }
  if (rejection !== null) throw toHttpProblem(rejection);
  log.requireReadable(from, committed);
  writeHead(res, 200, HEADERS);
  const isSent = req.method !== 'HEAD' && (await writeFrames(res, core, from, committed));
  // Another node may lag, so its copy may be partial.
  const isWhole = isSent && core.role === 'master';
  if (isWhole && req.headers['backup-state'] !== 'copying') port.recordBackup();
  if (!res.destroyed) res.end();
}

/** Returns whether all frames were sent. */
async function writeFrames(res: ServerResponse, core: Role, from: number, to: number) {
  const { log, keys } = core;
  const { truncations } = log;
  const origin = { logId: core.logId as string, log, keys, part: WHOLE_LIST };
  await writeAll(res, encodeHead(core, from, to));
  for (let seq = from; seq <= to && !isClosed(res);) {
    // Rejects if retention has overtaken this response, which is then aborted.
    const last = await loadFrame(core, seq, Math.min(to, endOfStart(log.epochs, seq)), truncations);
    const { epoch, writer } = findEpochStart(log.epochs, seq) as EpochStart;
    await writeAll(
      res,
      encodeFrame({ ...origin, epoch, writer, epochs: null, from: seq, to: last }),
    );
    seq = last + 1;
    // A client may disconnect as soon as it has the last frame.
    if (seq <= to) await readyForMore(res);
  }
  return !isClosed(res);
}

function encodeHead(core: Role, from: number, committed: number): Uint8Array[] {
  const { log, keys, epoch } = core;
  const consumerTable = getTable(core);
  return encodeFrame({
    logId: core.logId as string,
    epoch,
    writer: '',
    log,
    keys,
    from,
    to: from - 1,
    committed,
    epochs: listBaseEpochs(log),
    part: WHOLE_LIST,
    ...(consumerTable.head !== null && { consumers: consumerTable.snapshot() }),
  });
}
