/** Loads and caches the messages in view, and searches the log. */

import { callApi, linesOf } from './api.js';
import { health, isConnected, logStart } from './cluster.js';

/** The number of characters cached per message. The full text is fetched on demand. */
const EXCERPT_LENGTH = 1000;
const CACHE_SIZE_MAX = 5000;
/** The timeout for loading the messages in view, in ms. */
const LOAD_TIMEOUT_MS = 10_000;
/** The number of messages that a search reads per request. */
const SEARCH_STEP = 5000;
/** A search stops after this many matches. */
export const MATCHES_MAX = 1000;

/**
 * A loaded message: its text or an excerpt, its full length, its tags, its append time, and the
 * `cacheVersion` at which it was read.
 * @typedef
 *   {{seq: number, text: string, length: number, tags: string[], at: Date | null, version: string, epoch: EpochInfo | null}}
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
let cachedLogId = '';
/**
 * Changes whenever cached messages may have been truncated. Messages of an older version are loaded
 * again.
 */
export let cacheVersion = '';

/** Updates the cache version, and clears the cache if the log id has changed. */
export function invalidateCache() {
  if (health === null || !isConnected) return;
  const { logId, epoch, discarded, role } = health;
  cacheVersion = JSON.stringify([logId, epoch, discarded, role]);
  if (cachedLogId !== String(logId)) messageCache.clear();
  cachedLogId = String(logId);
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
    messageCache.set(message.seq, excerptOf(message, 0));
    if (message.version !== cacheVersion) return;
    for (const listener of loadListeners) listener(message.text);
  };
  await eachMessage(`from=${first}&limit=${last - first + 1}`, keep, options);
  if (messageCache.size > CACHE_SIZE_MAX) {
    for (const seq of messageCache.keys()) if (seq < from || seq > to) messageCache.delete(seq);
  }
  return true;
}

/**
 * The part of a message that is cached. @param {CachedMessage} message @param {number} first its offset
 */
export function excerptOf(message, first) {
  return {
    ...message,
    text: (first > 0 ? '…' : '') + message.text.slice(first, first + EXCERPT_LENGTH),
  };
}

/**
 * Streams messages line by line, so that only one long message is in memory at a time. Epochs are
 * available only with `text/event-stream`. Returns the response headers.
 * @param {string} query @param {(message: CachedMessage) => void} onMessage
 * @param {{accept?: string, signal?: AbortSignal}} [options]
 */
export async function eachMessage(query, onMessage, options = {}) {
  const version = cacheVersion;
  const response = await callApi(`/messages?${query}`, {
    accept: 'application/x-ndjson',
    ...options,
  });
  /** @type {EpochInfo | null} */
  let last = null;
  for await (const lines of linesOf(response)) {
    for (const line of lines) {
      const [, epoch, firstSeq] = EVENT_ID.exec(line) ?? [];
      if (epoch !== undefined) last = { epoch: Number(epoch), firstSeq: Number(firstSeq) };
      const json = /^(data: )?\{/.test(line) ? line.replace(/^data: /, '') : '{}';
      const { seq, message: text, time, tags = [] } = JSON.parse(json);
      const at = time === undefined ? null : new Date(time);
      if (text !== undefined)
        onMessage({ seq, text, length: text.length, tags, at, version, epoch: last });
    }
  }
  return response.headers;
}

/**
 * Searches the whole log backwards, ignoring case. After each range it reports the matches in that
 * range and the fraction of the log searched (0 to 1).
 * @param {string} term @param {AbortSignal} signal
 * @param {(found: CachedMessage[], share: number) => void} onProgress
 */
export async function searchLog(term, signal, onProgress) {
  const lowerTerm = term.toLowerCase();
  const [start, end] = [logStart(), health?.length ?? 0];
  let count = 0;
  for (let to = end; to >= start && count < MATCHES_MAX; to -= SEARCH_STEP) {
    const from = Math.max(start, to - SEARCH_STEP + 1);
    /** @type {CachedMessage[]} */
    const found = [];
    const collectMatch = (/** @type {CachedMessage} */ message) => {
      const at = message.text.toLowerCase().indexOf(lowerTerm);
      // Keep as much text before the match as fits in a row.
      if (at >= 0)
        found.push(excerptOf(message, at + term.length > EXCERPT_LENGTH / 10 ? at - 20 : 0));
    };
    await eachMessage(`from=${from}&limit=${to - from + 1}`, collectMatch, { signal });
    count += found.length;
    onProgress(found, (end - from + 1) / (end - start + 1));
  }
}

/**
 * The seq of the first message at or after a time; null if there is none.
 * @param {string} time in a format that `since` accepts @returns {Promise<number | null>}
 */
export async function seqSince(time) {
  /** @type {number | null} */
  let found = null;
  await eachMessage(`since=${encodeURIComponent(time)}&limit=1`, ({ seq }) => {
    found = seq;
  });
  return found;
}
