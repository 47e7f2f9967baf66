/**
 * A page of `GET /messages?tags=`. Its headers state where it ends, so with a `limit` the search
 * runs before the response begins. The first matches are kept meanwhile, so that a page of usual
 * size is searched once, and sent with its length. Fewer are kept while the memory budget is short.
 */

import { HttpProblem } from '../../../protocol/problems.ts';
import type { TagFilter } from '../../../protocol/tags/tags.ts';
import type { Log } from '../../core/log/log.ts';
import type { Reply } from '../../http/inbound/reply.ts';
import { type ReadContext, writeHead } from '../../http/inbound/request-context.ts';
import type { LogView } from '../ports.ts';
import { createListFormat, LIST_END, LIST_START, MatchEncoder } from './encoders.ts';
import { READ_CHUNK_BYTES, SEARCH_ATTEMPTS_MAX } from './limits.ts';
import { addLine } from './lines.ts';
import {
  buildReadHeaders,
  checkPageConditions,
  JSON_LIST,
  prepareRange,
  type ReadRequest,
  resolveRange,
} from './page.ts';
import { yieldToOthers } from './read-queue.ts';
import { ResponseWriter } from './response-writer.ts';
import { DISCARD, findLastMatchesStart, Scan } from './scan.ts';
import { requireNotTrimmed } from './visibility.ts';

/** Responds with the visible entries that match a filter. `limit` and `last` count matches. */
export async function sendFilteredPage(
  view: LogView,
  context: ReadContext,
  request: ReadRequest,
  filter: TagFilter,
): Promise<void> {
  for (let attempt = 0; attempt < SEARCH_ATTEMPTS_MAX && !context.res.destroyed; attempt += 1) {
    if (await trySendPage(view, context, request, filter)) return;
  }
  const detail =
    'retention keeps removing messages before this search reaches them; use a later `from`';
  throw new HttpProblem('overloaded', detail, { limit: SEARCH_ATTEMPTS_MAX });
}

/**
 * Returns false if the search was interrupted before the response began. An interruption after that
 * aborts the response.
 */
async function trySendPage(
  view: LogView,
  context: ReadContext,
  request: ReadRequest,
  filter: TagFilter,
): Promise<boolean> {
  const { req, res, mediaType } = context;
  const { log } = view;
  const { lastN, limit } = request;
  await prepareRange(view, res, request);
  const { first, end } = resolveRange(view, request);
  // Clients use these as the condition of an append, so they must cover no entry that arrives during the search.
  const logEnd = { length: view.length, logEpoch: view.logEpoch, committed: view.committed };
  const from = lastN === null ? first : await findLastMatchesStart(res, log, filter, end, lastN);
  if (from === null || log.start > logEnd.length + 1) return false;
  requireNotTrimmed(view, from);
  const readHeaders = buildReadHeaders(logEnd, context, request.applied);

  const isList = mediaType === JSON_LIST;
  const addMatch = isList ? createListFormat() : addLine;
  const writer = new ResponseWriter(res, log);
  if (isList) writer.addText(LIST_START);
  const scan = new Scan(res, log, { from, to: end }, { filter, limit });
  await scan.fill(new MatchEncoder(writer, addMatch, res.bodyLimit?.bytesMax ?? READ_CHUNK_BYTES));
  const hasAllMatches = scan.isDone;
  // This interrupts the scan, whose further matches would be wasted.
  if (!hasAllMatches && !scan.isInterrupted) res.bodyLimit?.decline(writer.countBytes());
  const next = scan.scannedTo + 1;
  const mayReachLimit = scan.remaining <= end - scan.scannedTo;
  if (mayReachLimit) await scan.fill(DISCARD);
  scan.release();
  const lastSeq = isList ? null : await findLastSeq(res, log, filter, scan, end);
  if (scan.isInterrupted) {
    writer.clear();
    return false;
  }
  const to = scan.remaining === 0 ? scan.lastYielded : end;

  const headers = checkPageConditions(
    view,
    context,
    { from, to },
    request,
    '.matches',
    readHeaders,
  );
  if (headers === null) return true;
  if (lastSeq !== null) headers.push('Log-Last-Seq', String(lastSeq));
  const closing = isList ? LIST_END : '';
  if (hasAllMatches) {
    writer.addText(closing);
    headers.push('Content-Length', String(writer.countBytes()));
  }
  writeHead(res, 200, headers);
  if (hasAllMatches || req.method === 'HEAD') {
    await writer.end();
    return true;
  }
  const rest = new Scan(res, log, { from: next, to: lastSeq ?? to }, { filter, limit });
  await writer.flush();
  await yieldToOthers();
  await rest.write(new MatchEncoder(writer, addMatch));
  if (rest.isInterrupted) res.destroy();
  else res.end(closing);
  return true;
}

/**
 * The last match that a forward scan has yielded or would yield up to `end`; 0 if there is none. The
 * result is invalid if that scan has been interrupted meanwhile.
 */
async function findLastSeq(
  res: Reply,
  log: Log,
  filter: TagFilter,
  forward: Scan,
  end: number,
): Promise<number> {
  if (forward.isDone) return forward.lastYielded;
  const rest = { from: forward.scannedTo + 1, to: end };
  const backward = new Scan(res, log, rest, { filter, limit: 1, isBackward: true });
  await backward.fill(DISCARD);
  return backward.lastYielded || forward.lastYielded;
}
