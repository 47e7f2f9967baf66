/** What the charts show of the last three minutes: a sample a second, and how long each append of this page took. */

import { hasContact, health, isSilent, peersOf } from './cluster.js';

const SHOWN_MS = 180_000;
const ANSWERS_MAX = 2000;

/**
 * The figures of the charts for one second; `lags` are those of the secondaries that are heard.
 * @typedef {{atMs: number, length: number, appendsPerSecond: number | undefined, lags: Record<string, number>}} Sample
 */

/** @type {Sample[]} */
export const samples = [];
/** When each append of this page was answered, and how long that took in ms. @type {{atMs: number, value: number}[]} */
export const answerTimes = [];

/** An append of this page was answered. @param {number} tookMs */
export function noteAnswer(tookMs) {
  answerTimes.push({ atMs: performance.now(), value: tookMs });
  if (answerTimes.length > ANSWERS_MAX) answerTimes.shift();
}

/** Takes no sample while the page is hidden: browsers slow down its timers then. */
export function takeSample() {
  if (health === null || !hasContact || document.hidden) return;
  const [atMs, { length }, last] = [performance.now(), health, samples.at(-1)];
  const hasRate = last !== undefined && length >= last.length;
  const appendsPerSecond = hasRate
    ? (1000 * (length - last.length)) / (atMs - last.atMs)
    : undefined;
  // What a silent node lacks is not known.
  const answering = peersOf(health).filter((peer) => !isSilent(peer));
  const lags = Object.fromEntries(answering.map(({ id, lag }) => [id, lag]));
  samples.push({ atMs, length, appendsPerSecond, lags });
  while (atMs - samples[0].atMs > SHOWN_MS) samples.shift();
}
