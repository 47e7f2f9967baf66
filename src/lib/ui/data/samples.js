/**
 * Chart data for the last three minutes: one sample per second, and the latency of each append from
 * this tab.
 */

import { health, isConnected, isLengthKnown, nodeViews } from './cluster.js';

export const WINDOW_MS = 180_000;
const LATENCIES_MAX = 2000;

/**
 * One second of chart data. Unknown values are undefined, or missing from `lags`.
 * @typedef
 *   {{atMs: number, length: number | undefined, appendsPerSecond: number | undefined, lags: Record<string, number>}}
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
  if (health === null || document.hidden) return;
  const atMs = performance.now();
  const last = samples.at(-1);
  const isKnown = isConnected && isLengthKnown();
  const length = isKnown ? health.length : undefined;
  const appendsPerSecond =
    length !== undefined && last?.length !== undefined && length >= last.length
      ? (1000 * (length - last.length)) / (atMs - last.atMs)
      : undefined;
  // The lag in `/health` is the whole log until a new master has the node's first ack, so this uses
  // the last known length. A node that is down keeps that length.
  const reported = nodeViews().filter(
    ({ peer, progress }) => isKnown && peer !== null && !progress.isLowerBound,
  );
  const lags = Object.fromEntries(
    reported.map(({ id, progress }) => [id, Math.max(0, (length ?? 0) - progress.visible)]),
  );
  samples.push({ atMs, length, appendsPerSecond, lags });
  while (atMs - samples[0].atMs > WINDOW_MS) samples.shift();
}
