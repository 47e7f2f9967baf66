/**
 * A tail: the log as server-sent events, from a given seq and then live. A client can disconnect
 * and resume at any node with the last event id that it received. An idle tail costs the node one
 * waiter. A slow client delays only itself.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { TAIL_COMMENT_MS } from '../../../protocol/limits.ts';
import { type ReadConcern, visibleLengthFor } from '../../../protocol/reads/read-concern.ts';
import type { TagFilter } from '../../../protocol/tags/tags.ts';
import type { ReadEnd } from '../../core/concerns/read-barrier.ts';
import { TailCursor } from '../../core/concerns/tail-cursor.ts';
import type { Log } from '../../core/log/log.ts';
import type { LogPosition, Reset } from '../../core/log/log-position.ts';
import {
  type HeaderList,
  type RequestContext,
  STREAMED,
} from '../../http/inbound/request-context.ts';
import { buildEventId, formatPosition, ID_DIGESTS, parseEventId } from '../../wire/event-id.ts';
import type { LogView, NodePort } from '../ports.ts';
import { describeBlock } from './block-lease.ts';
import { LineEncoder, MatchEncoder } from './encoders.ts';
import type { LastNStart, LateStart } from './last-n.ts';
import { addLine } from './lines.ts';
import { findTimeBlock, prepareRead } from './prepare-read.ts';
import { hasReadTime, yieldToOthers } from './read-queue.ts';
import { ResponseWriter } from './response-writer.ts';
import { type Encoder, findLastMatchesStart, Scan } from './scan.ts';
import { awaitVisible } from './visibility.ts';

/**
 * The resume position from `Last-Event-ID`; null without the header. `EventSource` polyfills that
 * cannot set headers send it as a query parameter.
 */
export function parseResumePosition(
  { headers }: IncomingMessage,
  parameter: string | undefined,
): number | LogPosition | null {
  const text = (headers['last-event-id'] ?? parameter ?? '').toString().trim();
  return text === '' ? null : parseEventId(text);
}

interface TailRequest {
  /** The first seq, or the position of the last entry that the client received. */
  readonly start: number | LogPosition | LastNStart | LateStart;
  /** The maximum number of entries. */
  readonly limit: number;
  readonly concern: ReadConcern;
  /**
   * Skips entries with an earlier timestamp, including those that reach this node after the tail
   * has started; 0 for no filter.
   */
  readonly since: number;
  /**
   * Whether the same request may resolve to another position later (`last`, `since`). The client
   * then needs an event id up front to resume.
   */
  readonly isRelativeStart: boolean;
  /** Null for all entries. With a filter, `limit` counts matches. */
  readonly filter: TagFilter | null;
  /** The number of matches before `start` that are sent first. */
  readonly lastMatches: number;
}

/** The seq at which a tail begins, unless it is reset; 0 if that is not known yet. */
export function findFirstSeq(start: TailRequest['start']): number {
  if (typeof start === 'function') return 0;
  if (typeof start === 'number') return start;
  return 'first' in start ? start.first : start.seq + 1;
}

/** Streams events until `limit` entries were sent, the client disconnects, or the node stops. */
export async function sendTail(
  port: NodePort,
  context: RequestContext,
  { start, limit, concern, since, isRelativeStart, filter, lastMatches }: TailRequest,
  headers: HeaderList,
): Promise<void> {
  const { res } = context;
  const { core } = port;
  if (filter === null) core.log.requireReadable(findFirstSeq(start), findFirstSeq(start));
  if (!startEventStream(context, headers)) return;
  let found = typeof start === 'function' ? await awaitLateStart(res, start) : start;
  if (found !== null && filter !== null && lastMatches > 0) {
    const end = found as number | LastNStart;
    found = await awaitLastMatchesStart(port, res, { end, concern, filter, count: lastMatches });
  }
  const begin = found;
  if (begin === null) return;
  const createCursor = (position: number | LogPosition) =>
    new TailCursor(core, () => visibleLengthFor(core, concern), position, ID_DIGESTS, concern);
  const isLastN = typeof begin === 'object' && 'first' in begin;
  let cursor = createCursor(isLastN ? begin.first : begin);
  // The cursor detects only the truncation of visible entries. Until the log reaches the start of
  // the tail, the loop below checks for a later epoch instead.
  let unreached = isLastN && begin.first - 1 > visibleLengthFor(core, concern) ? begin : null;
  if (isRelativeStart) {
    // Many SSE parsers treat every blank line as the end of an entry. So if an entry follows
    // immediately, this id joins its event. With a filter, the next entry may not match.
    const { next, last } = cursor;
    const isAlone = next > last || filter !== null;
    res.write(`id: ${formatPosition(core, next - 1)}\n${isAlone ? '\n' : ''}`);
  }
  const encoder = createEventEncoder(core, res, filter);
  let remaining = limit;
  let commentAt = port.now() + TAIL_COMMENT_MS;
  while (remaining > 0 && !res.destroyed) {
    const timeSeq = mayPrecede(core.log, cursor.next, since) ? findTimeBlock(core.log, since) : 0;
    if (timeSeq > 0) await prepareRead(res, core.log, [timeSeq]);
    else if (!hasReadTime()) await yieldToOthers();
    if (res.destroyed) break;
    const reset = cursor.checkReset();
    if (reset !== null) res.write(formatResetEvent(core, reset));
    if (unreached !== null) {
      const from = findFirstSeqAfterEpoch(core, unreached.epoch);
      if (from < cursor.next && from <= cursor.last) {
        res.write(formatResetEvent(core, { from, reason: 'cut' }));
        cursor = createCursor(from);
      }
      if (cursor.last >= cursor.next - 1) {
        unreached = null;
        continue;
      }
    }
    const { next, last: visibleEnd } = cursor;
    const from = mayPrecede(core.log, next, since)
      ? Math.max(next, core.log.firstSince(since))
      : next;
    if (next <= visibleEnd && from > visibleEnd) cursor.advanceTo(visibleEnd);
    else if (from <= visibleEnd) {
      const scan = new Scan(res, core.log, { from, to: visibleEnd }, { filter, limit: remaining });
      await scan.write(encoder);
      cursor.advanceTo(scan.scannedTo);
      remaining = scan.remaining;
    } else if (filter !== null && cursor.isAtEnd && unreached === null) {
      const { end, scannedTo } = await awaitMatch(port, res, filter, commentAt, concern);
      cursor.advanceTo(scannedTo);
      if (end === 'stopping') break;
    } else {
      const awaited = unreached === null ? cursor.awaitedSeq : visibleEnd + 1;
      const end = await awaitVisible(port, res, awaited, commentAt, concern);
      if (end === 'stopping') break;
    }
    if (port.now() < commentAt) continue;
    res.write(':\n\n');
    // If the client resumes with this id, the node does not search the same entries again.
    if (filter !== null && cursor.isInLog)
      res.write(`id: ${formatPosition(core, cursor.next - 1)}\n\n`);
    commentAt = port.now() + TAIL_COMMENT_MS;
  }
  if (!res.destroyed) res.end();
}

