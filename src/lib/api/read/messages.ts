/**
 * `GET /messages`, which is the same on every node, and the helpers that it shares with
 * `GET /messages/{seq}`. Also `DELETE /messages`, with which the master trims old messages on all
 * nodes.
 */

import { type ReadConcern, visibleLengthFor } from '../../core/concerns/read-concern.ts';
import { findEpochStart } from '../../core/log/epochs.ts';
import type { TagFilter } from '../../core/tags/tags.ts';
import { matchesEtag, requireConditions } from '../../http/headers.ts';
import { HttpProblem, toHttpProblem } from '../../http/problems.ts';
import {
  countParameter,
  parsePosition,
  parseQuery,
  positiveParameter,
  timeParameter,
} from '../../http/server/query.ts';
import {
  type HeaderList,
  type RequestContext,
  sendJson,
} from '../../http/server/request-context.ts';
import { JSON_ONLY, type Route, route } from '../../http/server/server.ts';
import { originFields } from '../../http/trace.ts';
import { formatPosition } from '../../wire/event-id.ts';
import { parseFilterQuery } from '../../wire/tags.ts';
import { type LogView, type NodePort, requireMaster } from '../ports.ts';
import { findPage } from './filtered-page.ts';
import { startOfLastMatches } from './filtered-read.ts';
import { awaitClusterEnd, findLastNStart } from './last-n.ts';
import { getReadIndex, type MasterLength, readWait } from './linearizable.ts';
import { listBytes, type Range, writeEntries, writeList } from './serializers.ts';
import { awaitVisible, resumeAfter, tail } from './sse-tail.ts';

const [JSON_LIST, NDJSON, EVENTS] = [
  'application/json',
  'application/x-ndjson',
  'text/event-stream',
] as const;

/**
 * `GET /messages`: streams the visible log or a page of it. An event stream continues with new
 * entries.
 */
export function listRoute(port: NodePort, masterLength: MasterLength | null = null): Route {
  const types = [JSON_LIST, NDJSON, EVENTS];
  const listing = route('GET', '/messages', 'client', types, (context) => {
    context.log = port.core;
    return list(port, masterLength, context);
  });
  return { ...listing, isConditional: true };
}

async function list(
  port: NodePort,
  masterLength: MasterLength | null,
  context: RequestContext,
): Promise<void> {
  const { req, res, mediaType } = context;
  const known = [
    'from',
    'last',
    'since',
    'until',
    'limit',
    'minSeq',
    'readConcern',
    'lastEventId',
    'tags',
  ];
  const parameters = parseQuery(context.query, known);
  const filter = parameters.has('tags') ? parseFilterQuery(context.query) : null;
  const requested = parseReadConcern(parameters);
  const resolved = await resolveReadConcern(port, masterLength, context, requested);
  const { concern } = resolved;
  const { core } = port;
  const from = positiveParameter(parameters, 'from', 0);
  const lastN = countParameter(parameters, 'last');
  const since = timeParameter(parameters, 'since');
  if ([from || null, lastN, since].filter((value) => value !== null).length > 1) {
    throw new HttpProblem('bad-range', "'from', 'last' and 'since' are mutually exclusive");
  }
  const until = timeParameter(parameters, 'until');
  if (until !== null && mediaType === EVENTS)
    throw new HttpProblem('bad-range', "'until' applies to lists and NDJSON, but not to a tail");
  const resumed = mediaType === EVENTS ? resumeAfter(req, parameters.get('lastEventId')) : null;
  const limit = positiveParameter(parameters, 'limit', Number.MAX_SAFE_INTEGER);
  const minSeq = positiveParameter(parameters, 'minSeq', 0);
  // A linearizable read has already waited for the newest entries.
  const needsClusterEnd = lastN !== null && lastN > 0 && requested !== 'linearizable';
  const isLastNPage = needsClusterEnd && mediaType !== EVENTS;
  const wait = minSeq > 0 || isLastNPage ? readWait(port, context) : null;
  if (wait !== null) {
    const { deadline } = wait;
    const seq = Math.max(
      minSeq,
      isLastNPage ? await requireClusterEnd(port, context, concern, deadline) : 0,
    );
    await requireVisible(port, context, { seq, concern, deadline }, () =>
      notCaughtUp(core, seq, concern),
    );
  }
  const isLastNTail =
    mediaType === EVENTS && lastN !== null && resumed === null && requested !== 'linearizable';
  if (mediaType === EVENTS) requireConditions(req, []);
  // A client may append as soon as it has the headers, so the position is taken first.
  // With a filter, a tail counts matches back from the end of the log.
  const lastEntries = filter === null || lastN === null ? lastN : 0;
  const tailStart = isLastNTail
    ? await findLastNStart(port, context, concern, lastEntries ?? 0)
    : null;
  if (res.destroyed) return;
  const { applied } = wait ?? resolved;
  const request = { from, lastN: lastEntries, since, until, limit, concern, applied };
  if (mediaType !== EVENTS) {
    if (filter === null) await sendPage(core, context, request);
    else await sendFilteredPage(core, context, { ...request, lastN }, filter);
    return;
  }
  const { first, end } = rangeNow(core, request);
  // A consumer that resumes already has a position.
  const isRelativeStart = resumed === null && (lastN !== null || since !== null);
  // Entries that are not visible yet may be truncated, and replaced by entries that match `since`.
  const begin = since === null ? first : Math.max(core.log.start, Math.min(first, end + 1));
  const startOptions = {
    start: resumed ?? tailStart ?? begin,
    since: resumed === null ? (since ?? 0) : 0,
    lastMatches: resumed === null && filter !== null ? (lastN ?? 0) : 0,
  };
  const headers = readHeaders(core, context, applied);
  await tail(port, context, { ...startOptions, limit, concern, filter, isRelativeStart }, headers);
}

