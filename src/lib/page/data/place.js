/**
 * Where the page asks: at the node that serves it, and when another one is the master, there. When that is silent, the page
 * goes on at a node that lives.
 */

import { filledIn, knownUrls } from './cluster.js';
import { masterUrl, ownUrl } from './setup.js';

/** How long a node may take to say how it is, in ms. */
const ANSWER_WITHIN_MS = 1000;

/** The node that is asked, as this browser reaches it; without a slash at its end. */
export let placeUrl = ownUrl;

/** @param {string} url */
export function goTo(url) {
  placeUrl = url;
}

/** @param {string} url */
async function look(url) {
  try {
    const signal = AbortSignal.timeout(ANSWER_WITHIN_MS);
    const response = await fetch(`${url}/health`, { cache: 'no-store', signal });
    return { ...filledIn(await response.json()), url };
  } catch {
    return null;
  }
}

/** The master if one answers, else a node that lives; null if none does. @returns {Promise<{url: string, isMaster: boolean} | null>} */
export async function findPlace() {
  const urls = new Set([placeUrl, ownUrl, masterUrl, ...knownUrls()].filter((url) => url !== ''));
  const looks = await Promise.all([...urls].map(look));
  const alive = looks.filter((one) => one !== null);
  const masters = alive.filter(({ role, fenced }) => role === 'master' && fenced === undefined);
  // A master that was cut off may not know yet that there is a newer one.
  masters.sort((a, b) => b.epoch - a.epoch);
  const best = masters[0] ?? alive[0];
  return best === undefined ? null : { url: best.url, isMaster: masters.length > 0 };
}
