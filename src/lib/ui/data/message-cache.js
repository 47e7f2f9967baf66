/** Loads and caches the messages in view, and searches the log. */

/** @import { JsonToken } from './json-tokens.js' */
import { callApi, isAuthorized, ResponseError, readLines } from './api.js';
import { health, isConnected, logStart } from './cluster.js';
import { isJsonContainer, jsonTokens, sliceTokens } from './json-tokens.js';

/** The number of characters cached per message. The full text is fetched on demand. */
const EXCERPT_LENGTH = 400;
const CACHE_SIZE_MAX = 5000;
/** The timeout for loading the messages in view, in ms. */
const LOAD_TIMEOUT_MS = 10_000;
/** A read is sent at most this many times if its response is interrupted. */
const READ_ATTEMPTS_MAX = 3;
/** The number of messages that a search reads per request. */
const SEARCH_STEP = 5000;
/** How often a search reports its progress within one request, in ms. */
const SEARCH_PROGRESS_MS = 200;
/** A search stops after this many matches. */
export const MATCHES_MAX = 1000;

/**
 * The text of a message or a part of it, and its full length. `tokens` are those of `text`, and are
 * present if the whole message is JSON.
 * @typedef {{text: string, length: number, tokens?: JsonToken[]}} Excerpt
 */
/**
 * A loaded message with its tags, its writer, its append time, and the `cacheVersion` at which it was read.
 * @typedef
 *   {Excerpt & {seq: number, tags: string[], by?: string, at: Date | null, version: string, epoch: EpochInfo | null}}
 *   CachedMessage
 */
/**
 * The epoch in which a message was written, and the first seq of that epoch.
 * @typedef {{epoch: number, firstSeq: number}} EpochInfo
 */

/**
 * An SSE event id contains the epoch of its entry and the first seq of that epoch
 * (`wire/event-id.ts`).
 */
const EVENT_ID = /^id: \d+-[\w-]{8}\.(\d+)\.[^.]*\.(\d+)\./;

/** @type {Map<number, CachedMessage>} */
export const messageCache = new Map();
/** Called with the text of each message that is cached. @type {((text: string) => void)[]} */
export const loadListeners = [];
/**
 * Changes whenever cached messages may have been truncated. Messages of an older version are loaded
 * again.
 */
export let cacheVersion = '';

/** Updates the cache version. A node that has restarted without its data has no log id, and no messages. */
export function invalidateCache() {
  if (health === null || !isConnected) return;
  const { logId, epoch, discarded, role } = health;
  cacheVersion = JSON.stringify([logId, epoch, discarded, role]);
  if (logId === null) messageCache.clear();
}

/** Why the log cannot be read now; empty if it can. */
export function readObstacle() {
  if (!isAuthorized()) return 'Enter the token to see the messages.';
  if (health === null) return 'Connecting to the node…';
  if (!isConnected) return 'No contact with the cluster.';
  return health.logId === null ? 'The log is not available yet.' : '';
}

/** Whether the endpoint reports that it cannot read this message. @param {number} seq */
export function isDamaged(seq) {
  return health?.damaged?.some(({ from, to }) => from <= seq && seq <= to) ?? false;
}

/**
 * Loads the uncached messages from `from` to `to`, up to the first damaged range among them, because
 * the node rejects a read that overlaps damage. Returns false if there was nothing to load.
 * @param {number} from @param {number} to
 */
export async function loadMessages(from, to) {
  const isCached = (/** @type {number} */ seq) => messageCache.get(seq)?.version === cacheVersion;
  let first = from;
  while (first <= to && (isCached(first) || isDamaged(first))) first += 1;
  if (first > to) return false;
  let last = first;
  while (last < to && !isDamaged(last + 1)) last += 1;
  while (isCached(last)) last -= 1;
  // Without a timeout, the stream would wait forever for messages that were truncated meanwhile.
  const options = { accept: 'text/event-stream', signal: AbortSignal.timeout(LOAD_TIMEOUT_MS) };
  const keep = (/** @type {CachedMessage} */ message) => {
    messageCache.set(message.seq, cutExcerpt(message, 0));
    if (message.version !== cacheVersion) return;
    for (const listener of loadListeners) listener(message.text);
  };
  await eachMessage(`limit=${last - first + 1}`, keep, { ...options, from: first });
  if (messageCache.size > CACHE_SIZE_MAX) {
    for (const seq of messageCache.keys()) if (seq < from || seq > to) messageCache.delete(seq);
  }
  return true;
}

/**
 * The part of a message that is cached.
 * @template {Excerpt} Message @param {Message} message @param {number} first its offset
 * @returns {Message}
 */
export function cutExcerpt(message, first) {
  const end = first + EXCERPT_LENGTH;
  const text = (first > 0 ? '…' : '') + message.text.slice(first, end);
  if (!isJsonContainer(message.text)) return { ...message, text };
  const tokens = sliceTokens(jsonTokens(message.text), first, end);
  if (first > 0) tokens.unshift({ kind: 'punctuation', text: '…' });
  return { ...message, text, tokens };
}

/** @typedef {{from?: number, accept?: string, signal?: AbortSignal}} ReadOptions */

/**
 * Requests the retained messages from a seq on. Retention can pass that seq at any time, so no
 * reported start of the log is safe to send. A read without `from` begins at the current start.
 * @param {string} query without `from` @param {ReadOptions} options
 */
