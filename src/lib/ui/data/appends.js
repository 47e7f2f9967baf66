/**
 * Tracks the appends made from this tab. An append request waits on the master for at most one
 * second, which times fast appends exactly. Browsers allow only six connections per node across all
 * tabs, so no other request blocks: slower appends are tracked through `/health` and confirmed with
 * one request.
 */

/** @import { Receipt, WriteConcern } from './responses.d.ts' */
import { callApi, newKey, ResponseError } from './api.js';
import { acksFor, health, isMaster, mayAppend, nodesFor } from './cluster.js';
import { recordLatency } from './samples.js';

/** How long an append request waits on the master, in seconds. */
const FIRST_WAIT_S = 1;
const FINISHED_MAX = 20;

/** How often a waiting append is rechecked when the endpoint is not the master, in ms. */
const RECHECK_MS = 1000;

/**
 * The time allowed for a response beyond that wait, in ms. A partitioned master may never respond.
 */
const RESPONSE_TIMEOUT_MS = 15_000;

/**
 * An append made from this tab.
 * @typedef {object} TrackedAppend
 * @property {string} key the idempotency key of all its requests, so that the log stores it once
 * @property {string[]} messages
 * @property {string[]} [tags] the tags of every message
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
 * @property {boolean} isChecking whether a status request is in flight
 * @property {string} problem
 * @property {string} retryOutcome the result of a retry, for display
 */

/** Newest first. @type {TrackedAppend[]} */
export let trackedAppends = [];
/** @type {(() => void)[]} */
export const appendListeners = [];

/**
 * Builds the body of an append request.
 * @param {string[]} messages @param {WriteConcern} w @param {number | null} expectedLength
 * @param {string[]} [tags]
 */
export function appendBody(messages, w, expectedLength, tags = []) {
  const content = messages.length === 1 ? { message: messages[0] } : { messages };
  return {
    ...content,
    ...(tags.length > 0 && { tags }),
    w,
    expectedLength: expectedLength ?? undefined,
  };
}

/**
 * Appends messages and starts tracking them. Throws if the node rejects the append.
 * @param {Pick<TrackedAppend, 'messages' | 'tags' | 'w' | 'expectedLength'>} input
 * @param {number | null} waitS
 */
export async function append(input, waitS) {
  const startedAt = performance.now();
  /** @type {TrackedAppend} */
  const tracked = {
    ...input,
    key: newKey(),
    needed: nodesFor(input.w),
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
    isChecking: false,
    problem: '',
    retryOutcome: '',
  };
  trackedAppends.unshift(tracked);
  try {
    await send(tracked, waitS ?? FIRST_WAIT_S);
  } catch (error) {
    dismissAppend(tracked);
    throw error;
  } finally {
    refreshAppends();
  }
  return tracked;
}

/**
 * Sends an append request and returns whether it was a duplicate. Without a response the state
 * becomes `unknown`. Throws if the node reports that nothing was appended.
 * @param {TrackedAppend} tracked @param {number} waitS the longest wait for the write concern
 */
async function send(tracked, waitS) {
  const { key, messages, tags, w, expectedLength, startedAt } = tracked;
  const wait = trackedAppends.some(({ state }) => state === 'sent')
    ? 0
    : Math.min(FIRST_WAIT_S, waitS);
  Object.assign(tracked, { state: 'sent', needed: nodesFor(w) });
  notifyAppendListeners();
  try {
    const body = appendBody(messages, w, expectedLength, tags);
    const signal = AbortSignal.timeout(wait * 1000 + RESPONSE_TIMEOUT_MS);
    const response = await callApi('/messages', { method: 'POST', body, wait, key, signal });
    /** @type {Receipt} */
    const { seq, epoch, acked, pending, duplicate = false } = await response.json();
    const state = response.status === 202 ? 'waiting' : 'acked';
    const position = { seq: seq + messages.length - 1, epoch, seenEpoch: epoch };
    const tookMs = performance.now() - startedAt;
    const logId = health?.logId ?? tracked.logId;
    Object.assign(tracked, { ...position, logId, acked, pending, state, tookMs, problem: '' });
    if (state === 'acked') recordLatency(tookMs);
    return duplicate;
  } catch (error) {
    if (error instanceof ResponseError && !error.mayBeAppended) throw error;
    const problem = error instanceof ResponseError ? error.message : 'no response';
    Object.assign(tracked, { state: 'unknown', problem });
    return false;
  }
}

/**
 * Retries an append with the same idempotency key, so it is stored only once. @param {TrackedAppend}
 * tracked
 */
