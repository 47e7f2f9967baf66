/**
 * Tracks the appends made from this tab. An append request waits on the master for at most one
 * second, which times fast appends exactly. Browsers allow only six connections per node across all
 * tabs, so slower appends are tracked through `/health` and confirmed with one request.
 */

/** @import { Health, Receipt, WriteConcern } from './responses.d.ts' */
import { callApi, NotSentError, newKey, ResponseError } from './api.js';
import {
  acksFor,
  hasElections,
  health,
  isConnected,
  isMaster,
  mayAppend,
  nodesFor,
} from './cluster.js';
import { quorumState } from './cluster-state.js';
import { attemptWrite } from './outcome.js';
import { recordLatency } from './samples.js';
import { setOwnWaits, unreportedWaits } from './shared-waits.js';
import { sleep } from './throttle.js';

/** How long an append request waits on the master, in seconds. */
const FIRST_WAIT_S = 1;
const FINISHED_MAX = 20;

/** How often a waiting append is rechecked when the endpoint is not the master, in ms. */
const RECHECK_MS = 1000;

/**
 * The time allowed for a response beyond that wait, in ms. A partitioned master may never respond.
 */
const RESPONSE_TIMEOUT_MS = 15_000;

/** With elections, the next master may accept an append that has got one of these problems. */
const FAILOVER_PROBLEMS = [
  'no-master',
  'not-master',
  'recovering',
  'read-only',
  'maybe-appended',
  'fenced',
  'shutting-down',
];
/** How long an append waits for a new master, and the delay between its attempts, in ms. */
const NEW_MASTER_WAIT_MS = 30_000;
const RESEND_MS = 200;
/** How often an append checks whether the earlier ones have their positions, in ms. */
const QUEUE_CHECK_MS = 20;

/**
 * An append made from this tab.
 * @typedef {object} TrackedAppend
 * @property {string} key the idempotency key of all its requests, so that the log stores it once
 * @property {string[]} messages
 * @property {string[]} [tags] the tags of every message
 * @property {WriteConcern} w
 * @property {number | null} expectedLength the required length of the log; null for any
 * @property {number} needed `w` as a number of nodes
 * @property {number} seq its last seq; 0 unless it is known to be in the log
 * @property {number} epoch the epoch of its entries
 * @property {number} seenEpoch the master's epoch when it was last confirmed
 * @property {number} startedAt
 * @property {number} giveUpAt when the web UI stops waiting; Infinity for never
 * @property {string[]} acked
 * @property {string[]} pending
 * @property {'sent' | 'waiting' | 'acked' | 'given-up' | 'failed' | 'unknown'} state `unknown`: it
 *   may be in the log; `failed`: it is not, because it was lost or no master has accepted it
 * @property {boolean} awaitsMaster whether it is `sent`, and will be sent again to a new master
 * @property {number} tookMs
 * @property {boolean} isChecking whether a status request is in flight
 * @property {string} problem why it is `unknown` or `failed`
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
 * Appends messages and starts tracking them. Throws if the append is rejected, and the caller can
 * take it back. Otherwise a failed append stays in the list.
 * @param {Pick<TrackedAppend, 'messages' | 'tags' | 'w' | 'expectedLength'>} input
 * @param {number | null} waitS @param {() => boolean} [canTakeBack]
 */
export async function append(input, waitS, canTakeBack = () => true) {
  const startedAt = performance.now();
  /** @type {TrackedAppend} */
  const tracked = {
    ...input,
    key: newKey(),
    needed: nodesFor(input.w),
    seq: 0,
    epoch: 0,
    seenEpoch: 0,
    startedAt,
    giveUpAt: waitS === null ? Number.POSITIVE_INFINITY : startedAt + waitS * 1000,
    acked: [],
    pending: [],
    state: 'sent',
    awaitsMaster: false,
    tookMs: 0,
    isChecking: false,
    problem: '',
    retryOutcome: '',
  };
  trackedAppends.unshift(tracked);
  const { rejection } = await send(tracked, Math.min(FIRST_WAIT_S, waitS ?? FIRST_WAIT_S));
  if (rejection === undefined || tracked.state === 'unknown' || !canTakeBack()) return tracked;
  dismissAppend(tracked);
  throw rejection;
}

/**
 * Sends an append, also across a failover, and records its outcome. A rejection applies only to its
 * own attempt, so it leaves the append `unknown` if an earlier attempt was.
 * @param {TrackedAppend} tracked @param {number} waitS the longest wait for the write concern
 * @returns {Promise<{isDuplicate?: boolean, rejection?: Error}>}
 */
