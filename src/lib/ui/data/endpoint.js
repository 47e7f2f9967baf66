/**
 * The endpoint is the node that the web UI sends its requests to. It starts as the node that served
 * the document, moves to the master, and falls back to any live node if the master is unreachable.
 */

import { knownUrls, withDefaults } from './cluster.js';
import { masterUrl, servingUrl } from './setup.js';

/** The timeout of a `/health` probe, in ms. */
const PROBE_TIMEOUT_MS = 1000;

/** The URL at which this browser reaches the endpoint, without a trailing slash. */
export let endpointUrl = servingUrl;

/** @param {string} url */
export function setEndpoint(url) {
  endpointUrl = url;
}

/** @param {string} url */
async function probeNode(url) {
  try {
    const signal = AbortSignal.timeout(PROBE_TIMEOUT_MS);
    const response = await fetch(`${url}/health`, { cache: 'no-store', signal });
    return { ...withDefaults(await response.json()), url };
  } catch {
    return null;
  }
}

/**
 * Returns the master if it responds, otherwise any live node, or null if no node responds.
 * @returns {Promise<{url: string, isMaster: boolean} | null>}
 */
export async function findEndpoint() {
  const urls = new Set(
    [endpointUrl, servingUrl, masterUrl, ...knownUrls()].filter((url) => url !== ''),
  );
  const results = await Promise.all([...urls].map(probeNode));
  const alive = results.filter((result) => result !== null);
  const masters = alive.filter(({ role, fenced }) => role === 'master' && fenced === undefined);
  // A partitioned master may not know yet that it has been replaced.
  masters.sort((a, b) => b.epoch - a.epoch);
  const best = masters[0] ?? alive[0];
  return best === undefined ? null : { url: best.url, isMaster: masters.length > 0 };
}
