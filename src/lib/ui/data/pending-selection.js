/**
 * Selects pending messages, and checks that they are unchanged before a retry or a discard. A node
 * checks only the discard of a dead letter: the ack of any other old id still drops its message.
 */

/** @import { PendingMessage } from './responses.d.ts' */
import { NotSentError, ResponseError } from './api.js';
import { fetchPending } from './consumers.js';

/** Ids are listed with their messages, so a page is sized to have about this many characters. */
const SCAN_PAGE_LENGTH = 4_000_000;
/** The number of messages in the first page, whose sizes are unknown, and the most in any page. */
const SCAN_LIMIT_FIRST = 20;
const SCAN_LIMIT_MAX = 100;

/** A message as it was listed. Each delivery gives it a new id. @typedef {Pick<PendingMessage, 'seq' | 'id' | 'state'>} Listed */

/** Returns a test for whether a message is one of these, and unchanged. @param {Listed[]} selected */
export function matchUnchanged(selected) {
  const states = new Map(selected.map(({ id, state }) => [id, state]));
  return (/** @type {Listed} */ { id, state }) => states.get(id) === state;
}

/** A failed read precedes the write, which is therefore not sent. @param {Error} error @returns {never} */
function throwNotSent(error) {
  throw new NotSentError(error instanceof ResponseError ? error.status : 503, error.message);
}

/**
 * Yields the messages in a state, oldest first and a page at a time, without their texts.
 * @param {string} name @param {Listed['state']} state @param {number} [first] @param {number} [last] the range of seqs
 * @returns {AsyncGenerator<Listed[]>}
 */
export async function* scanPending(name, state, first = 1, last = Number.POSITIVE_INFINITY) {
  const query = { state, key: '', tags: [] };
  let pageSize = SCAN_LIMIT_FIRST;
  for (let from = first; from <= last;) {
    const limit = Math.min(pageSize, last - from + 1);
    const page = await fetchPending(name, query, from, limit).catch(throwNotSent);
    yield page.map(({ seq, id }) => ({ seq, id, state }));
    if (page.length < limit) return;
    from = page[limit - 1].seq + 1;
    const longest = Math.max(...page.map(({ message = '' }) => message.length));
    pageSize = Math.min(Math.ceil(SCAN_PAGE_LENGTH / (longest + 1)), SCAN_LIMIT_MAX);
  }
}

/**
 * Yields the selected messages that are unchanged, a page at a time. Each page is read only when
 * it is requested, so that it can be acted on at once.
 * @param {string} name @param {Listed[]} selected at least one; in log order, and all in one state
 */
export async function* scanUnchanged(name, selected) {
  const isUnchanged = matchUnchanged(selected);
  const [{ state, seq }] = selected;
  for await (const page of scanPending(name, state, seq, selected.at(-1)?.seq)) {
    const unchanged = page.filter(isUnchanged);
    if (unchanged.length > 0) yield unchanged;
  }
}
