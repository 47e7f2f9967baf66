/**
 * Makes the waiting appends of this tab known elsewhere. The master reports only those with an open
 * request, and a browser allows six connections per node across all tabs. So the tabs of one origin
 * exchange all their waits, and keep a request open for the oldest few, which other browsers then see.
 */

import { callApi } from './api.js';
import { acksFor, blockedW, health, isConnected, isMaster } from './cluster.js';
import { endpointUrl } from './endpoint.js';
import { sleep } from './throttle.js';

/** No request is opened once the master reports this many waiting clients, which include all tabs. */
const OPEN_WAITS_MAX = 2;
/** How long such a request stays open before it is renewed, in seconds. Proxies often allow 30. */
const OPEN_WAIT_S = 25;
/** The delay after such a request has failed, in ms. */
const REOPEN_MS = 1000;

/**
 * An append that waits for `w` nodes. `epoch` is the master's epoch when it was last confirmed.
 * @typedef {{from: number, to: number, w: number, logId: string | null, epoch: number}} Wait
 */

/** @type {Wait[]} */
let ownWaits = [];
/** By a random id of each tab that has any. @type {Map<number, Wait[]>} */
const waitsOfOtherTabs = new Map();
/** The open requests of this tab, by URL. @type {Map<string, AbortController>} */
const openWaits = new Map();
let broadcastWaits = () => {};
/** A page runs on for a moment after `pagehide`. It could never withdraw a wait that it shared then. */
let hasLeft = false;

/** @param {() => void} onChange called when the waits of another tab have changed */
export function startSharingWaits(onChange) {
  const tab = Math.random();
  /** @type {BroadcastChannel} */
  let channel;
  try {
    channel = new BroadcastChannel('waiting appends');
  } catch {
    return;
  }
  broadcastWaits = () => channel.postMessage({ tab, waits: ownWaits });
  channel.onmessage = ({ data }) => {
    if (data === 'opened') return broadcastWaits();
    if (data.waits.length === 0) waitsOfOtherTabs.delete(data.tab);
    else waitsOfOtherTabs.set(data.tab, data.waits);
    onChange();
  };
  channel.postMessage('opened');
  addEventListener('pagehide', () => {
    setOwnWaits([]);
    hasLeft = true;
  });
  addEventListener('pageshow', () => {
    hasLeft = false;
  });
}

/** @param {Wait[]} waits */
export function setOwnWaits(waits) {
  if (hasLeft) return;
  const isChanged = JSON.stringify(waits) !== JSON.stringify(ownWaits);
  ownWaits = waits;
  if (isChanged) broadcastWaits();
  updateOpenWaits();
}

/** The waits of all tabs, oldest first. A frozen tab sends no update, so each is checked against `health`. */
function currentWaits() {
  if (!isConnected || !isMaster()) return [];
  return [ownWaits, ...waitsOfOtherTabs.values()]
    .flat()
    .filter(({ logId, epoch }) => logId === health?.logId && epoch === health.epoch)
    .filter(({ to, w }) => acksFor(to).acked.length < w)
    .sort((a, b) => a.to - b.to);
}

/** The waits of all tabs that the master does not report. */
export function unreportedWaits() {
  return currentWaits().filter(({ to, w }) => blockedW(to) < w);
}

/** The largest write concern that any client or tab waits for at this seq; 0 if none. @param {number} seq */
export function awaitedW(seq) {
  const waits = currentWaits().filter(({ from, to }) => from <= seq && seq <= to);
  return Math.max(blockedW(seq), ...waits.map(({ w }) => w));
}

function updateOpenWaits() {
  const pathOf = (/** @type {Wait} */ { to, w }) => `/messages/${to}?w=${w}`;
  const wanted = currentWaits()
    .filter((wait) => ownWaits.includes(wait))
    .map((wait) => endpointUrl + pathOf(wait));
  for (const [url, request] of openWaits) if (!wanted.includes(url)) request.abort();
  // Only the oldest is opened, so that several tabs do not take the same free place.
  const [next] = unreportedWaits();
  if (ownWaits.includes(next) && (health?.waiting ?? 0) < OPEN_WAITS_MAX) openWait(pathOf(next));
}

/** The response is not needed: `/health` shows when the wait has ended. @param {string} path */
async function openWait(path) {
  const url = endpointUrl + path;
  if (openWaits.has(url)) return;
  const request = new AbortController();
  openWaits.set(url, request);
  await callApi(path, { wait: OPEN_WAIT_S, signal: request.signal })
    .then((response) => response.arrayBuffer())
    .catch(() => sleep(REOPEN_MS));
  openWaits.delete(url);
}
