/**
 * A tail: the log as events, from a seq on and then live. A reader may disconnect and continue at any node with the
 * id that it saw last. While it waits for entries it costs the node one waiter. A slow reader delays only itself.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { Follower } from '../core/concerns/follower.ts';
import type { ReadEnd } from '../core/concerns/read-barrier.ts';
import { type ReadConcern, shownTo } from '../core/concerns/read-concern.ts';
import type { LogPosition, Reset } from '../core/log/log-position.ts';
import { TAIL_COMMENT_MS } from '../http/limits.ts';
import { type HeaderList, type RequestContext, STREAMED } from '../http/request-context.ts';
import { eventIdAt, ID_DIGESTS, parseEventId } from '../wire/event-id.ts';
import { writeEntries } from './message-writers.ts';
import type { LogView, NodePort } from './ports.ts';

/**
 * Where a reader with this `Last-Event-ID` goes on; null without the header. Stand-ins for `EventSource` that cannot set a
 * header send it as a parameter.
 */
export function resumeAfter(
  { headers }: IncomingMessage,
  parameter: string | undefined,
): number | LogPosition | null {
  const text = (headers['last-event-id'] ?? parameter ?? '').toString().trim();
  return text === '' ? null : parseEventId(text);
}

/** The first seq of a `last=N` tail. The entries before it need not be on this node yet. */
export interface NewestStart {
  readonly first: number;
  /** The newest epoch known when `first` was chosen. Entries of later epochs were not counted. */
  readonly epoch: number;
}

/** Finds the first seq, or says after some seconds why not. */
export type LateStart = () => Promise<NewestStart | ReadEnd | 'gone'>;

interface TailRequest {
  /** The first seq, or the position of the entry that the reader saw last. */
  readonly start: number | LogPosition | NewestStart | LateStart;
  /** The largest number of entries. */
  readonly limit: number;
  readonly concern: ReadConcern;
  /** Entries with an earlier time are left out, also if they come late, for this node may not have them yet; 0 for none. */
  readonly since: number;
  /** Whether the same request may lead to another place later, so that a reader must know of this one to come back to it. */
  readonly isFleeting: boolean;
}

/** Answers with events until `limit` entries were sent, the reader is gone, or the node stops. */
export async function tail(
  port: NodePort,
  context: RequestContext,
  { start, limit, concern, since, isFleeting }: TailRequest,
  headers: HeaderList,
): Promise<void> {
  const { res } = context;
  if (!beginEvents(context, headers)) return;
  const { core } = port;
  const begin = typeof start === 'function' ? await lateStart(res, start) : start;
  if (begin === null) return;
  const cursorAt = (position: number | LogPosition) =>
    new Follower(core, () => shownTo(core, concern), position, ID_DIGESTS, concern);
  const isNewest = typeof begin === 'object' && 'first' in begin;
  let follower = cursorAt(isNewest ? begin.first : begin);
  // The cursor detects the truncation of visible entries only. Until the log reaches the start, this loop does.
  let unreached = isNewest && begin.first - 1 > shownTo(core, concern) ? begin : null;
  if (isFleeting) {
    // Many readers take each empty line for the end of an entry: this id belongs to the first one, if there is any now.
    const { next, last } = follower;
    res.write(`id: ${idOf(core, next - 1)}\n${next > last ? '\n' : ''}`);
  }
  let left = limit;
  let commentAt = port.now() + TAIL_COMMENT_MS;
  while (left > 0 && !res.destroyed) {
    const reset = follower.look();
    if (reset !== null) res.write(resetEvent(core, reset));
    if (unreached !== null) {
      const from = firstSeqAfterEpoch(core, unreached.epoch);
      if (from < follower.next && from <= follower.last) {
        res.write(resetEvent(core, { from, reason: 'cut' }));
        follower = cursorAt(from);
      }
      if (follower.last >= follower.next - 1) {
        unreached = null;
        continue;
      }
    }
    const { next, last: shown } = follower;
    const from = since === 0 ? next : Math.max(next, core.log.firstSince(since));
    if (next <= shown && from > shown) follower.told(shown);
    else if (from <= shown) {
      const range = { from, to: Math.min(shown, from + left - 1) };
      const last = await writeEntries(res, core.log, range, (seq) => eventIdAt(core, seq));
      follower.told(last);
      left -= last - from + 1;
    } else {
      const awaited = unreached === null ? follower.awaited : shown + 1;
      const end = await awaitShown(port, res, awaited, commentAt, concern);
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

/** The first seq, once it is known; null if the answer is over before. */
async function lateStart(res: ServerResponse, find: LateStart): Promise<NewestStart | null> {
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

/** Tells the reader that its entries from `from` on may not be in this log. The id is that of the entry before. */
function resetEvent(view: LogView, { from, reason }: Reset): string {
  const data = JSON.stringify({ from, logId: view.logId, reason });
  return `id: ${idOf(view, from - 1)}\nevent: reset\ndata: ${data}\n\n`;
}

/** The id of the entry at `seq`; the seq alone if this log has no such entry. */
function idOf(view: LogView, seq: number): string {
  const { start, length } = view.log;
  const isHere = seq > 0 && seq >= start - 1 && seq <= length;
  return `${seq}${isHere ? eventIdAt(view, seq).rest : ''}`;
}

/** Sends the headers of a stream of events; false for HEAD, whose answer ends there. */
export function beginEvents({ req, res }: RequestContext, headers: HeaderList = []): boolean {
  const fixed = ['Content-Type', 'text/event-stream', 'Cache-Control', STREAMED];
  res.writeHead(200, [...fixed, 'X-Accel-Buffering', 'no', ...headers]);
  if (req.method === 'HEAD') {
    res.end();
    return false;
  }
  res.flushHeaders();
  return true;
}

/** Like `NodePort.awaitShown`; also resolves when the reader disconnects. */
export function awaitShown(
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
    const waiter = port.awaitShown(seq, deadline, onEnd, concern);
    if (waiter === null) resolve('stopping');
    else res.once('close', onClose);
  });
}
