/**
 * The appends of this page. The request of one waits on the master for up to a second, which times quick ones exactly.
 * A browser opens only six connections to a node, for all its tabs together, so no other request waits there: appends
 * are judged by `/health`, and confirmed by one request.
 */

/** @import { Receipt, WriteConcern } from './answers.d.ts' */
import { call, Refused } from './api.js';
import { health, holdersOf, isMaster, mayAppend, nodesFor } from './cluster.js';
import { noteAnswer } from './samples.js';

/** How long the request of an append waits on the master, in s. */
const FIRST_WAIT_S = 1;
const FINISHED_MAX = 20;

/** After how long another member asks the master again about an append that waits, in ms. */
const ASK_AGAIN_MS = 1000;

/** How long the master may take beyond that wait, in ms; it may be cut off, and not say so. */
const ANSWER_MS = 15_000;

/**
 * An append that was made on this page.
 * @typedef {object} OwnAppend
 * @property {string} key the idempotency key of all its requests, by which the log has it once
 * @property {string[]} messages
 * @property {WriteConcern} w
 * @property {number | null} expectedLength how long the log must have been; null for any
 * @property {number} needed how many nodes `w` is
 * @property {string | null} logId the log it went to
 * @property {number} seq its last seq, 0 until it is known
 * @property {number} epoch the epoch of its entries
 * @property {number} seenEpoch the master's epoch when it was last confirmed
 * @property {number} startedAt
 * @property {number} giveUpAt when this page stops waiting; Infinity for never
 * @property {string[]} acked
 * @property {string[]} pending
 * @property {'sent' | 'waits' | 'holds' | 'given-up' | 'failed' | 'unknown'} state `unknown`: no answer came, so it is in
 *   the log or not; `failed`: it was in the log, and is not any more
 * @property {number} tookMs
 * @property {boolean} isAsked whether a question about it is under way
 * @property {string} problem
 * @property {string} lesson what sending it again has shown
 */

/** The newest is first. @type {OwnAppend[]} */
export let ownAppends = [];
/** @type {(() => void)[]} */
export const appendListeners = [];

/** A new idempotency key. Without https browsers have no `randomUUID`. */
function newKey() {
  const bytes = crypto.getRandomValues(new Uint8Array(16));
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
}

/**
 * The body of the request of an append.
 * @param {string[]} messages @param {WriteConcern} w @param {number | null} expectedLength
 */
export function appendBody(messages, w, expectedLength) {
  const content = messages.length === 1 ? { message: messages[0] } : { messages };
  return { ...content, w, expectedLength: expectedLength ?? undefined };
}

/**
 * Appends messages and then follows them; throws a refusal.
 * @param {Pick<OwnAppend, 'messages' | 'w' | 'expectedLength'>} what @param {number | null} waitS
 */
export async function append(what, waitS) {
  const startedAt = performance.now();
  /** @type {OwnAppend} */
  const own = {
    ...what,
    key: newKey(),
    needed: nodesFor(what.w),
    logId: health?.logId ?? null,
    seq: 0,
    epoch: 0,
    seenEpoch: 0,
    startedAt,
    giveUpAt: waitS === null ? Number.POSITIVE_INFINITY : startedAt + waitS * 1000,
    acked: [],
    pending: [],
    state: 'unknown',
    tookMs: 0,
    isAsked: false,
    problem: '',
    lesson: '',
  };
  ownAppends.unshift(own);
  try {
    await send(own, waitS ?? FIRST_WAIT_S);
  } catch (error) {
    forget(own);
    throw error;
  } finally {
    followAppends();
  }
  return own;
}

/**
 * Sends the request of an append. Without an answer its state is `unknown`; throws a refusal that says that nothing was
 * appended.
 * @param {OwnAppend} own @param {number} waitS how long it may take
 */
async function send(own, waitS) {
  const { key, messages, w, expectedLength, startedAt } = own;
  const wait = ownAppends.some(({ state }) => state === 'sent') ? 0 : Math.min(FIRST_WAIT_S, waitS);
  Object.assign(own, { state: 'sent', needed: nodesFor(w) });
  tellAppends();
  try {
    const body = appendBody(messages, w, expectedLength);
    const signal = AbortSignal.timeout(wait * 1000 + ANSWER_MS);
    const response = await call('/messages', { method: 'POST', body, wait, key, signal });
    /** @type {Receipt} */
    const { seq, epoch, acked, pending, duplicate = false } = await response.json();
    const state = response.status === 202 ? 'waits' : 'holds';
    const place = { seq: seq + messages.length - 1, epoch, seenEpoch: epoch };
    const tookMs = performance.now() - startedAt;
    const logId = health?.logId ?? own.logId;
    Object.assign(own, { ...place, logId, acked, pending, state, tookMs, problem: '' });
    if (state === 'holds') noteAnswer(tookMs);
    return duplicate;
  } catch (error) {
    if (error instanceof Refused && !error.wasAppended) throw error;
    const problem = error instanceof Refused ? error.message : 'no answer came';
    Object.assign(own, { state: 'unknown', problem });
    return false;
  }
}

