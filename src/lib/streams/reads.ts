/** `GET` and `HEAD` of a stream: catch-up reads, long polls and server-sent events. */
import { matchesEtag } from '../http/headers.ts';
import { type RequestContext, readyForMore, send } from '../http/request-context.ts';
import type { LogConsumer } from './log-consumer.ts';
import { badRequest, rejectionError } from './outcome.ts';
import { endHeaders, offsetText, parseOffset } from './requests.ts';
import { isExpired, isJson, mediaTypeOf, needsRenewal, type Stream } from './stream.ts';

/** The maximum size of a response or event. A larger append is still sent whole. */
const READ_BYTES = 1024 * 1024;
/**
 * How long an SSE response lasts (the reconnect renews the stream), and its keep-alive interval.
 */
const [SSE_DURATION_MS, KEEP_ALIVE_MS] = [60_000, 15_000];
/**
 * All readers get the same cursor during this interval, so that a cache can collapse their long
 * polls into one request.
 */
const CURSOR_MS = 20_000;

/**
 * Sent with every response. Streams contain client data, which must not run as a page of this
 * origin.
 */
export const SAFE_HEADERS = [
  ...['X-Content-Type-Options', 'nosniff', 'Content-Security-Policy', 'sandbox'],
  ...['Cross-Origin-Resource-Policy', 'same-origin'],
];

export class Reads {
  /** True while the gateway is shutting down; reads then no longer wait. */
  isStopping = false;
  readonly #consumer: LogConsumer;
  readonly #longPollMs: number;
  readonly #cache: string;

  /** @param isPrivate whether shared caches must not store responses */
  constructor(consumer: LogConsumer, longPollMs: number, isPrivate: boolean) {
    this.#consumer = consumer;
    this.#longPollMs = longPollMs;
    this.#cache = isPrivate ? 'private' : 'public';
  }

  async head({ path, res }: RequestContext): Promise<void> {
    const stream = await this.#open(path, 'look');
    const { type, ttl, expiresAt, content } = stream;
    const headers = [...SAFE_HEADERS, 'Content-Type', type, 'Cache-Control', 'no-store'];
    if (ttl !== null) headers.push('Stream-TTL', String(ttl));
    if (expiresAt !== null) headers.push('Stream-Expires-At', new Date(expiresAt).toISOString());
    res.writeHead(200, [...headers, ...endHeaders({ ...stream, length: content.length })]).end();
  }

  async get(context: RequestContext): Promise<void> {
    const query = new URLSearchParams(context.query);
    const [live, [given, other]] = [query.get('live'), query.getAll('offset')];
    if (other !== undefined) throw badRequest("'offset' must be given only once");
    if (live !== null && live !== 'sse' && live !== 'long-poll')
      throw badRequest("'live' must be long-poll or sse");
    if (live !== null && given === undefined)
      throw badRequest("'live' requires an 'offset'; use -1 for the start of the stream");
    const offset = given === 'now' ? null : parseOffset(given ?? '-1');
    let stream = await this.#open(context.path, 'use');
    const [origin, from] = offset ?? [stream.origin, stream.content.length];
    if (origin < stream.origin && origin + from > 0) throw rejectionError('old-offset');
    if (origin > stream.origin || !stream.content.isBoundary(from))
      throw rejectionError('bad-offset');
    const cursor = cursorAfter(query.get('cursor'));
    if (live === 'sse') return this.#sendEvents(context, stream, from, cursor);
    if (live !== null && from === stream.content.length && stream.state === 'open') {
      const isChanged = await this.#waitForChange(context, this.#longPollMs);
      if (context.res.destroyed) return;
      const { id } = stream;
      // An empty result is valid only if this gateway can still reach the cluster.
      if (!isChanged || (stream as Stream).state === 'gone')
        stream = await this.#open(context.path, 'look');
      if (stream.id !== id) throw rejectionError('old-offset');
    }
    const kind = offset === null ? 'now' : live !== null && from > 0 ? 'next' : 'all';
    this.#respond(context, stream, from, live === null ? null : cursor, kind);
  }

