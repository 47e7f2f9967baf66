/**
 * Tracks the appends made from this tab. An append request waits on the master for at most one
 * second, which times fast appends exactly. Browsers allow only six connections per node across all
 * tabs, so no other request blocks: slower appends are tracked through `/health` and confirmed with
 * one request.
 */

/** @import { Receipt, WriteConcern } from './answers.d.ts' */
import { call, Refused } from './api.js';
import { health, holdersOf, isMaster, mayAppend, nodesFor } from './cluster.js';
import { noteAnswer } from './samples.js';

/** How long an append request waits on the master, in seconds. */
const FIRST_WAIT_S = 1;
const FINISHED_MAX = 20;

/** How often a waiting append is rechecked when the endpoint is not the master, in ms. */
const ASK_AGAIN_MS = 1000;

/**
 * The time allowed for a response beyond that wait, in ms. A partitioned master may never respond.
 */
const ANSWER_MS = 15_000;

/**
 * An append made from this tab.
 * @typedef {object} OwnAppend
 * @property {string} key the idempotency key of all its requests, so that the log stores it once
 * @property {string[]} messages
 * @property {WriteConcern} w
 * @property {number | null} expectedLength the required length of the log; null for any
 * @property {number} needed `w` as a number of nodes
 * @property {string | null} logId the log it was appended to
 * @property {number} seq its last seq; 0 until known
 * @property {number} epoch the epoch of its entries
 * @property {number} seenEpoch the master's epoch when it was last confirmed
 * @property {number} startedAt
 * @property {number} giveUpAt when the web UI stops waiting; Infinity for never
 * @property {string[]} acked
 * @property {string[]} pending
 * @property {'sent' | 'waiting' | 'acked' | 'given-up' | 'failed' | 'unknown'} state `unknown`: there
 *   was no response, so it may or may not be in the log; `failed`: it was in the log and has been
 *   lost
 * @property {number} tookMs
 * @property {boolean} isAsked whether a status request is in flight
 * @property {string} problem
 * @property {string} lesson the result of a retry, for display
 */

/** Newest first. @type {OwnAppend[]} */
export let ownAppends = [];
/** @type {(() => void)[]} */
export const appendListeners = [];

/** Generates an idempotency key. Browsers provide `randomUUID` only in secure contexts. */
function newKey() {
  const bytes = crypto.getRandomValues(new Uint8Array(16));
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
}

/**
 * Builds the body of an append request.
 * @param {string[]} messages @param {WriteConcern} w @param {number | null} expectedLength
 */
export function appendBody(messages, w, expectedLength) {
  const content = messages.length === 1 ? { message: messages[0] } : { messages };
  return { ...content, w, expectedLength: expectedLength ?? undefined };
}

/**
 * Appends messages and starts tracking them. Throws if the node rejects the append.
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
 * Sends an append request and returns whether it was a duplicate. Without a response the state
 * becomes `unknown`. Throws if the node reports that nothing was appended.
 * @param {OwnAppend} own @param {number} waitS the longest wait for the write concern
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
    const state = response.status === 202 ? 'waiting' : 'acked';
    const place = { seq: seq + messages.length - 1, epoch, seenEpoch: epoch };
    const tookMs = performance.now() - startedAt;
    const logId = health?.logId ?? own.logId;
    Object.assign(own, { ...place, logId, acked, pending, state, tookMs, problem: '' });
    if (state === 'acked') noteAnswer(tookMs);
    return duplicate;
  } catch (error) {
    if (error instanceof Refused && !error.wasAppended) throw error;
    const problem = error instanceof Refused ? error.message : 'no response';
    Object.assign(own, { state: 'unknown', problem });
    return false;
  }
}

/**
 * Retries an append with the same idempotency key, so it is stored only once. @param {OwnAppend}
 * own
 */
