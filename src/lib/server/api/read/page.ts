/**
 * A page of `GET /messages`, as a JSON list or as NDJSON: its range, its headers and, without a
 * filter, its body. If the log loses entries of a page that is being sent, the connection is
 * destroyed. A proxy that speaks HTTP/1.0 to the node takes that, or a crash, for the end of the body.
 * So a page proves that it is complete: a list by its closing bracket, and NDJSON by `Log-Last-Seq`.
 */

import { type ReadConcern, visibleLengthFor } from '../../../protocol/reads/read-concern.ts';
import type { Log } from '../../core/log/log.ts';
import { matchesEtag, requireConditions } from '../../http/headers.ts';
import type { Reply } from '../../http/inbound/reply.ts';
import {
  type HeaderList,
  type ReadContext,
  writeHead,
} from '../../http/inbound/request-context.ts';
import { responseAllowance } from '../../http/memory-budget.ts';
import { formatPosition } from '../../wire/event-id.ts';
import type { LogView } from '../ports.ts';
import { describeBlock } from './block-lease.ts';
import { LIST_END, LIST_START, LineEncoder, ListEncoder } from './encoders.ts';
import { buildEtag, formatEtagVariant } from './etag.ts';
import { READ_CHUNK_BYTES } from './limits.ts';
import { findTimeBlock, prepareRead } from './prepare-read.ts';
import { ResponseWriter } from './response-writer.ts';
import { Scan, type SeqRange } from './scan.ts';
import { requireNotTrimmed } from './visibility.ts';

export const JSON_LIST = 'application/json';

const LIST_START_BYTES = Buffer.from(LIST_START);
const LIST_END_BYTES = Buffer.from(LIST_END);

/** The parameters of a read, once all waits are over. `from` is 0 if it is absent. */
export interface ReadRequest {
  readonly from: number;
  readonly lastN: number | null;
  readonly since: number | null;
  readonly until: number | null;
  /** An exclusive seq; Infinity if it is absent. */
  readonly before: number;
  readonly limit: number;
  readonly concern: ReadConcern;
  /** The `Preference-Applied` header, if there is one. */
  readonly applied: HeaderList;
}

/**
 * The first seq of a read, and the last visible seq before `until` and `before`. Both are valid
 * only for a response that begins now.
 */
export function resolveRange(view: LogView, request: ReadRequest) {
  const { from, lastN, since, until, before, concern } = request;
  const { log } = view;
  const bound = until === null ? before : Math.min(before, log.firstSince(until));
  const end = Math.min(visibleLengthFor(view, concern), bound - 1);
  if (lastN !== null) return { first: Math.max(log.start, end - lastN + 1), end };
  return { first: since === null ? from || log.start : log.firstSince(since), end };
}

/**
 * Resolves when `resolveRange` may run, and its blocks are loaded.
 * @param listSeqs returns the entries of that range that are read before the response begins
 */
export async function prepareRange(
  view: LogView,
  res: Reply,
  request: ReadRequest,
  listSeqs: (first: number, end: number) => number[] = () => [],
): Promise<void> {
  const { log } = view;
  const timeSeqs = [findTimeBlock(log, request.since), findTimeBlock(log, request.until)];
  if (timeSeqs.some((seq) => seq > 0)) await prepareRead(res, log, timeSeqs);
  const { first, end } = resolveRange(view, request);
  return prepareRead(res, log, [...timeSeqs, ...listSeqs(first, end)]);
}

/** Where the log ended when the range of a read was resolved. */
type LogEnd = Pick<LogView, 'length' | 'logEpoch' | 'committed'>;

/** The headers that pages and tails have in common. */
export function buildReadHeaders(
  { length, logEpoch, committed }: LogEnd,
  context: ReadContext,
  applied: HeaderList,
): HeaderList {
  const position = ['Log-Length', String(length), 'Log-Epoch', String(logEpoch)];
  return [...position, ...context.logHeaders(committed), ...applied];
}

/**
 * Returns the headers of the page's 200 response. If the client has the page already, responds with
 * 304 and returns null. Throws a 412 if another condition of the request is not met.
 * @param headers the read headers, if the range was resolved in an earlier turn
 */
export function checkPageConditions(
  view: LogView,
  context: ReadContext,
  range: SeqRange,
  { concern, applied }: ReadRequest,
  etagSuffix = '',
  headers = buildReadHeaders(view, context, applied),
): HeaderList | null {
  const { req, res, mediaType } = context;
  const variant = formatEtagVariant(mediaType === JSON_LIST, concern) + etagSuffix;
  const etag = buildEtag(view, range, variant);
  headers.push('Log-Position', formatPosition(view, range.to));
  headers.push('ETag', etag, 'Cache-Control', 'no-cache');
  requireConditions(req, [etag]);
  if (!matchesEtag(req.headers['if-none-match'], etag))
    return ['Content-Type', mediaType, ...headers];
  writeHead(res, 304, headers).end();
  return null;
}

/** Responds with a page of the currently visible entries. */
export async function sendPage(
  view: LogView,
  context: ReadContext,
  request: ReadRequest,
): Promise<void> {
  const { req, res, mediaType } = context;
  const { log } = view;
  const isList = mediaType === JSON_LIST;
  const limitRange = (from: number, end: number) => ({
    from,
    to: Math.min(end, from + request.limit - 1),
  });
  await prepareRange(view, res, request, (first, end) => {
    const { from, to } = limitRange(first, end);
    if (from > to) return [];
    // The length of a list that ends within a block depends on that block.
    return isList && describeBlock(log, to)?.to !== to ? [to, from] : [from];
  });
  const { first, end } = resolveRange(view, request);
  requireNotTrimmed(view, first);
  const range = limitRange(first, end);
  const headers = checkPageConditions(view, context, range, request);
  if (headers === null) return;
  log.requireReadable(range.from, range.to);
  if (isList) {
    const length = LIST_START.length + log.sliceBytes(range.from, range.to) + LIST_END.length;
    headers.push('Content-Length', String(length));
  } else headers.push('Log-Last-Seq', String(range.from <= range.to ? range.to : 0));
  writeHead(res, 200, headers);
  if (req.method === 'HEAD') res.end();
  else if (isList) await sendList(res, log, range);
  else await sendLines(res, log, range);
}

async function sendList(res: Reply, log: Log, range: SeqRange): Promise<void> {
  const { from, to } = range;
  const writer = new ResponseWriter(res, log);
  if (writer.endIfSmall(LIST_START_BYTES, from, to, LIST_END_BYTES)) return;
  const encoder = new ListEncoder(writer, to);
  const bytesMax = Math.min(READ_CHUNK_BYTES, responseAllowance());
  // One chunk that is in memory needs no pause, and goes out in one write with its brackets.
  if (from > to || (from > log.coldLength && log.pageEnd(from, to, bytesMax) >= to)) {
    writer.addText(LIST_START);
    if (from <= to) encoder.add(from, to);
    writer.addText(LIST_END);
    return writer.end();
  }
  const scan = new Scan(res, log, range);
  res.write(LIST_START);
  await scan.write(encoder);
  if (scan.isInterrupted) res.destroy();
  else res.end(LIST_END);
}

async function sendLines(res: Reply, log: Log, range: SeqRange): Promise<void> {
  const scan = new Scan(res, log, range);
  await scan.write(new LineEncoder(new ResponseWriter(res, log)));
  // NDJSON has no closing bracket, so a truncation after its last line leaves it complete.
  if (!scan.isDone) res.destroy();
  else if (!res.destroyed) res.end();
}
