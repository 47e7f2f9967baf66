/**
 * The size of the endpoint's log and disk. They are headers of `GET /health`, which its event stream
 * does not have, so they are polled.
 */

import { health, isConnected } from './cluster.js';
import { endpointUrl } from './endpoint.js';

const STORAGE_TIMEOUT_MS = 5000;

/**
 * A figure is undefined if the node has no limit or no disk.
 * @typedef {Partial<Record<'logBytes' | 'limitBytes' | 'diskFreeBytes' | 'diskBytes', number | undefined>>} StorageFigures
 */

/** @type {{nodeId: string, figures: StorageFigures} | null} */
let lastStorage = null;
let isPollingStorage = false;

/** The last figures of the endpoint; none after a switch, until the next poll. @returns {StorageFigures} */
export function storageFigures() {
  return lastStorage !== null && lastStorage.nodeId === health?.nodeId ? lastStorage.figures : {};
}

/** @param {Headers} headers @returns {StorageFigures} */
function parseStorage(headers) {
  /** @param {string} name */
  const read = (name) => (headers.has(name) ? Number(headers.get(name)) : undefined);
  return {
    logBytes: read('log-size'),
    limitBytes: read('log-size-limit'),
    diskFreeBytes: read('disk-free'),
    diskBytes: read('disk-size'),
  };
}

/** Fetches the figures, unless a request is already running. Never rejects. */
export async function pollStorage() {
  if (isPollingStorage || !isConnected) return;
  isPollingStorage = true;
  try {
    const signal = AbortSignal.timeout(STORAGE_TIMEOUT_MS);
    const url = `${endpointUrl}/health`;
    const response = await fetch(url, { cache: 'no-store', redirect: 'error', signal });
    const { nodeId } = await response.json();
    // A load balancer may have chosen another node than for the event stream.
    if (nodeId === health?.nodeId)
      lastStorage = { nodeId, figures: parseStorage(response.headers) };
  } catch {
    // The health monitor reports a lost connection.
  }
  isPollingStorage = false;
}