/** The parameters of a read, once all waits are over. `from` is 0 if it is absent. */
interface PageRequest {
  readonly from: number;
  readonly lastN: number | null;
  readonly since: number | null;
  readonly until: number | null;
  readonly limit: number;
  readonly concern: ReadConcern;
  /** The preferences that were applied. */
  readonly applied: HeaderList;
}

/** The first seq of a read, and the last visible one before `until`. They hold for a response that begins now. */
function rangeNow(view: LogView, { from, lastN, since, until, concern }: PageRequest) {
  const { log } = view;
  const visible = visibleLengthFor(view, concern);
  const end = until === null ? visible : Math.min(visible, log.firstSince(until) - 1);
  if (lastN !== null) return { first: Math.max(log.start, end - lastN + 1), end };
  return { first: since === null ? from || log.start : log.firstSince(since), end };
}

function readHeaders(view: LogView, context: RequestContext, applied: HeaderList): HeaderList {
  const position = ['Log-Length', String(view.length), 'Log-Epoch', String(view.logEpoch)];
  return [...position, ...context.logHeaders(), ...applied];
}

/**
 * `DELETE /messages?before=N`. Responds with the new start of the log: N, or less if not all
 * earlier entries are committed. Responds 202 if an available secondary still needs some of the
 * messages when the wait ends; they are trimmed later.
 */
export function trimRoute(port: NodePort): Route {
  const trim = async (context: RequestContext) => {
    context.log = port.core;
    const before = positiveParameter(parseQuery(context.query, ['before']), 'before', 0);
    if (before === 0) {
      throw new HttpProblem(
        'bad-range',
        "'before' is missing: DELETE /messages?before=N trims the messages with a seq below N",
      );
    }
    const { deadline, applied } = readWait(port, context);
    if (port.core.activeMaster !== null) {
      requireLogId(context, port.core);
      requireConditions(context.req, logEtags(port.core));
    }
    const targetStart = await awaitTrim(port, context, before, deadline);
    const { start } = port.core.log;
    const headers = [...context.logHeaders(), ...applied];
    sendJson(context.res, start < targetStart ? 202 : 200, JSON.stringify({ start }), headers);
  };
  return { ...route('DELETE', '/messages', 'client', JSON_ONLY, trim), isConditional: true };
}

/** Throws a 412 if the `Log-Id` of the request names another log, in which its seqs mean other messages. */
function requireLogId({ req }: RequestContext, { logId }: LogView): void {
  const expected = req.headers['log-id'];
  if (expected === undefined || logId === null || expected === encodeURIComponent(logId)) return;
  const detail = "'Log-Id' is not met: the cluster now has a different log; nothing was changed";
  throw new HttpProblem('precondition-failed', detail);
}

/**
 * Resolves with the eventual start of the log, once the messages before `seq` are trimmed or at the
 * deadline.
 */
function awaitTrim(
  port: NodePort,
  context: RequestContext,
  seq: number,
  deadline: number,
): Promise<number> {
  return new Promise((resolve, reject) => {
    const outcome = requireMaster(port).requestTrim(seq, deadline, port.now(), () =>
      resolve(outcome as number),
    );
    if (typeof outcome !== 'number') reject(toHttpProblem(outcome));
    else if (outcome > port.core.log.start) {
      const client = context.req.socket.remoteAddress;
      const fields = {
        from: port.core.log.start,
        before: outcome,
        client,
        ...originFields(context),
      };
      port.logEvent({ level: 'info', event: 'trim-requested', fields });
    }
    port.tick();
  });
}

