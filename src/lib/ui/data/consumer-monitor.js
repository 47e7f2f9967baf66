/**
 * The last known status of each consumer, and its history for the charts. Counting a backlog costs
 * the master a search, so the list is polled less often while it is not shown.
 */

/** @import { ConsumerStatus } from './responses.d.ts' */
import { consumersObstacle, fetchConsumers, mayHaveConsumers } from './consumers.js';
import { probeRights } from './rights.js';

export const CONSUMER_WINDOW_MS = 600_000;
/** The throughput is the average over at most this time, because workers acknowledge in bursts. */
const THROUGHPUT_SPAN_MS = 5500;
/** Polls that follow an action come sooner than this, and add no sample. */
const SAMPLE_GAP_MS_MIN = 500;
/** The least time between two polls while only the alert needs them, in ms. More would leave gaps in the charts. */
const ALERT_POLL_MS = 3500;

/**
 * @typedef
 *   {{atMs: number, backlog: number, delayed: number, acked: number, ackedPerSecond: number | undefined}}
 *   ConsumerSample
 */

/** Null until the first list has arrived. @type {ConsumerStatus[] | null} */
export let consumerList = null;
/** Why the last poll failed; empty if it succeeded. */
export let consumersProblem = '';
/** @type {Map<string, ConsumerSample[]>} */
export let consumerSamples = new Map();
/** Called after each poll. @type {(() => void)[]} */
export const consumerListeners = [];
/** @type {Promise<void> | null} */
let runningPoll = null;
let nextAlertPollAt = 0;

/** @param {string} name */
export function findConsumer(name) {
  return consumerList?.find((consumer) => consumer.name === name);
}

/**
 * Adds a sample, and drops those that have left the window.
 * @param {ConsumerSample[]} history @param {ConsumerStatus} consumer @param {number} atMs
 */
export function addSample(history, { backlog, delayed, acked }, atMs) {
  if (atMs - (history.at(-1)?.atMs ?? Number.NEGATIVE_INFINITY) < SAMPLE_GAP_MS_MIN) return history;
  const base = history.find((sample) => atMs - sample.atMs <= THROUGHPUT_SPAN_MS);
  // The count can fall after a crash, or when the consumer is created again.
  const ackedPerSecond =
    base !== undefined && acked >= base.acked
      ? (1000 * (acked - base.acked)) / (atMs - base.atMs)
      : undefined;
  history.push({ atMs, backlog, delayed, acked, ackedPerSecond });
  while (atMs - history[0].atMs > CONSUMER_WINDOW_MS) history.shift();
  return history;
}

async function updateConsumers() {
  const result = await fetchConsumers();
  consumersProblem = typeof result === 'string' ? result : '';
  if (typeof result !== 'string') {
    const atMs = performance.now();
    if (result.length > 0) await probeRights();
    consumerList = result;
    consumerSamples = new Map(
      result.map((one) => [one.name, addSample(consumerSamples.get(one.name) ?? [], one, atMs)]),
    );
  }
  for (const listener of consumerListeners) listener();
}

/** Fetches the list, unless a request is already running. */
export function pollConsumers() {
  runningPoll ??= updateConsumers().finally(() => {
    runningPoll = null;
  });
  return runningPoll;
}

/** Polls for the alert, if that is due. It requests no list until the log has a consumer. */
export async function pollForAlert() {
  if (performance.now() < nextAlertPollAt || consumersObstacle() !== '') return;
  nextAlertPollAt = performance.now() + ALERT_POLL_MS;
  if (consumerList !== null || (await mayHaveConsumers())) await pollConsumers();
}

/** Fetches the list after a change. A request that is already running may predate the change. */
export async function reloadConsumers() {
  await runningPoll;
  await pollConsumers();
}
