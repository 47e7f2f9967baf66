/** Fetches the consumers and their dead letters, only from an endpoint that can serve them. */

/** @import { ConsumerStatus, DeadLetter } from './responses.d.ts' */
import { callApi, isAuthorized, ResponseError } from './api.js';
import { hasElections, health, isConnected, isMaster, isWritable } from './cluster.js';
import { endpointUrl } from './endpoint.js';

/** The timeout of a request, in ms. A master waits 5 s for a majority. */
const CONSUMERS_TIMEOUT_MS = 8000;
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
  return needsMaster && !isWritable() ? 'Waiting for a writable master.' : '';
}

/** @param {string} path @param {{method?: string, body?: object}} [options] */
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
 * The oldest dead letters of a consumer.
 * @param {string} name @param {number} limit @returns {Promise<DeadLetter[]>}
 */
export async function fetchDeadLetters(name, limit) {
  return (await callConsumers(`/${name}/dead?limit=${limit}`)).messages;
}

/**
 * Retries the dead letter at `seq`, or all for null. Resolves with the number retried.
 * @param {string} name @param {number | null} seq @returns {Promise<number>}
 */
export async function retryDeadLetters(name, seq) {
  const body = seq === null ? {} : { seqs: [seq] };
  return (await callConsumers(`/${name}/retry`, { method: 'POST', body })).retried;
}