export async function requestRetained(query, { from = 0, ...options }) {
  try {
    if (from > logStart()) return await callApi(`/messages?from=${from}&${query}`, options);
  } catch (error) {
    if (!(error instanceof ResponseError && error.problem === 'trimmed')) throw error;
  }
  return callApi(`/messages?${query}`, options);
}

/** Removes the trimmed messages from a list in log order, and returns it. @param {CachedMessage[]} messages */
export function dropTrimmed(messages) {
  const firstRetained = messages.findIndex(({ seq }) => seq >= logStart());
  messages.splice(0, firstRetained < 0 ? messages.length : firstRetained);
  return messages;
}

/**
 * Streams retained messages, each once and in log order. Returns the response headers. A node aborts
 * a response that retention overtakes, so an interrupted read is retried.
 * @param {string} query without `from` @param {(message: CachedMessage) => void} onMessage
 * @param {ReadOptions} [options]
 */
export async function eachMessage(query, onMessage, options = {}) {
  const version = cacheVersion;
  let nextSeq = options.from ?? 0;
  for (let attempt = 1; ; attempt += 1) {
    try {
      const response = await requestRetained(query, { accept: 'application/x-ndjson', ...options });
      await parseMessages(response, version, (message) => {
        if (message.seq < nextSeq) return;
        nextSeq = message.seq + 1;
        onMessage(message);
      });
      return response.headers;
    } catch (error) {
      const isInterrupted = !(error instanceof ResponseError || options.signal?.aborted);
      if (!isInterrupted || attempt === READ_ATTEMPTS_MAX) throw error;
    }
  }
}

/**
 * Parses line by line, so that only one long message is in memory at a time. Epochs are available
 * only with `text/event-stream`. Rejects if NDJSON is incomplete.
 * @param {Response} response @param {string} version the `cacheVersion` before the request
 * @param {(message: CachedMessage) => void} onMessage
 */
async function parseMessages(response, version, onMessage) {
  /** @type {EpochInfo | null} */
  let last = null;
  let lastSeq = 0;
  for await (const lines of readLines(response)) {
    for (const line of lines) {
      const [, epoch, firstSeq] = EVENT_ID.exec(line) ?? [];
      if (epoch !== undefined) last = { epoch: Number(epoch), firstSeq: Number(firstSeq) };
      const json = /^(data: )?\{/.test(line) ? line.replace(/^data: /, '') : '{}';
      const { seq, message: text, time, tags = [], by } = JSON.parse(json);
      const at = time === undefined ? null : new Date(time);
      if (text === undefined) continue;
      lastSeq = seq;
      onMessage({ seq, text, length: text.length, tags, by, at, version, epoch: last });
    }
  }
  if (lastSeq < Number(response.headers.get('log-last-seq')))
    throw new Error('the response was interrupted');
}

/**
 * Matches a search term literally, ignoring case. Offsets in a lower-case copy could differ from
 * those in the text.
 * @param {string} term
 */
export function termPattern(term) {
  return new RegExp(term.replace(/[$()*+.?[\\\]^{|}]/g, '\\$&'), 'iu');
}

/**
 * Searches the whole log backwards, ignoring case. It reports the fraction of the log searched (0 to
 * 1), and after each range also the matches in that range.
 * @param {string} term @param {AbortSignal} signal
 * @param {(found: CachedMessage[], share: number) => void} onProgress
 */
export async function searchLog(term, signal, onProgress) {
  const pattern = termPattern(term);
  const end = health?.length ?? 0;
  const total = end - logStart() + 1;
  let count = 0;
  // Retention may move the start of the log during the search.
  for (let to = end; to >= logStart() && count < MATCHES_MAX; to -= SEARCH_STEP) {
    const from = Math.max(logStart(), to - SEARCH_STEP + 1);
    /** @type {CachedMessage[]} */
    const found = [];
    let reportedAt = performance.now();
    const collectMatch = (/** @type {CachedMessage} */ message) => {
      const at = message.text.search(pattern);
      // Keep as much text before the match as fits in a row.
      const first = at + term.length > EXCERPT_LENGTH / 4 ? Math.max(0, at - 20) : 0;
      if (at >= 0) found.push(cutExcerpt(message, first));
      // A range of large messages takes a long time.
      if (performance.now() - reportedAt < SEARCH_PROGRESS_MS) return;
      reportedAt = performance.now();
      onProgress([], (end - to + message.seq - from) / total);
    };
    await eachMessage(`before=${to + 1}`, collectMatch, { from, signal });
    const newest = found.slice(count - MATCHES_MAX);
    count += newest.length;
    onProgress(newest, (end - from + 1) / total);
  }
}

/**
 * The seq of the first retained message at or after a time, or null, and whether no retained message
 * is older, although some are trimmed.
 * @param {string} time in a format that `since` accepts
 * @returns {Promise<{seq: number | null, isAfterTrim: boolean}>}
 */
export async function seqSince(time) {
  /** @type {number | null} */
  let found = null;
  const headers = await eachMessage(`since=${encodeURIComponent(time)}&limit=1`, ({ seq }) => {
    found = seq;
  });
  const start = Number(headers.get('log-start'));
  const position = found ?? Number(headers.get('log-length')) + 1;
  return { seq: found, isAfterTrim: start > 1 && position <= start };
}
