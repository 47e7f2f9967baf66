/**
 * Chart data for the last three minutes: one sample per second, and the latency of each append from
 * this tab.
 */

import { hasContact, health, isSilent, peersOf } from './cluster.js';

const SHOWN_MS = 180_000;
const ANSWERS_MAX = 2000;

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
export const answerTimes = [];

/** Records the latency of an acknowledged append. @param {number} tookMs */
export function noteAnswer(tookMs) {
  answerTimes.push({ atMs: performance.now(), value: tookMs });
  if (answerTimes.length > ANSWERS_MAX) answerTimes.shift();
}

/** Takes a sample, unless the tab is hidden: browsers throttle the timers of hidden tabs. */
export function takeSample() {
  if (health === null || !hasContact || document.hidden) return;
  const [atMs, { length }, last] = [performance.now(), health, samples.at(-1)];
  const hasRate = last !== undefined && length >= last.length;
  const appendsPerSecond = hasRate
    ? (1000 * (length - last.length)) / (atMs - last.atMs)
    : undefined;
  // The lag of an unreachable node is unknown.
  const answering = peersOf(health).filter((peer) => !isSilent(peer));
  const lags = Object.fromEntries(answering.map(({ id, lag }) => [id, lag]));
  samples.push({ atMs, length, appendsPerSecond, lags });
  while (atMs - samples[0].atMs > SHOWN_MS) samples.shift();
}