/** Sends an append again under its key: if it is in the log, nothing is appended. @param {OwnAppend} own */
export async function sendAgain(own) {
  const { state } = own;
  Object.assign(own, { startedAt: performance.now(), giveUpAt: Number.POSITIVE_INFINITY });
  try {
    const isDuplicate = await send(own, FIRST_WAIT_S);
    if (own.seq > 0) {
      own.lesson = isDuplicate
        ? 'it was in the log already, and is there once'
        : 'it had not been kept, and is in the log now';
    }
  } catch (error) {
    Object.assign(own, { state, problem: /** @type {Error} */ (error).message });
  }
  followAppends();
}

/** Does not show an append any more. @param {OwnAppend} own */
export function forget(own) {
  ownAppends = ownAppends.filter((one) => one !== own);
  tellAppends();
}

/** How many appends wait, though no request of theirs does. The page counts them as waiting clients as well. */
export function waitingHere() {
  return ownAppends.filter(({ state }) => state === 'waits').length;
}

/** Updates all appends, and sends the requests that are due. */
export function followAppends() {
  // A recovering master does not know its log yet.
  const canTell = mayAppend() && (health?.logId ?? null) !== null;
  // The others have no place in the log.
  const placed = ownAppends.filter(({ state }) => ['waits', 'holds', 'given-up'].includes(state));
  if (canTell) for (const own of placed) judge(own);
  forgetOld();
  tellAppends();
}

/** The append is not in the log any more. @param {OwnAppend} own @param {string} problem */
function lose(own, problem) {
  Object.assign(own, { state: 'failed', problem, acked: [], pending: [] });
}

/** Updates an append by what `/health` says, and asks the master where that is not enough. @param {OwnAppend} own */
function judge(own) {
  if (own.logId !== health?.logId) {
    return lose(own, 'the log it was appended to is gone: no node had kept it');
  }
  if (isMaster() && own.seq <= health.length) Object.assign(own, holdersOf(own.seq));
  // A majority, and all, are those of the members of the moment.
  if (own.state !== 'holds') own.needed = nodesFor(own.w);
  const isOver = performance.now() >= own.giveUpAt || own.needed > nodesFor('all');
  if (own.state === 'waits' && isOver) own.state = 'given-up';
  if (own.isAsked || health.status === 'recovering') return;
  // Another member does not know who holds an entry, and asks the master.
  const isAnswered = own.state === 'waits' && (!isMaster() || own.acked.length >= own.needed);
  // A new master may have cut it off, and have another message at its seq.
  if (isAnswered || own.seenEpoch !== health.epoch) question(own);
}

/** Asks the master whether `w` nodes hold it. @param {OwnAppend} own */
async function question(own) {
  own.isAsked = true;
  try {
    // No cluster takes a number above that of its members.
    const w = nodesFor(own.w) > nodesFor('all') ? 1 : own.w;
    const response = await call(`/messages/${own.seq}?w=${w}`, { wait: 0 });
    const { epoch, acked, pending } = await response.json();
    own.seenEpoch = health?.epoch ?? own.seenEpoch;
    if (epoch !== own.epoch) {
      lose(
        own,
        `it was cut off: a master went on without it, and seq ${own.seq} is another message`,
      );
    } else if (response.status === 200 && own.state === 'waits') {
      const tookMs = performance.now() - own.startedAt;
      Object.assign(own, { state: 'holds', tookMs, acked, pending });
      noteAnswer(tookMs);
    } else if (own.state === 'waits') {
      Object.assign(own, { acked, pending });
      if (!isMaster()) setTimeout(followAppends, ASK_AGAIN_MS);
    }
  } catch (error) {
    // Without an answer nothing changes; the next event of the health causes the next request.
    if (error instanceof Refused && error.status === 404) lose(own, error.message);
  }
  own.isAsked = false;
  tellAppends();
}

function forgetOld() {
  let finished = 0;
  ownAppends = ownAppends.filter(({ state }) => {
    if (state === 'waits' || state === 'sent' || state === 'unknown') return true;
    finished += 1;
    return finished <= FINISHED_MAX;
  });
}

function tellAppends() {
  for (const listener of appendListeners) listener();
}
