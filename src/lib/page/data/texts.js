/** The texts of messages, and when they were appended: those that were read to be shown, and those that a search has found. */

import { call, linesOf } from './api.js';
import { hasContact, health, logStart } from './cluster.js';

/** How much of each text is kept; the whole is read when somebody wants it. */
const KEPT_LENGTH = 1000;
const KEPT_MAX = 5000;
/** How long reading the messages in view may take, in ms. */
const EVENTS_MS = 10_000;
/** How many messages are read at once for a search. */
const SEARCH_STEP = 5000;
/** A search ends with so many matches. */
export const MATCHES_MAX = 1000;

/** @typedef {{seq: number, text: string, length: number, at: Date | null, of: string, epoch: EpochOf | null}} LoadedText a message: its text, or a part of it, the length of the whole, when it was appended, and in which state of the log it was read */
/** @typedef {{epoch: number, firstSeq: number}} EpochOf under which master a message was written, and where that epoch begins */

/** The id of an event names the epoch of its entry, and the first seq of that epoch (`wire/event-id.ts`). */
const EVENT_ID = /^id: \d+-[\w-]{8}\.(\d+)\.[^.]*\.(\d+)\./;

/** @type {Map<number, LoadedText>} */
export const texts = new Map();
let logOfTexts = '';
/** The log, and which masters may have written in it; when that changes, what was read may be cut off, and is read again. */
let textsOf = '';

/** Forgets the texts of another log. */
export function forgetOtherLog() {
  if (health === null || !hasContact) return;
  const { logId, epoch, discarded, role } = health;
  textsOf = JSON.stringify([logId, epoch, discarded, role]);
  if (logOfTexts !== String(logId)) texts.clear();
  logOfTexts = String(logId);
}

/** Reads the texts from `from` to `to` that are missing; false if none is. @param {number} from @param {number} to */
export async function readTexts(from, to) {
  const isRead = (/** @type {number} */ seq) => texts.get(seq)?.of === textsOf;
  let [first, last] = [from, to];
  while (first <= last && isRead(first)) first += 1;
  while (last >= first && isRead(last)) last -= 1;
  if (first > last) return false;
  // Messages that were cut off meanwhile never come.
  const options = { accept: 'text/event-stream', signal: AbortSignal.timeout(EVENTS_MS) };
  const keep = (/** @type {LoadedText} */ one) => texts.set(one.seq, partOf(one, 0));
  await eachMessage(`from=${first}&limit=${last - first + 1}`, keep, options);
  if (texts.size > KEPT_MAX) {
    for (const seq of texts.keys()) if (seq < from || seq > to) texts.delete(seq);
  }
  return true;
}

/** As much of a message as is kept. @param {LoadedText} whole @param {number} first where it begins */
function partOf(whole, first) {
  return { ...whole, text: (first > 0 ? '…' : '') + whole.text.slice(first, first + KEPT_LENGTH) };
}

/**
 * Reads messages, a line for each, so that of long ones only one is in memory at a time; as events they have their epochs.
 * @param {string} which @param {(whole: LoadedText) => void} use @param {{accept?: string, signal?: AbortSignal}} [options]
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
 * Searches the whole log from its end to its beginning, in any case of letters. Tells what it has found of each part, the last
 * one first, and how much of the log it has read, from 0 to 1.
 * @param {string} wanted @param {AbortSignal} signal @param {(found: LoadedText[], share: number) => void} tell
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
      // What stands before a match is shown as far as there is room.
      if (at >= 0) found.push(partOf(one, at + wanted.length > KEPT_LENGTH / 10 ? at - 20 : 0));
    };
    await eachMessage(`from=${from}&limit=${to - from + 1}`, look, { signal });
    count += found.length;
    tell(found, (end - from + 1) / (end - start + 1));
  }
}

/** The seq of the first message since then; null if there is none. @param {string} time as nodes take it @returns {Promise<number | null>} */
export async function seqSince(time) {
  /** @type {number | null} */
  let found = null;
  await eachMessage(`since=${encodeURIComponent(time)}&limit=1`, ({ seq }) => {
    found = seq;
  });
  return found;
}