/** Parses `readConcern`, ignoring case. Throws 400 `bad-request` for an unknown value. */
export function parseReadConcern(
  parameters: ReadonlyMap<string, string>,
): ReadConcern | 'linearizable' {
  const value = (parameters.get('readConcern') ?? 'local').toLowerCase();
  if (value === 'local' || value === 'majority' || value === 'linearizable') return value;
  throw new HttpProblem('bad-request', "'readConcern' must be local, majority or linearizable");
}

/**
 * Returns the read concern that decides which entries are visible. A linearizable read becomes a
 * `majority` read, after waiting until everything that was acknowledged before the request is
 * committed here.
 */
export async function resolveReadConcern(
  port: NodePort,
  masterLength: MasterLength | null,
  context: RequestContext,
  concern: ReadConcern | 'linearizable',
): Promise<{ readonly concern: ReadConcern; readonly applied: HeaderList }> {
  if (concern !== 'linearizable') return { concern, applied: [] };
  const { length, deadline, applied } = await getReadIndex(port, masterLength, context);
  await requireVisible(port, context, { seq: length, concern: 'majority', deadline }, () => {
    const detail = `this node's commit index is ${port.core.committed}, and has not reached the read index ${length} yet`;
    return new HttpProblem('not-linearizable', detail);
  });
  return { concern: 'majority', applied };
}

/** How often a filtered page is searched again because the log was truncated or trimmed meanwhile. */
const SEARCH_ATTEMPTS_MAX = 5;

/** Responds with a page of the visible entries that match a filter. `limit` and `last` count matches. */
async function sendFilteredPage(
  view: LogView,
  context: RequestContext,
  request: PageRequest,
  filter: TagFilter,
): Promise<void> {
  const { res, mediaType } = context;
  const { lastN, limit } = request;
  for (let attempt = 0; attempt < SEARCH_ATTEMPTS_MAX && !res.destroyed; attempt += 1) {
    const { first, end } = rangeNow(view, request);
    const from =
      lastN === null ? first : await startOfLastMatches(res, view.log, filter, end, lastN);
    if (from === null) continue;
    requireNotTrimmed(view, from);
    const page = await findPage(
      res,
      view.log,
      filter,
      { from, to: end },
      limit,
      mediaType === JSON_LIST,
    );
    if (page === null) continue;
    const headers = pageHeaders(view, context, page.range, request, '.matches');
    if (headers !== null) await page.send(headers);
    return;
  }
  const detail =
    'retention keeps removing messages before this search reaches them; use a later `from`';
  throw new HttpProblem('overloaded', detail, { limit: SEARCH_ATTEMPTS_MAX });
}

/** The headers of a page. Returns null if the client has it already, after responding with 304. */
function pageHeaders(
  view: LogView,
  context: RequestContext,
  range: Range,
  { concern, applied }: PageRequest,
  etagSuffix = '',
): HeaderList | null {
  const { req, res, mediaType } = context;
  const etag = buildEtag(view, range, etagVariant(mediaType === JSON_LIST, concern) + etagSuffix);
  const headers = readHeaders(view, context, applied);
  headers.push(
    'Log-Position',
    formatPosition(view, range.to),
    'ETag',
    etag,
    'Cache-Control',
    'no-cache',
  );
  requireConditions(req, [etag]);
  if (!matchesEtag(req.headers['if-none-match'], etag))
    return ['Content-Type', mediaType, ...headers];
  res.writeHead(304, headers).end();
  return null;
}

/** Responds with a page of the currently visible entries. */
async function sendPage(
  view: LogView,
  context: RequestContext,
  request: PageRequest,
): Promise<void> {
  const { req, res, mediaType } = context;
  const isList = mediaType === JSON_LIST;
  const { first, end } = rangeNow(view, request);
  requireNotTrimmed(view, first);
  const range = { from: first, to: Math.min(end, first + request.limit - 1) };
  const headers = pageHeaders(view, context, range, request);
  if (headers === null) return;
  view.log.requireReadable(range.from, range.to);
  // The length of NDJSON is not known in advance. Chunked encoding still lets the client detect an
  // incomplete response.
  const length = isList ? ['Content-Length', String(listBytes(view.log, range))] : [];
  res.writeHead(200, [...headers, ...length]);
  if (req.method === 'HEAD') res.end();
  else if (isList) await writeList(res, view.log, range);
  else {
    const last = await writeEntries(res, view.log, range);
    // Abort, so that the partial response does not look complete.
    if (last < range.to) res.destroy();
    else if (!res.destroyed) res.end();
  }
}

