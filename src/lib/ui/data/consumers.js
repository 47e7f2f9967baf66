/** The requests to `/consumers`. The list is fetched only from an endpoint that can serve it. */

/** @import { ConsumerStatus, DeadLetter, ResetPreview } from './responses.d.ts' */
import { callApi, isAuthorized, ResponseError } from './api.js';
import { hasElections, health, isConnected, isMaster, reachesMaster } from './cluster.js';
import { endpointUrl } from './endpoint.js';

/** The timeout of a request, in ms. A master waits 5 s for a majority. */
const CONSUMERS_TIMEOUT_MS = 8000;
/** How many dead letters are discarded per request. Their ids come with their messages, which may be large. */
const DISCARD_PAGE = 100;
const NO_CONSUMER_ROUTES = 'This node runs an older version without consumers.';

/** The `endpointKey` of the last node that returned 404 for the list. */
let keyWithoutConsumers = '';

/** Changes when the endpoint may have been upgraded. A restarted master has a new epoch. */
function endpointKey() {
  return `${endpointUrl} ${health?.epoch}`;
}

/** Why the endpoint cannot list the consumers now; empty if it can. */
function consumersObstacle() {
  if (!isAuthorized()) return 'Enter the API token to see the consumers.';
  if (!isConnected) return 'No contact with the cluster.';
  if (endpointKey() === keyWithoutConsumers) return NO_CONSUMER_ROUTES;
  // The secondary of a fixed master lists its own copy.
  const needsMaster = hasElections() || isMaster();
  return needsMaster && !reachesMaster() ? 'Waiting for a writable master.' : '';
}

/** @param {string} path @param {{method?: string, body?: object, key?: string}} [options] */
async function callConsumers(path, options = {}) {
  const signal = AbortSignal.timeout(CONSUMERS_TIMEOUT_MS);
  return (await callApi(`/consumers${path}`, { ...options, signal })).json();
}

/**
 * Resolves with the consumers, or with the reason why they are unavailable. Never rejects.
 * @returns {Promise<ConsumerStatus[] | string>}
 */
export async function fetchConsumers() {
  const obstacle = consumersObstacle();
  if (obstacle !== '') return obstacle;
  const key = endpointKey();
  try {
    return (await callConsumers('')).consumers;
  } catch (error) {
    if (!(error instanceof ResponseError) || error.status !== 404)
      return `Cannot list the consumers: ${/** @type {Error} */ (error).message}`;
    keyWithoutConsumers = key;
    return NO_CONSUMER_ROUTES;
  }
}

/**
 * The oldest dead letters of a consumer from a seq on.
 * @param {string} name @param {number} from @param {number} limit @returns {Promise<DeadLetter[]>}
 */
export async function fetchDeadLetters(name, from, limit) {
  return (await callConsumers(`/${name}/dead?from=${from}&limit=${limit}`)).messages;
}

/**
 * Retries the dead letter at `seq`, or all for null. Resolves with the number retried.
 * @param {string} name @param {number | null} seq @returns {Promise<number>}
 */
export async function retryDeadLetters(name, seq) {
  const body = seq === null ? {} : { seqs: [seq] };
  return (await callConsumers(`/${name}/retry`, { method: 'POST', body })).retried;
}

/** Discards dead letters by acknowledging them. @param {string} name @param {DeadLetter[]} letters */
async function discardDeadLetters(name, letters) {
  const body = { max: 0, ack: letters.map(({ id }) => id) };
  await callConsumers(`/${name}/pull`, { method: 'POST', body });
}

/**
 * Discards a dead letter, unless it has changed since it was listed: after a retry, the ack of its
 * old id would still drop the message. Resolves with whether it was discarded.
 * @param {string} name @param {DeadLetter} letter
 */
export async function discardIfStillDead(name, letter) {
  const [current] = await fetchDeadLetters(name, letter.seq, 1);
  if (current?.id !== letter.id) return false;
  await discardDeadLetters(name, [letter]);
  return true;
}

/**
 * Discards the oldest dead letters, but no more than the user has confirmed. Yields the size of
 * each discarded page.
 * @param {string} name @param {number} count
 */
export async function* discardOldest(name, count) {
  let from = 1;
  for (let left = count; left > 0; ) {
    const letters = await fetchDeadLetters(name, from, Math.min(left, DISCARD_PAGE));
    if (letters.length === 0) return;
    await discardDeadLetters(name, letters);
    from = letters[letters.length - 1].seq + 1;
    left -= letters.length;
    yield letters.length;
  }
}

/** @param {string} name @param {'pause' | 'resume'} action */
export async function pauseOrResume(name, action) {
  await callConsumers(`/${name}/${action}`, { method: 'POST', body: {} });
}

/** @param {string} name @param {Record<string, string>} target @returns {Promise<ResetPreview>} */
export function previewReset(name, target) {
  return callConsumers(`/${name}/reset-preview?${new URLSearchParams(target)}`);
}

/**
 * @param {string} name @param {{from: number | 'end', newKeys: boolean}} body
 * @param {string} key the same for each retry of this body
 */
export async function resetConsumer(name, body, key) {
  await callConsumers(`/${name}/reset`, { method: 'POST', body, key });
}