async function send(tracked, waitS) {
  const deadline = Math.min(tracked.giveUpAt, performance.now() + NEW_MASTER_WAIT_MS);
  let isInDoubt = tracked.state === 'unknown';
  Object.assign(tracked, { state: 'sent', needed: nodesFor(tracked.w), retryOutcome: '' });
  for (;;) {
    notifyAppendListeners();
    const outcome = await attemptWrite(async () => {
      await waitForEarlier(tracked, deadline);
      return postAppend(tracked, waitS);
    });
    if (outcome.status === 'done') {
      finishSending(tracked, outcome.value.fields);
      return { isDuplicate: outcome.value.isDuplicate };
    }
    const { status, error } = outcome;
    if (status === 'unknown') tracked.problem = describeDoubt(error);
    isInDoubt ||= status === 'unknown';
    if (!isFailover(error) || performance.now() >= deadline) {
      tracked.problem ||= `not appended. ${error.message}.`;
      finishSending(tracked, { state: isInDoubt ? 'unknown' : 'failed' });
      return status === 'rejected' ? { rejection: error } : {};
    }
    tracked.awaitsMaster = true;
    await sleep(RESEND_MS);
  }
}

/** @param {TrackedAppend} tracked @param {Partial<TrackedAppend>} fields */
function finishSending(tracked, fields) {
  Object.assign(tracked, fields, { awaitsMaster: false });
  if (tracked.state === 'acked') recordLatency(tracked.tookMs);
  refreshAppends();
}

/**
 * Keeps the typed order: waits until no earlier append can be overtaken. Throws at the deadline.
 * @param {TrackedAppend} tracked @param {number} deadline
 */
async function waitForEarlier(tracked, deadline) {
  for (;;) {
    const earlier = trackedAppends.slice(trackedAppends.indexOf(tracked) + 1).find(mayBeOvertaken);
    if (earlier === undefined) return;
    // A request in flight has its own timeout.
    const isInFlight = earlier.state === 'sent' && !earlier.awaitsMaster;
    if (!isInFlight && (performance.now() >= deadline || quorumState() === 'lost'))
      throw new NotSentError(503, 'The append before it still waits for a master');
    tracked.awaitsMaster ||= !isInFlight;
    await sleep(QUEUE_CHECK_MS);
  }
}

/**
 * Whether an append may get a later position than one that is sent now. A new master may lack an
 * uncommitted append, which is then sent again. Only its own master is sure to keep the order.
 * @param {TrackedAppend} tracked
 */
function mayBeOvertaken({ state, seenEpoch, acked }) {
  if (state !== 'waiting' || !hasElections()) return state === 'sent';
  const isCommitted = acked.length >= nodesFor('majority');
  return seenEpoch !== health?.epoch || !(isCommitted || (isConnected && isMaster()));
}

/** Whether a new master can be expected, and may accept the append. @param {Error} error */
function isFailover(error) {
  if (!hasElections() || quorumState() === 'lost') return false;
  // A stopped master sends no response, or its proxy sends a 5xx.
  if (!(error instanceof ResponseError)) return true;
  return error.problem === '' ? error.status >= 500 : FAILOVER_PROBLEMS.includes(error.problem);
}

/** @param {Error} error */
function describeDoubt(error) {
  if (!(error instanceof ResponseError)) return 'no response: it may or may not be in the log.';
  // The node's own text asks for a retry with a key, which the user never sees.
  const reason = error.mayBeAppended ? 'no master has confirmed it' : error.message;
  return `${reason}: it may be in the log.`;
}

/** Sends one request. @param {TrackedAppend} tracked @param {number} waitS */
async function postAppend(tracked, waitS) {
  const { key, messages, tags, w, expectedLength, startedAt } = tracked;
  // The next append is not sent until this response has arrived.
  const isNextQueued = trackedAppends.some((other) => other !== tracked && other.state === 'sent');
  const wait = isNextQueued ? 0 : waitS;
  const body = appendBody(messages, w, expectedLength, tags);
  const signal = AbortSignal.timeout(wait * 1000 + RESPONSE_TIMEOUT_MS);
  const response = await callApi('/messages', { method: 'POST', body, wait, key, signal });
  /** @type {Receipt} */
  const { seq, epoch, acked, pending, duplicate = false } = await response.json();
  if (!Number.isInteger(seq))
    throw new ResponseError(response.status, 'the response is no receipt');
  /** @type {Partial<TrackedAppend>} */
  const fields = {
    state: response.status === 202 ? 'waiting' : 'acked',
    seq: seq + messages.length - 1,
    epoch,
    seenEpoch: epoch,
    acked,
    pending,
    tookMs: performance.now() - startedAt,
    problem: '',
  };
  return { fields, isDuplicate: duplicate };
}

