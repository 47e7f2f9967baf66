/**
 * `GET /replicate?from=N` on a secondary: exports its log as frames, one per line, for a recovering
 * master that adopts it. The first frame carries the log's epoch list. A long list is spread over
 * several frames, of which only the last has entries.
 */
import type { ServerResponse } from 'node:http';
import { HttpProblem } from '../../protocol/problems.ts';
import { FRAME_MESSAGE_BYTES_MAX, frameEnd } from '../core/replication/frame-end.ts';
import { FRAME_EPOCHS_MAX } from '../core/replication/outgoing-stream.ts';
import type { Role } from '../core/role.ts';
import type { Secondary } from '../core/secondary.ts';
import { positiveParameter } from '../http/inbound/query.ts';
import { type RequestContext, readyForMore, writeHead } from '../http/inbound/request-context.ts';
import { encodeFrame } from '../wire/frame.ts';
import { prefetch } from './prefetch.ts';

/**
 * Streams the frames from `from` on, or from the start of the log. Sends at least one frame, which
 * may have no messages.
 */
export async function exportLog(
  core: Secondary,
  { req, res, queryValues }: RequestContext,
): Promise<void> {
  const from = positiveParameter(queryValues, 'from', 1);
  const { logId, epoch, length } = core;
  // After a power failure, an unsynced disk may have nothing left but the log id.
  if (logId === null || epoch === 0) throw new HttpProblem('not-found', 'this node has no log yet');
  const first = Math.max(from, core.log.start);
  core.log.requireReadable(first, length);
  const headers = ['Content-Type', 'application/x-ndjson', 'Cache-Control', 'no-store'];
  writeHead(res, 200, [...headers, 'Log-Length', String(length)]);
  if (req.method === 'HEAD') res.end();
  else await writeFrames(res, core, logId, first, length);
}

/**
 * Loads the frame that begins at `from` and ends at `to` at the latest, and resolves with its last
 * seq. Rejects if the log has been trimmed past `from`, or truncated since it had `truncations`.
 */
export async function loadFrame(
  { log, keys }: Role,
  from: number,
  to: number,
  truncations: number,
): Promise<number> {
  const last = await prefetch(log, from, to, FRAME_MESSAGE_BYTES_MAX);
  if (log.truncations !== truncations || from < log.start)
    throw new HttpProblem('not-found', 'the entries were removed while they were being sent');
  // A prefetch may end inside a keyed append, which a frame must not split.
  return frameEnd(log, keys, from, Math.min(to, keys.runEnd(last)));
}

async function writeFrames(
  res: ServerResponse,
  core: Secondary,
  logId: string,
  from: number,
  length: number,
): Promise<void> {
  const { log, keys } = core;
  const { truncations } = log;
  const { bootId, epoch, writer } = core;
  const origin = { logId, epoch, writer, bootId, log, keys };
  // A copy, because the log may grow meanwhile. It has the epochs of all entries up to `length`.
  const epochs = [...log.epochs];
  let sentEpochs = 0;
  for (
    ;
    epochs.length - sentEpochs > FRAME_EPOCHS_MAX && !res.destroyed;
    sentEpochs += FRAME_EPOCHS_MAX
  ) {
    const starts = epochs.slice(sentEpochs, sentEpochs + FRAME_EPOCHS_MAX);
    const part = { offset: sentEpochs, hasMore: true };
    const frame = { ...origin, from, to: from - 1, epochs: starts, part };
    for (const chunk of encodeFrame(frame)) res.write(chunk);
    await readyForMore(res);
    if (log.truncations !== truncations) res.destroy();
  }
  const part = { offset: sentEpochs, hasMore: false };
  let seq = from;
  do {
    const to = seq > length ? seq - 1 : await loadFrame(core, seq, length, truncations);
    const starts = seq === from ? epochs.slice(sentEpochs) : null;
    const frame = { ...origin, from: seq, to, epochs: starts, part };
    for (const chunk of encodeFrame(frame)) res.write(chunk);
    seq = to + 1;
    await readyForMore(res);
    // A promise to a newer ballot may lead to a truncation, and truncated entries must not be sent.
    const isSame = core.epoch === epoch && core.writer === writer && core.logId === logId;
    if (!isSame || log.truncations !== truncations || seq < log.start) res.destroy();
  } while (seq <= length && !res.destroyed);
  if (!res.destroyed) res.end();
}