  /**
   * Returns the stream's current state. Expiry is decided by a command in the log, so that all
   * gateways agree.
   */
  async #open(path: string, op: 'use' | 'look'): Promise<Stream> {
    const { streams } = await this.#consumer.current();
    const [seen, now] = [streams.get(path), Date.now()];
    const isDue = seen && (isExpired(seen, now) || (op === 'use' && needsRenewal(seen, now)));
    if (isDue && seen.state !== 'gone') await this.#consumer.write({ op, path });
    const stream = streams.get(path);
    if (stream === undefined || stream.state === 'gone')
      throw rejectionError(stream ? 'gone' : 'no-stream');
    return stream;
  }

  /**
   * Resolves with true when the stream changes; with false after `ms`, on disconnect, or on
   * shutdown.
   */
  #waitForChange({ path, res }: RequestContext, ms: number): Promise<boolean> {
    return new Promise((resolve) => {
      const end = (isChanged = false) => {
        clearTimeout(timer);
        cancel();
        res.off('close', end);
        resolve(isChanged);
      };
      const timer = setTimeout(end, this.isStopping ? 0 : ms);
      const cancel = this.#consumer.watch(path, end);
      res.on('close', end);
    });
  }

  /**
   * @param kind what was requested: the current end, the next data of a long poll, or everything
   *   from an offset
   */
  #respond(
    { req, res }: RequestContext,
    stream: Stream,
    from: number,
    cursor: string | null,
    kind: 'now' | 'next' | 'all',
  ): void {
    const { id, origin, type, content } = stream;
    const to = content.endFrom(from, READ_BYTES);
    const reachesEnd = to === content.length;
    const state = reachesEnd ? stream.state : 'open';
    const headers = [...SAFE_HEADERS, ...endHeaders({ origin, type, state, length: to })];
    if (reachesEnd) headers.push('Stream-Up-To-Date', 'true');
    if (cursor !== null && state === 'open') headers.push('Stream-Cursor', cursor);
    if (cursor !== null && from === to) {
      res.writeHead(204, [...headers, 'Cache-Control', 'no-store']).end();
      return;
    }
    // The stream can still grow, so a cache must revalidate a response that reaches its end.
    const age = reachesEnd && kind === 'all' ? 'no-cache' : 'max-age=60';
    headers.push('Cache-Control', kind === 'now' ? 'no-store' : `${this.#cache}, ${age}`);
    const etag = `"${origin}.${id}:${from}:${to}${reachesEnd ? `:${state}` : ''}"`;
    if (kind !== 'now') headers.push('ETag', etag);
    if (kind !== 'now' && matchesEtag(req.headers['if-none-match'], etag))
      res.writeHead(304, headers).end();
    else send(res, 200, piecesOf(stream, from, to), [...headers, 'Content-Type', type]);
  }

  async #sendEvents(context: RequestContext, stream: Stream, start: number, cursor: string) {
    const { res } = context;
    const isText = isJson(stream.type) || mediaTypeOf(stream.type).startsWith('text/');
    const headers = ['Content-Type', 'text/event-stream', 'X-Accel-Buffering', 'no'];
    if (!isText) headers.push('Stream-SSE-Data-Encoding', 'base64');
    res.writeHead(200, [...SAFE_HEADERS, ...headers, 'Cache-Control', 'no-cache, no-transform']);
    const until = performance.now() + SSE_DURATION_MS;
    const shouldContinue = () => !res.destroyed && !this.isStopping && !this.#consumer.isClosed;
    for (let from = start, isFirst = true; stream.state !== 'gone'; ) {
      const { origin, content } = stream;
      const to = content.endFrom(from, READ_BYTES);
      const upToDate = to === content.length || undefined;
      const streamClosed = (upToDate && stream.state === 'closed') || undefined;
      const end = streamClosed ? { streamClosed } : { streamCursor: cursor };
      const control = { streamNextOffset: offsetText(origin, to), ...end, upToDate };
      const data = Buffer.concat(piecesOf(stream, from, to)).toString(isText ? 'utf8' : 'base64');
      const events =
        (to > from ? eventOf('data', data) : '') + eventOf('control', JSON.stringify(control));
      res.write(isFirst || to > from || streamClosed ? events : ':\n\n');
      [from, isFirst] = [to, false];
      await readyForMore(res);
      if (streamClosed || !shouldContinue() || performance.now() > until) break;
      if (from === content.length && stream.state === 'open')
        await this.#waitForChange(context, KEEP_ALIVE_MS);
      if (!shouldContinue()) break;
    }
    res.end();
  }
}

const [OPEN_LIST, CLOSE_LIST] = [Buffer.from('['), Buffer.from(']')];

function piecesOf({ type, content }: Stream, from: number, to: number): Buffer[] {
  if (!isJson(type)) return [content.view(from, to)];
  return [OPEN_LIST, content.view(from, Math.max(from, to - 1)), CLOSE_LIST];
}

/**
 * Formats an SSE event. Each line gets its own `data:` field, so that content cannot inject an
 * event. A leading space is doubled, because clients strip one.
 */
function eventOf(name: string, data: string): string {
  const lines = data
    .split(/\r\n|\r|\n/)
    .map((line) => `data:${line[0] === ' ' ? ' ' : ''}${line}\n`);
  return `event: ${name}\n${lines.join('')}\n`;
}

/**
 * Returns a cursor greater than the reader's last one; otherwise a cache would keep serving it the
 * same response.
 */
function cursorAfter(last: string | null): string {
  const now = Math.floor(Date.now() / CURSOR_MS);
  return String(/^\d{1,15}$/.test(last ?? '') ? Math.max(now, Number(last) + 1) : now);
}