/**
 * Retries an append with the same idempotency key, so it is stored only once.
 * @param {TrackedAppend} tracked
 */
export async function retryAppend(tracked) {
  Object.assign(tracked, { startedAt: performance.now(), giveUpAt: Number.POSITIVE_INFINITY });
  const { isDuplicate, rejection } = await send(tracked, FIRST_WAIT_S);
  if (rejection !== undefined)
    tracked.retryOutcome = `The retry was rejected. ${rejection.message}`;
  else if (isDuplicate !== undefined) {
    tracked.retryOutcome = isDuplicate
      ? 'was already in the log; not appended twice'
      : 'was not in the log; appended now';
  }
  notifyAppendListeners();
}

/** Stops showing an append. @param {TrackedAppend} tracked */
export function dismissAppend(tracked) {
  trackedAppends = trackedAppends.filter((other) => other !== tracked);
  notifyAppendListeners();
}

/** The number of this browser's waiting appends that the master does not count as waiting clients. */
export function waitingAppendCount() {
  return unreportedWaits().length;
}

/** Updates all appends, and sends the requests that are due. */
export function refreshAppends() {
  // A recovering master does not know its log yet.
  if (mayAppend() && health !== null && health.logId !== null) {
    const withSeq = trackedAppends.filter(({ seq }) => seq > 0).reverse();
    for (const tracked of withSeq) updateFromHealth(tracked, health);
  }
  pruneFinished();
  notifyAppendListeners();
}

/** Handles an append that a new master's log lacks. @param {TrackedAppend} tracked */
function handleTruncation(tracked) {
  const { state, needed } = tracked;
  const event = hasElections() ? 'lost in the failover' : 'lost when the master was replaced';
  const nodes = needed === 1 ? 'the master alone has' : `${needed} nodes have`;
  const cause =
    state === 'acked' && needed < nodesFor('majority')
      ? `w=${needed} is acknowledged once ${nodes} the message, so a new master may lack it. Use a majority to prevent that.`
      : 'the new master does not have it.';
  const problem = `${event}: ${cause}`;
  Object.assign(tracked, {
    state: 'failed',
    problem,
    seq: 0,
    acked: [],
    pending: [],
    retryOutcome: '',
  });
  if (state !== 'waiting' || !hasElections()) return;
  // It was never acknowledged, and its sender still waits.
  tracked.awaitsMaster = true;
  send(tracked, FIRST_WAIT_S);
}

/**
 * Updates an append from `/health`, and queries the master if that is not enough.
 * @param {TrackedAppend} tracked @param {Health} now
 */
function updateFromHealth(tracked, now) {
  // The health report may be older than the receipt of an acknowledged append.
  if (tracked.state !== 'acked' && isMaster() && tracked.seq <= now.length)
    Object.assign(tracked, acksFor(tracked.seq));
  // `majority` and `all` refer to the current membership.
  if (tracked.state !== 'acked') tracked.needed = nodesFor(tracked.w);
  const shouldGiveUp = performance.now() >= tracked.giveUpAt || tracked.needed > nodesFor('all');
  if (tracked.state === 'waiting' && shouldGiveUp) tracked.state = 'given-up';
  if (tracked.isChecking || now.status === 'recovering') return;
  // Only the master knows which nodes have an entry. Other members forward the request to it.
  const mayBeAcked =
    tracked.state === 'waiting' && (!isMaster() || tracked.acked.length >= tracked.needed);
  // A new master may have truncated the entry and written another message at its seq.
  if (mayBeAcked || tracked.seenEpoch !== now.epoch) checkWithMaster(tracked);
}

/** Queries the master whether `w` nodes have acknowledged the append. @param {TrackedAppend} tracked */
async function checkWithMaster(tracked) {
  tracked.isChecking = true;
  const epochBefore = health?.epoch ?? tracked.seenEpoch;
  try {
    // The master rejects a `w` above the number of members.
    const w = nodesFor(tracked.w) > nodesFor('all') ? 1 : tracked.w;
    const response = await callApi(`/messages/${tracked.seq}?w=${w}`, { wait: 0 });
    const { epoch, acked, pending } = await response.json();
    tracked.seenEpoch = epochBefore;
    if (epoch !== tracked.epoch) {
      handleTruncation(tracked);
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
    if (error instanceof ResponseError && error.problem === 'not-found') handleTruncation(tracked);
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
  const waiting = trackedAppends.filter(({ state }) => state === 'waiting');
  const logId = health?.logId ?? null;
  setOwnWaits(
    waiting.map(({ seq, messages, needed, seenEpoch }) => {
      return { from: seq - messages.length + 1, to: seq, w: needed, logId, epoch: seenEpoch };
    }),
  );
  for (const listener of appendListeners) listener();
}