export async function retryAppend(tracked) {
  const { state } = tracked;
  Object.assign(tracked, { startedAt: performance.now(), giveUpAt: Number.POSITIVE_INFINITY });
  try {
    const isDuplicate = await send(tracked, FIRST_WAIT_S);
    if (tracked.seq > 0) {
      tracked.retryOutcome = isDuplicate
        ? 'was already in the log; not appended twice'
        : 'was not in the log; appended now';
    }
  } catch (error) {
    Object.assign(tracked, { state, problem: /** @type {Error} */ (error).message });
  }
  refreshAppends();
}

/** Stops showing an append. @param {TrackedAppend} tracked */
export function dismissAppend(tracked) {
  trackedAppends = trackedAppends.filter((other) => other !== tracked);
  notifyAppendListeners();
}

/**
 * The number of appends that wait without an open request. The web UI counts them as waiting
 * clients.
 */
export function waitingAppendCount() {
  return trackedAppends.filter(({ state }) => state === 'waiting').length;
}

/** Updates all appends, and sends the requests that are due. */
export function refreshAppends() {
  // A recovering master does not know its log yet.
  const isLogKnown = mayAppend() && (health?.logId ?? null) !== null;
  // Appends in the other states have no seq in the log.
  const withSeq = trackedAppends.filter(({ state }) =>
    ['waiting', 'acked', 'given-up'].includes(state),
  );
  if (isLogKnown) for (const tracked of withSeq) updateFromHealth(tracked);
  pruneFinished();
  notifyAppendListeners();
}

/**
 * Records that the append is no longer in the log. @param {TrackedAppend} tracked @param {string} problem
 */
function markLost(tracked, problem) {
  Object.assign(tracked, { state: 'failed', problem, acked: [], pending: [] });
}

/**
 * Updates an append from `/health`, and queries the master if that is not enough. @param
 * {TrackedAppend} tracked
 */
function updateFromHealth(tracked) {
  if (tracked.logId !== health?.logId) {
    return markLost(tracked, 'its log no longer exists: no node retained it');
  }
  // The health report may be older than the receipt of an acknowledged append.
  if (tracked.state !== 'acked' && isMaster() && tracked.seq <= health.length)
    Object.assign(tracked, acksFor(tracked.seq));
  // `majority` and `all` refer to the current membership.
  if (tracked.state !== 'acked') tracked.needed = nodesFor(tracked.w);
  const shouldGiveUp = performance.now() >= tracked.giveUpAt || tracked.needed > nodesFor('all');
  if (tracked.state === 'waiting' && shouldGiveUp) tracked.state = 'given-up';
  if (tracked.isChecking || health.status === 'recovering') return;
  // Only the master knows which nodes have an entry. Other members forward the request to it.
  const mayBeAcked =
    tracked.state === 'waiting' && (!isMaster() || tracked.acked.length >= tracked.needed);
  // A new master may have truncated the entry and written another message at its seq.
  if (mayBeAcked || tracked.seenEpoch !== health.epoch) checkWithMaster(tracked);
}

/** Queries the master whether `w` nodes have acknowledged the append. @param {TrackedAppend} tracked */
async function checkWithMaster(tracked) {
  tracked.isChecking = true;
  try {
    // The master rejects a `w` above the number of members.
    const w = nodesFor(tracked.w) > nodesFor('all') ? 1 : tracked.w;
    const response = await callApi(`/messages/${tracked.seq}?w=${w}`, { wait: 0 });
    const { epoch, acked, pending } = await response.json();
    tracked.seenEpoch = health?.epoch ?? tracked.seenEpoch;
    if (epoch !== tracked.epoch) {
      markLost(tracked, `truncated by a new master: seq ${tracked.seq} is now a different message`);
    } else if (response.status === 200 && tracked.state === 'waiting') {
      const tookMs = performance.now() - tracked.startedAt;
      Object.assign(tracked, { state: 'acked', tookMs, acked, pending });
      recordLatency(tookMs);
    } else if (tracked.state === 'waiting') {
      Object.assign(tracked, { acked, pending });
      if (!isMaster()) setTimeout(refreshAppends, RECHECK_MS);
    }
  } catch (error) {
    // Other errors change nothing; the next health event triggers another request.
    if (error instanceof ResponseError && error.status === 404) markLost(tracked, error.message);
  }
  tracked.isChecking = false;
  notifyAppendListeners();
}

function pruneFinished() {
  let finished = 0;
  trackedAppends = trackedAppends.filter(({ state }) => {
    if (state === 'waiting' || state === 'sent' || state === 'unknown') return true;
    finished += 1;
    return finished <= FINISHED_MAX;
  });
}

function notifyAppendListeners() {
  for (const listener of appendListeners) listener();
}
