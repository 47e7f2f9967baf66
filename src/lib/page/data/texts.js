/** Loads and caches the messages in view, and searches the log. */

import { call, linesOf } from './api.js';
import { hasContact, health, logStart } from './cluster.js';

/** The number of characters cached per message. The full text is fetched on demand. */
const KEPT_LENGTH = 1000;
const KEPT_MAX = 5000;
/** The timeout for loading the messages in view, in ms. */
const EVENTS_MS = 10_000;
/** The number of messages that a search reads per request. */
const SEARCH_STEP = 5000;
/** A search stops after this many matches. */
export const MATCHES_MAX = 1000;

/**
 * A loaded message: its text or an excerpt, its full length, its append time, and the
 * `cacheVersion` at which it was read.
 * @typedef
 *   {{seq: number, text: string, length: number, at: Date | null, of: string, epoch: EpochOf | null}}
 *   LoadedText
 */
/**
 * The epoch in which a message was written, and the first seq of that epoch.
 * @typedef {{epoch: number, firstSeq: number}} EpochOf
 */

/**
 * An SSE event id contains the epoch of its entry and the first seq of that epoch
 * (`wire/event-id.ts`).
 */
const EVENT_ID = /^id: \d+-[\w-]{8}\.(\d+)\.[^.]*\.(\d+)\./;

/** @type {Map<number, LoadedText>} */
export const texts = new Map();
let logOfTexts = '';
/**
 * Changes whenever cached messages may have been truncated. Messages of an older version are loaded
 * again.
 */
let textsOf = '';

/** Updates the cache version, and clears the cache if the log id has changed. */
export function forgetOtherLog() {
  if (health === null || !hasContact) return;
  const { logId, epoch, discarded, role } = health;
  textsOf = JSON.stringify([logId, epoch, discarded, role]);
  if (logOfTexts !== String(logId)) texts.clear();
  logOfTexts = String(logId);
}

/**
 * Loads the uncached messages from `from` to `to`. Returns false if all were cached.
 * @param {number} from @param {number} to
 */
export async function readTexts(from, to) {
  const isRead = (/** @type {number} */ seq) => texts.get(seq)?.of === textsOf;
  let [first, last] = [from, to];
  while (first <= last && isRead(first)) first += 1;
  while (last >= first && isRead(last)) last -= 1;
  if (first > last) return false;
  // Without a timeout, the stream would wait forever for messages that were truncated meanwhile.
  const options = { accept: 'text/event-stream', signal: AbortSignal.timeout(EVENTS_MS) };
  const keep = (/** @type {LoadedText} */ one) => texts.set(one.seq, partOf(one, 0));
  await eachMessage(`from=${first}&limit=${last - first + 1}`, keep, options);
  if (texts.size > KEPT_MAX) {
    for (const seq of texts.keys()) if (seq < from || seq > to) texts.delete(seq);
  }
  return true;
}

/**
 * The part of a message that is cached. @param {LoadedText} whole @param {number} first its offset
 */
function partOf(whole, first) {
  return { ...whole, text: (first > 0 ? '…' : '') + whole.text.slice(first, first + KEPT_LENGTH) };
}

/**
 * Streams messages line by line, so that only one long message is in memory at a time. Epochs are
 * available only with `text/event-stream`.
 * @param {string} which @param {(whole: LoadedText) => void} use
 * @param {{accept?: string, signal?: AbortSignal}} [options]
 */
async function eachMessage(which, use, options = {}) {
  const of = textsOf;
  const response = await call(`/messages?${which}`, { accept: 'application/x-ndjson', ...options });
  /** @type {EpochOf | null} */
  let last = null;
  for await (const lines of linesOf(response)) {
    for (const line of lines) {
      const [, epoch, firstSeq] = EVENT_ID.exec(line) ?? [];
      if (epoch !== undefined) last = { epoch: Number(epoch), firstSeq: Number(firstSeq) };
      const json = /^(data: )?\{/.test(line) ? line.replace(/^data: /, '') : '{}';
      const { seq, message: text, time } = JSON.parse(json);
      const at = time === undefined ? null : new Date(time);
      if (text !== undefined) use({ seq, text, length: text.length, at, of, epoch: last });
    }
  }
}

/**
 * Searches the whole log backwards, ignoring case. After each range it reports the matches in that
 * range and the fraction of the log searched (0 to 1).
 * @param {string} wanted @param {AbortSignal} signal
 * @param {(found: LoadedText[], share: number) => void} tell
 */
export async function searchLog(wanted, signal, tell) {
  const low = wanted.toLowerCase();
  const [start, end] = [logStart(), health?.length ?? 0];
  let count = 0;
  for (let to = end; to >= start && count < MATCHES_MAX; to -= SEARCH_STEP) {
    const from = Math.max(start, to - SEARCH_STEP + 1);
    /** @type {LoadedText[]} */
    const found = [];
    const look = (/** @type {LoadedText} */ one) => {
      const at = one.text.toLowerCase().indexOf(low);
      // Keep as much text before the match as fits in a row.
      if (at >= 0) found.push(partOf(one, at + wanted.length > KEPT_LENGTH / 10 ? at - 20 : 0));
    };
    await eachMessage(`from=${from}&limit=${to - from + 1}`, look, { signal });
    count += found.length;
    tell(found, (end - from + 1) / (end - start + 1));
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