export async function sendAgain(own) {
  const { state } = own;
  Object.assign(own, { startedAt: performance.now(), giveUpAt: Number.POSITIVE_INFINITY });
  try {
    const isDuplicate = await send(own, FIRST_WAIT_S);
    if (own.seq > 0) {
      own.lesson = isDuplicate
        ? 'was already in the log; not appended twice'
        : 'was not in the log; appended now';
    }
  } catch (error) {
    Object.assign(own, { state, problem: /** @type {Error} */ (error).message });
  }
  followAppends();
}

/** Stops showing an append. @param {OwnAppend} own */
export function forget(own) {
  ownAppends = ownAppends.filter((one) => one !== own);
  tellAppends();
}

/**
 * The number of appends that wait without an open request. The web UI counts them as waiting
 * clients.
 */
export function waitingHere() {
  return ownAppends.filter(({ state }) => state === 'waiting').length;
}

/** Updates all appends, and sends the requests that are due. */
export function followAppends() {
  // A recovering master does not know its log yet.
  const canTell = mayAppend() && (health?.logId ?? null) !== null;
  // Appends in the other states have no seq in the log.
  const placed = ownAppends.filter(({ state }) => ['waiting', 'acked', 'given-up'].includes(state));
  if (canTell) for (const own of placed) judge(own);
  forgetOld();
  tellAppends();
}

/**
 * Records that the append is no longer in the log. @param {OwnAppend} own @param {string} problem
 */
function lose(own, problem) {
  Object.assign(own, { state: 'failed', problem, acked: [], pending: [] });
}

/**
 * Updates an append from `/health`, and queries the master if that is not enough. @param
 * {OwnAppend} own
 */
function judge(own) {
  if (own.logId !== health?.logId) {
    return lose(own, 'its log no longer exists: no node retained it');
  }
  if (isMaster() && own.seq <= health.length) Object.assign(own, holdersOf(own.seq));
  // `majority` and `all` refer to the current membership.
  if (own.state !== 'acked') own.needed = nodesFor(own.w);
  const isOver = performance.now() >= own.giveUpAt || own.needed > nodesFor('all');
  if (own.state === 'waiting' && isOver) own.state = 'given-up';
  if (own.isAsked || health.status === 'recovering') return;
  // Only the master knows which nodes have an entry. Other members forward the request to it.
  const isAnswered = own.state === 'waiting' && (!isMaster() || own.acked.length >= own.needed);
  // A new master may have truncated the entry and written another message at its seq.
  if (isAnswered || own.seenEpoch !== health.epoch) question(own);
}

/** Queries the master whether `w` nodes have acknowledged the append. @param {OwnAppend} own */
async function question(own) {
  own.isAsked = true;
  try {
    // The master rejects a `w` above the number of members.
    const w = nodesFor(own.w) > nodesFor('all') ? 1 : own.w;
    const response = await call(`/messages/${own.seq}?w=${w}`, { wait: 0 });
    const { epoch, acked, pending } = await response.json();
    own.seenEpoch = health?.epoch ?? own.seenEpoch;
    if (epoch !== own.epoch) {
      lose(own, `truncated by a new master: seq ${own.seq} is now a different message`);
    } else if (response.status === 200 && own.state === 'waiting') {
      const tookMs = performance.now() - own.startedAt;
      Object.assign(own, { state: 'acked', tookMs, acked, pending });
      noteAnswer(tookMs);
    } else if (own.state === 'waiting') {
      Object.assign(own, { acked, pending });
      if (!isMaster()) setTimeout(followAppends, ASK_AGAIN_MS);
    }
  } catch (error) {
    // Other errors change nothing; the next health event triggers another request.
    if (error instanceof Refused && error.status === 404) lose(own, error.message);
  }
  own.isAsked = false;
  tellAppends();
}

function forgetOld() {
  let finished = 0;
  ownAppends = ownAppends.filter(({ state }) => {
    if (state === 'waiting' || state === 'sent' || state === 'unknown') return true;
    finished += 1;
    return finished <= FINISHED_MAX;
  });
}

function tellAppends() {
  for (const listener of appendListeners) listener();
}
