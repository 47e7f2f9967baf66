/**
 * A tail: the log as server-sent events, from a given seq and then live. A consumer can disconnect
 * and resume at any node with the last event id that it received. An idle tail costs the node one
 * waiter. A slow consumer delays only itself.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { ReadEnd } from '../core/concerns/read-barrier.ts';
import { type ReadConcern, visibleLengthFor } from '../core/concerns/read-concern.ts';
import { TailCursor } from '../core/concerns/tail-cursor.ts';
import type { LogPosition, Reset } from '../core/log/log-position.ts';
import { TAIL_COMMENT_MS } from '../http/limits.ts';
import { type HeaderList, type RequestContext, STREAMED } from '../http/request-context.ts';
import { eventIdAt, ID_DIGESTS, parseEventId } from '../wire/event-id.ts';
import type { LogView, NodePort } from './ports.ts';
import { writeEntries } from './serializers.ts';

/**
 * The resume position from `Last-Event-ID`; null without the header. `EventSource` polyfills that
 * cannot set headers send it as a query parameter.
 */
export function resumeAfter(
  { headers }: IncomingMessage,
  parameter: string | undefined,
): number | LogPosition | null {
  const text = (headers['last-event-id'] ?? parameter ?? '').toString().trim();
  return text === '' ? null : parseEventId(text);
}

/** The first seq of a `last=N` tail. The entries before it need not be on this node yet. */
export interface LastNStart {
  readonly first: number;
  /** The newest epoch known when `first` was chosen. Entries of later epochs were not counted. */
  readonly epoch: number;
}

/** Resolves with the first seq or, after a few seconds, with the reason why it is still unknown. */
export type LateStart = () => Promise<LastNStart | ReadEnd | 'gone'>;

interface TailRequest {
  /** The first seq, or the position of the last entry that the consumer received. */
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
   * Whether the same request may resolve to another position later (`last`, `since`). The consumer
   * then needs an event id up front to resume.
   */
  readonly isRelativeStart: boolean;
}

/** Streams events until `limit` entries were sent, the consumer disconnects, or the node stops. */
export async function tail(
  port: NodePort,
  context: RequestContext,
  { start, limit, concern, since, isRelativeStart }: TailRequest,
  headers: HeaderList,
): Promise<void> {
  const { res } = context;
  const { core } = port;
  if (typeof start !== 'function') {
    const first =
      typeof start === 'number' ? start : 'first' in start ? start.first : start.seq + 1;
    core.log.requireReadable(first, first);
  }
  if (!startEventStream(context, headers)) return;
  const begin = typeof start === 'function' ? await lateStart(res, start) : start;
  if (begin === null) return;
  const cursorAt = (position: number | LogPosition) =>
    new TailCursor(core, () => visibleLengthFor(core, concern), position, ID_DIGESTS, concern);
  const isLastN = typeof begin === 'object' && 'first' in begin;
  let cursor = cursorAt(isLastN ? begin.first : begin);
  // The cursor detects the truncation of visible entries only. Until the log reaches the start, this loop does.
  let unreached = isLastN && begin.first - 1 > visibleLengthFor(core, concern) ? begin : null;
  if (isRelativeStart) {
    // Many consumers treat every blank line as the end of an entry. So if an entry follows
    // immediately, this id joins its event.
    const { next, last } = cursor;
    res.write(`id: ${idOf(core, next - 1)}\n${next > last ? '\n' : ''}`);
  }
  let remaining = limit;
  let commentAt = port.now() + TAIL_COMMENT_MS;
  while (remaining > 0 && !res.destroyed) {
    const reset = cursor.checkReset();
    if (reset !== null) res.write(resetEvent(core, reset));
    if (unreached !== null) {
      const from = firstSeqAfterEpoch(core, unreached.epoch);
      if (from < cursor.next && from <= cursor.last) {
        res.write(resetEvent(core, { from, reason: 'cut' }));
        cursor = cursorAt(from);
      }
      if (cursor.last >= cursor.next - 1) {
        unreached = null;
        continue;
      }
    }
    const { next, last: visibleEnd } = cursor;
    const from = since === 0 ? next : Math.max(next, core.log.firstSince(since));
    if (next <= visibleEnd && from > visibleEnd) cursor.advanceTo(visibleEnd);
    else if (from <= visibleEnd) {
      const range = { from, to: Math.min(visibleEnd, from + remaining - 1) };
      const last = await writeEntries(res, core.log, range, (seq) => eventIdAt(core, seq));
      cursor.advanceTo(last);
      remaining -= last - from + 1;
    } else {
      const awaited = unreached === null ? cursor.awaitedSeq : visibleEnd + 1;
      const end = await awaitVisible(port, res, awaited, commentAt, concern);
      if (end === 'stopping') break;
    }
    if (port.now() < commentAt) continue;
    res.write(':\n\n');
    commentAt = port.now() + TAIL_COMMENT_MS;
  }
  if (!res.destroyed) res.end();
}

/** The first seq written in an epoch after `epoch`; Infinity if there is none. */
function firstSeqAfterEpoch({ log }: LogView, epoch: number): number {
  const later = log.epochs.find((start) => start.epoch > epoch);
  return Math.max(log.start, later?.firstSeq ?? Number.POSITIVE_INFINITY);
}

/** Waits until the first seq is known. Returns null if the response ends first. */
async function lateStart(res: ServerResponse, find: LateStart): Promise<LastNStart | null> {
  for (;;) {
    const found = await find();
    if (typeof found === 'object') return found;
    if (found === 'time-is-up') res.write(':\n\n');
    else {
      if (!res.destroyed) res.end();
      return null;
    }
  }
}

/**
 * The `reset` event: the consumer's entries from `from` on may not be in this log. Its id is the id
 * of the preceding entry.
 */
function resetEvent(view: LogView, { from, reason }: Reset): string {
  const data = JSON.stringify({ from, logId: view.logId, reason });
  return `id: ${idOf(view, from - 1)}\nevent: reset\ndata: ${data}\n\n`;
}

/** The id of the entry at `seq`; the seq alone if this log has no such entry. */
function idOf(view: LogView, seq: number): string {
  const { start, length } = view.log;
  const isInLog = seq > 0 && seq >= start - 1 && seq <= length;
  return `${seq}${isInLog ? eventIdAt(view, seq).rest : ''}`;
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

/** Like `NodePort.awaitVisible`, but also resolves when the client disconnects. */
export function awaitVisible(
  port: NodePort,
  res: ServerResponse,
  seq: number,
  deadline: number,
  concern: ReadConcern,
): Promise<ReadEnd | 'gone'> {
  return new Promise((resolve) => {
    const onClose = () => {
      if (waiter !== null) port.cancelRead(waiter);
      resolve('gone');
    };
    const onEnd = (end: ReadEnd) => {
      res.removeListener('close', onClose);
      resolve(end);
    };
    const waiter = port.awaitVisible(seq, deadline, onEnd, concern);
    if (waiter === null) resolve('stopping');
    else res.once('close', onClose);
  });
}
