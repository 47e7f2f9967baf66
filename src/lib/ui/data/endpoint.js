/**
 * The endpoint is the node that the web UI sends its requests to. It starts as the node that served
 * the document, moves to the master, and falls back to any live node if the master is unreachable.
 * The secondary of a fixed master lists no other node, so its web UI always shows its own log.
 */

/** @import { HealthBody } from './responses.d.ts' */
import { withDefaults } from './cluster.js';
import { isHealthReport, listedUrls, mayBelongToCluster } from './identity.js';
import { servingUrl } from './setup.js';

/** The timeout of a `/health` probe, in ms. */
const PROBE_TIMEOUT_MS = 1000;

/** The URL at which this browser reaches the endpoint, without a trailing slash. */
export let endpointUrl = servingUrl;

/** @param {string} url */
export function setEndpoint(url) {
  endpointUrl = url;
}

/**
 * Requests `/health` without the token. Resolves with null unless a node responds.
 * @param {string} url @returns {Promise<HealthBody | null>}
 */
export async function probeNode(url, timeoutMs = PROBE_TIMEOUT_MS) {
  try {
    const signal = AbortSignal.timeout(timeoutMs);
    const response = await fetch(`${url}/health`, { cache: 'no-store', redirect: 'error', signal });
    const body = await response.json();
    return isHealthReport(body) ? body : null;
  } catch {
    return null;
  }
}

/**
 * Returns this cluster's master if it responds, otherwise any of its live nodes, otherwise a node
 * with another log at the serving URL, or null. A partitioned member comes last among the live nodes.
 * @returns {Promise<{url: string, isMaster: boolean, isPartitioned?: boolean} | null>}
 */
export async function findEndpoint() {
  const urls = [...new Set([endpointUrl, servingUrl, ...listedUrls()])];
  const bodies = await Promise.all(urls.map((url) => probeNode(url)));
  const alive = urls.flatMap((url, i) => {
    const body = bodies[i];
    return body !== null && mayBelongToCluster(body, url) ? [{ ...withDefaults(body), url }] : [];
  });
  const connected = alive.filter(
    ({ members, partitionedUntil }) => members.length === 0 || !partitionedUntil,
  );
  const masters = connected.filter(({ role, fenced }) => role === 'master' && fenced === undefined);
  // A partitioned master may not know yet that it has been replaced.
  masters.sort((a, b) => b.epoch - a.epoch);
  const best = masters[0] ?? connected[0] ?? alive[0];
  if (best !== undefined)
    return { url: best.url, isMaster: masters.length > 0, isPartitioned: connected.length === 0 };
  return bodies[urls.indexOf(servingUrl)] === null ? null : { url: servingUrl, isMaster: false };
}
