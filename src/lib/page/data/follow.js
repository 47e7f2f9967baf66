/**
 * Follows the health of the node, and goes on at another node when it fails. A browser opens only six connections to a
 * node for all its tabs together, so only the tab that was opened or looked at last has a stream of events. The others
 * poll: once a second, and at once when that tab says that there is news.
 */

import { linesOf } from './api.js';
import { heard, heardSomething, lostContact } from './cluster.js';
import { findPlace, goTo, placeUrl } from './place.js';
import { ownUrl } from './setup.js';

/** A node that is silent for longer is gone: it writes to a stream at least every 2 s. */
const SILENCE_MS = 4500;
/** The pause between two requests, in ms. */
const POLL_MS = 1000;

/** To the other tabs with a page of this node; null if the browser forbids it. @type {BroadcastChannel | null} */
let otherTabs = null;
let hasStream = false;
/** Ends the request that is under way, which is no loss of contact. */
let healthRequest = new AbortController();
let endPause = () => {};

/** Follows the node while the page is open. */
export async function followHealth() {
  meetOtherTabs();
  for (;;) {
    healthRequest = new AbortController();
    const { signal } = healthRequest;
    const isAnswered = await readHealth(signal).catch(() => false);
    if (!isAnswered && !signal.aborted) {
      lostContact();
      goOnAt((await findPlace())?.url ?? placeUrl);
    }
    if (signal.aborted) continue;
    await new Promise((resolve) => {
      endPause = () => resolve(null);
      setTimeout(endPause, POLL_MS);
    });
  }
}

/** Goes on at this node. @param {string} url */
export function goOnAt(url) {
  if (url === placeUrl) return;
  goTo(url);
  askAnew();
}

function askAnew() {
  healthRequest.abort();
  endPause();
}

/** @param {boolean} isWanted */
function useStream(isWanted) {
  if (isWanted === hasStream) return;
  hasStream = isWanted;
  if (isWanted) otherTabs?.postMessage('takes the stream');
  askAnew();
}

function meetOtherTabs() {
  try {
    otherTabs = new BroadcastChannel(`stream of ${ownUrl}`);
  } catch {
    return;
  }
  otherTabs.onmessage = ({ data }) => (data === 'news' ? endPause() : useStream(false));
  document.addEventListener('visibilitychange', () => document.hidden || useStream(true));
  addEventListener('focus', () => useStream(true));
  // A tab that is halted could not give its connection up.
  document.addEventListener('freeze', () => useStream(false));
  addEventListener('pagehide', () => useStream(false));
  useStream(true);
}

/** Asks once, or reads a stream. Resolves with false at its end, and rejects if the node fails. @param {AbortSignal} ended */
async function readHealth(ended) {
  const request = new AbortController();
  const abort = () => request.abort();
  ended.addEventListener('abort', abort);
  let timer = setTimeout(abort, SILENCE_MS);
  const [url, isStream] = [placeUrl, hasStream];
  try {
    const headers = { accept: isStream ? 'text/event-stream' : 'application/json' };
    const { signal } = request;
    const response = await fetch(`${url}/health`, { cache: 'no-store', headers, signal });
    if (!response.ok) return false;
    if (!isStream) {
      heard(await response.json(), url);
      return true;
    }
    for await (const lines of linesOf(response)) {
      clearTimeout(timer);
      timer = setTimeout(abort, SILENCE_MS);
      // Of several events in one piece only the last is current.
      const last = lines.findLast((line) => line.startsWith('data:'));
      if (last === undefined) heardSomething();
      else {
        heard(JSON.parse(last.slice('data:'.length)), url);
        otherTabs?.postMessage('news');
      }
    }
    return false;
  } finally {
    clearTimeout(timer);
    abort();
  }
}