/** Whether `seq` may be before `log.firstSince(since)`. Loads no block. */
function mayPrecede(log: Log, seq: number, since: number): boolean {
  if (since === 0) return false;
  const block = describeBlock(log, findTimeBlock(log, since));
  return block === null || seq <= block.to;
}

function createEventEncoder(view: LogView, res: ServerResponse, filter: TagFilter | null): Encoder {
  const ids = (seq: number) => buildEventId(view, seq);
  const writer = new ResponseWriter(res, view.log);
  if (filter === null) return new LineEncoder(writer, ids);
  return new MatchEncoder(writer, (_, seq) => addLine(writer, seq, ids));
}

/**
 * The seq of the oldest of the last `count` matches before `end`, once this node has the entries up
 * to there. Returns null if the response ends first.
 */
async function awaitLastMatchesStart(
  port: NodePort,
  res: ServerResponse,
  options: { end: number | LastNStart; concern: ReadConcern; filter: TagFilter; count: number },
): Promise<number | null> {
  const { core } = port;
  const { end, concern, filter, count } = options;
  const { first, epoch } = typeof end === 'number' ? { first: end, epoch: core.logEpoch } : end;
  while (!res.destroyed) {
    if (!hasReadTime()) await yieldToOthers();
    // A failover may have replaced the entries that this node was waiting for.
    const last = Math.min(first, findFirstSeqAfterEpoch(core, epoch)) - 1;
    if (visibleLengthFor(core, concern) >= last) {
      const start = await findLastMatchesStart(res, core.log, filter, last, count);
      if (start !== null) return start;
      continue;
    }
    const woken = await awaitVisible(port, res, last, port.now() + TAIL_COMMENT_MS, concern);
    if (woken === 'timeout') res.write(':\n\n');
    if (woken === 'stopping') {
      res.end();
      break;
    }
  }
  return null;
}

/**
 * Waits as `awaitVisible` does, but for a new entry that matches. No new entry up to `scannedTo`
 * matches.
 */
async function awaitMatch(
  port: NodePort,
  res: ServerResponse,
  filter: TagFilter,
  deadline: number,
  concern: ReadConcern,
): Promise<{ end: ReadEnd | 'gone'; scannedTo: number }> {
  const watch = port.tagWatches[concern];
  const wake = { now: () => {} };
  const watcher = watch.watch(filter, () => wake.now());
  const end = await awaitVisible(port, res, Number.MAX_SAFE_INTEGER, deadline, concern, wake);
  watch.cancel(watcher);
  return { end, scannedTo: watcher.scannedTo };
}

/** The first seq written in an epoch after `epoch`; Infinity if there is none. */
function findFirstSeqAfterEpoch({ log }: LogView, epoch: number): number {
  const later = log.epochs.find((start) => start.epoch > epoch);
  return Math.max(log.start, later?.firstSeq ?? Number.POSITIVE_INFINITY);
}

/** Waits until the first seq is known. Returns null if the response ends first. */
async function awaitLateStart(res: ServerResponse, find: LateStart): Promise<LastNStart | null> {
  for (;;) {
    const found = await find();
    if (typeof found === 'object') return found;
    if (found === 'timeout') res.write(':\n\n');
    else {
      if (!res.destroyed) res.end();
      return null;
    }
  }
}

/**
 * The `reset` event: the client's entries from `from` on may not be in this log. Its id is the id
 * of the preceding entry.
 */
function formatResetEvent(view: LogView, { from, reason }: Reset): string {
  const data = JSON.stringify({ from, logId: view.logId, reason });
  return `id: ${formatPosition(view, from - 1)}\nevent: reset\ndata: ${data}\n\n`;
}

/** Sends the headers of an event stream. Returns false for HEAD, whose response ends there. */
export function startEventStream({ req, res }: RequestContext, headers: HeaderList = []): boolean {
  const fixed = ['Content-Type', 'text/event-stream', 'Cache-Control', STREAMED];
  res.writeHead(200, [...fixed, 'X-Accel-Buffering', 'no', ...headers]);
  if (req.method === 'HEAD') {
    res.end();
    return false;
  }
  res.flushHeaders();
  return true;
}
