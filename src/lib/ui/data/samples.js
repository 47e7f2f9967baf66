/**
 * Chart data for the last three minutes: one sample per second, and the latency of each append from
 * this tab.
 */

import { health, isConnected, isUnreachable, peersOf } from './cluster.js';

const WINDOW_MS = 180_000;
const LATENCIES_MAX = 2000;

/**
 * One second of chart data. `lags` covers only the reachable nodes.
 * @typedef
 *   {{atMs: number, length: number, appendsPerSecond: number | undefined, lags: Record<string, number>}}
 *   Sample
 */

/** @type {Sample[]} */
export const samples = [];
/**
 * When each append from this tab was acknowledged, and its latency in ms.
 * @type {{atMs: number, value: number}[]}
 */
export const appendLatencies = [];

/** Records the latency of an acknowledged append. @param {number} tookMs */
export function recordLatency(tookMs) {
  appendLatencies.push({ atMs: performance.now(), value: tookMs });
  if (appendLatencies.length > LATENCIES_MAX) appendLatencies.shift();
}

/** Takes a sample, unless the tab is hidden: browsers throttle the timers of hidden tabs. */
export function takeSample() {
  if (health === null || !isConnected || document.hidden) return;
  const [atMs, { length }, last] = [performance.now(), health, samples.at(-1)];
  const hasRate = last !== undefined && length >= last.length;
  const appendsPerSecond = hasRate
    ? (1000 * (length - last.length)) / (atMs - last.atMs)
    : undefined;
  // The lag of an unreachable node is unknown.
  const reachable = peersOf(health).filter((peer) => !isUnreachable(peer));
  const lags = Object.fromEntries(reachable.map(({ id, lag }) => [id, lag]));
  samples.push({ atMs, length, appendsPerSecond, lags });
  while (atMs - samples[0].atMs > WINDOW_MS) samples.shift();
}
