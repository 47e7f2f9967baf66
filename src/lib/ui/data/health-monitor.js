/**
 * Monitors the endpoint's health and fails over to another node when the endpoint fails. Browsers
 * allow only six connections per node across all tabs, so only the most recently opened or focused
 * tab keeps an event stream. The other tabs poll once a second, and immediately when that tab
 * broadcasts an update.
 */

import { readLines, setStreamUrl } from './api.js';
import { applyHealth, markAlive, markDisconnected } from './cluster.js';
import { endpointUrl, findEndpoint, setEndpoint } from './endpoint.js';
import { acceptReport, forgetResponder } from './identity.js';
import { servingUrl } from './setup.js';

/**
 * A node writes to its stream at least every 2 s, so after this long without data it counts as
 * down.
 */
const IDLE_TIMEOUT_MS = 4500;
/** The delay between two requests, in ms. */
const POLL_MS = 1000;

/**
 * The channel to other tabs served by the same node; null if the browser does not allow it.
 * @type {BroadcastChannel | null}
 */
let otherTabs = null;
let hasStream = false;
/** Aborts the request in flight. This does not count as a disconnect. */
let healthRequest = new AbortController();
let wakePoller = () => {};

/** Monitors the cluster for as long as the tab is open. */
export async function monitorHealth() {
  coordinateTabs();
  for (;;) {
    healthRequest = new AbortController();
    const { signal } = healthRequest;
    const succeeded = await readHealth(signal).catch(() => false);
    if (!succeeded && !signal.aborted) {
      forgetResponder();
      markDisconnected();
      switchEndpoint((await findEndpoint())?.url ?? endpointUrl);
    }
    if (signal.aborted) continue;
    await new Promise((resolve) => {
      wakePoller = () => resolve(null);
      setTimeout(wakePoller, POLL_MS);
    });
  }
}

/** Sends all further requests to this node. @param {string} url */
export function switchEndpoint(url) {
  if (url === endpointUrl) return;
  setEndpoint(url);
  restartHealthRequest();
}

function restartHealthRequest() {
  setStreamUrl('');
  healthRequest.abort();
  wakePoller();
}

/** @param {boolean} isWanted */
function useStream(isWanted) {
  if (isWanted === hasStream) return;
  hasStream = isWanted;
  if (isWanted) otherTabs?.postMessage('takes the stream');
  restartHealthRequest();
}

function coordinateTabs() {
  try {
    otherTabs = new BroadcastChannel(`stream of ${servingUrl}`);
  } catch {
    return;
  }
  otherTabs.onmessage = ({ data }) => (data === 'news' ? wakePoller() : useStream(false));
  document.addEventListener('visibilitychange', () => document.hidden || useStream(true));
  addEventListener('focus', () => useStream(true));
  // A frozen tab could not release its connection.
  document.addEventListener('freeze', () => useStream(false));
  addEventListener('pagehide', () => useStream(false));
  useStream(true);
}

/**
 * Polls once, or reads the stream. Resolves with true after a poll, and with false on an error
 * status, at the end of the stream, or if the responder is not a node of this cluster. Rejects on a
 * network error or timeout.
 * @param {AbortSignal} cancelled
 */
async function readHealth(cancelled) {
  const request = new AbortController();
  const abort = () => request.abort();
  cancelled.addEventListener('abort', abort);
  let timer = setTimeout(abort, IDLE_TIMEOUT_MS);
  const url = endpointUrl;
  const isStream = hasStream;
  try {
    const headers = { accept: isStream ? 'text/event-stream' : 'application/json' };
    const { signal } = request;
    const response = await fetch(`${url}/health`, {
      cache: 'no-store',
      redirect: 'error',
      headers,
      signal,
    });
    if (!response.ok) return false;
    if (!isStream) {
      const body = await response.json();
      if (!acceptReport(body, url)) return false;
      applyHealth(body, url);
      return true;
    }
    for await (const lines of readLines(response)) {
      clearTimeout(timer);
      timer = setTimeout(abort, IDLE_TIMEOUT_MS);
      // Only the last event of a chunk is current.
      const last = lines.findLast((line) => line.startsWith('data:'));
      if (last === undefined) markAlive();
      else {
        const body = JSON.parse(last.slice('data:'.length));
        if (!acceptReport(body, url)) return false;
        setStreamUrl(url);
        applyHealth(body, url);
        otherTabs?.postMessage('news');
      }
    }
    return false;
  } finally {
    setStreamUrl('');
    clearTimeout(timer);
    abort();
  }
}