function etagVariant(isList: boolean, concern: ReadConcern): string {
  return `${isList ? '' : '.lines'}${concern === 'local' ? '' : `.${concern}`}`;
}

/** The entity tags of the whole log, one for each representation and read concern. */
export function logEtags(view: LogView): readonly string[] {
  const whole = { from: view.log.start, to: view.length };
  const forms = [true, false].flatMap((isList) => [
    etagVariant(isList, 'local'),
    etagVariant(isList, 'majority'),
  ]);
  return forms.map((form) => buildEtag(view, whole, form));
}

/**
 * The entity tag of a page: the log id, the epoch and writer of its last entry, and its first and
 * last seq. Two logs that agree on the last entry agree on all earlier entries, so a page with this
 * tag never changes. Names are percent-encoded, because a logId may be any string.
 */
function buildEtag({ log, logId }: LogView, { from, to }: Range, form: string): string {
  const name = encodeURIComponent(logId ?? 'empty');
  const start = findEpochStart(log.epochs, to);
  if (from > to || start === undefined) return `"${name}.empty${form}"`;
  const { epoch, writer } = start;
  const writerPart = writer && `.${encodeURIComponent(writer)}`;
  return `"${name}.${epoch}${writerPart}.${from}-${to}${form}"`;
}

/**
 * The last seq of the cluster's log. Throws 503 `not-caught-up` if this node cannot determine it in
 * time.
 */
async function requireClusterEnd(
  port: NodePort,
  context: RequestContext,
  concern: ReadConcern,
  deadline: number,
): Promise<number> {
  const seq = await awaitClusterEnd(port, context, concern, deadline);
  if (typeof seq === 'number') return seq;
  if (seq === 'gone') return 0;
  if (seq === 'stopping') throw new HttpProblem('shutting-down', 'this node is stopping');
  const { length } = port.core;
  const detail =
    'this node has not learned the end of the log from a master yet; retry, use another node, or read without `last`';
  throw new HttpProblem('not-caught-up', detail, { length, minSeq: length + 1 });
}

/**
 * The 503 for a read that timed out waiting for `minSeq`, which clients use for read-your-writes at
 * any node.
 */
function notCaughtUp(
  { length, committed }: LogView,
  minSeq: number,
  concern: ReadConcern,
): HttpProblem {
  const isLocal = concern === 'local';
  const progress = isLocal ? `has ${length}` : `has committed ${committed} of its ${length}`;
  const detail = `this node ${progress} messages, not yet seq ${minSeq}; try again, or another node`;
  return new HttpProblem('not-caught-up', detail, {
    length,
    minSeq,
    ...(isLocal ? {} : { committed }),
  });
}

/**
 * Resolves when `seq` is visible at this read concern, or when the client disconnects. Rejects with
 * `timeoutProblem()` at the deadline, and with 503 `shutting-down` if the node stops.
 */
async function requireVisible(
  port: NodePort,
  { res }: RequestContext,
  { seq, concern, deadline }: { seq: number; concern: ReadConcern; deadline: number },
  timeoutProblem: () => HttpProblem,
): Promise<void> {
  while (visibleLengthFor(port.core, concern) < seq && !res.destroyed) {
    if (port.now() >= deadline) throw timeoutProblem();
    const end = await awaitVisible(port, res, seq, deadline, concern);
    if (end === 'stopping') throw new HttpProblem('shutting-down', 'this node is stopping');
  }
}

/** Throws 410 `trimmed` if the log starts after `seq`. */
function requireNotTrimmed({ log: { start } }: LogView, seq: number): void {
  if (seq >= start) return;
  throw new HttpProblem('trimmed', `this log begins at seq ${start}; older messages are trimmed`, {
    start,
  });
}

/**
 * Parses the seq in a path. Throws a 404 if the entry is not visible at this read concern, and a
 * 410 if it is trimmed.
 */
export function requireSeq(view: LogView, text: string, concern: ReadConcern): number {
  const seq = parsePosition(text);
  if (seq !== null) requireNotTrimmed(view, seq);
  if (seq !== null && seq <= visibleLengthFor(view, concern)) return seq;
  const { length, committed } = view;
  const committedPart =
    concern === 'local' ? '' : `, of which ${committed} are known to be committed`;
  const detail = `no such message; the log's length is ${length}${committedPart}`;
  throw new HttpProblem('not-found', detail, { length });
}
