/**
 * Detects a log that streams gateways write. One message from another client stops the compaction
 * of such a log. The detection inspects the messages that the table loads, and the first bytes of a
 * few others, so its cost does not depend on the size of the log.
 */

import { tokenListeners } from './api.js';
import { health, isConnected, logStart, onCluster } from './cluster.js';
import {
  isDamaged,
  loadListeners,
  messageCache,
  readObstacle,
  requestRetained,
} from './message-cache.js';
import { throttled } from './throttle.js';

/** The prefix of every message of a gateway, in any format version (`streams/commands.ts`). */
const GATEWAY_MESSAGE = /^streams\/\d+[ <|>]/;
/** The sampled distances from both ends of the log. Foreign messages may be at either end. */
const SAMPLE_DISTANCES = [0, 1, 4, 16, 256];
/** A sample's download is cancelled after this many bytes. */
const SAMPLE_BYTES = 1024;
const SAMPLE_TIMEOUT_MS = 10_000;
/** How often new messages that the table has not loaded are sampled, in ms. */
const RESAMPLE_INTERVAL_MS = 1000;

/** Whether the log contains a gateway's message. */
export let isStreamsLog = false;
/** Called when `isStreamsLog` becomes true. @type {(() => void)[]} */
export const streamsLogListeners = [];

/** The last seq that the samples cover. */
let sampledTo = 0;
/** Null until the log can be read. @type {Promise<void> | null} */
let firstSampling = null;
/** Resolves at the first health report, or when the first attempt to get it fails. */
const firstContact = new Promise((resolve) => onCluster(() => resolve(null)));

export function startStreamsDetection() {
  onCluster(checkLog);
  tokenListeners.push(checkLog);
  loadListeners.push(inspectMessage);
}

/** Resolves when the log has been sampled once, or cannot be read. Never rejects. */
export async function untilLogSampled() {
  await firstContact;
  await firstSampling;
}

/** @param {string} text a message, or its first characters */
function inspectMessage(text) {
  if (isStreamsLog || !GATEWAY_MESSAGE.test(text)) return;
  isStreamsLog = true;
  for (const listener of streamsLogListeners) listener();
}

function checkLog() {
  if (readObstacle() !== '') return;
  if (firstSampling === null) firstSampling = sampleLog(SAMPLE_DISTANCES);
  else resampleLog();
}

let isResampling = false;
const resampleLog = throttled(RESAMPLE_INTERVAL_MS, async () => {
  if (isResampling) return;
  isResampling = true;
  await untilLogSampled();
  // While the table follows the tail, it loads the new messages anyway.
  const length = health?.length ?? 0;
  if (sampledTo > 0 && messageCache.has(length)) sampledTo = length;
  else if (sampledTo > 0) await sampleLog([0]);
  else if (!isTableComplete(length)) await sampleLog(SAMPLE_DISTANCES);
  isResampling = false;
});

/** Whether the table has loaded both ends of the log. @param {number} length */
function isTableComplete(length) {
  return messageCache.has(logStart()) && messageCache.has(length);
}

/**
 * Samples the middle of the unchecked messages, and those at these distances from their ends. After
 * a failed request they stay unchecked, and the next health report starts another attempt.
 * @param {number[]} distances
 */
async function sampleLog(distances) {
  const [from, to] = [Math.max(logStart(), sampledTo + 1), health?.length ?? 0];
  const seqs = distances.flatMap((distance) => [from + distance, to - distance]);
  try {
    for (const seq of new Set([...seqs, Math.floor((from + to) / 2)])) {
      if (isStreamsLog || !isConnected) return;
      if (seq < from || seq > to || isDamaged(seq)) continue;
      inspectMessage(await prefixOfMessage(seq));
    }
    sampledTo = to;
  } catch {
    // The cluster status reports an unreachable node.
  }
}

/** The first characters of a message, still JSON-escaped. @param {number} seq */
async function prefixOfMessage(seq) {
  const signal = AbortSignal.timeout(SAMPLE_TIMEOUT_MS);
  const reader = (await requestRetained('limit=1', { from: seq, signal })).body?.getReader();
  /** @type {number[]} */
  const bytes = [];
  while (bytes.length < SAMPLE_BYTES) {
    const chunk = await reader?.read();
    if (chunk?.done !== false) break;
    bytes.push(...chunk.value.subarray(0, SAMPLE_BYTES));
  }
  await reader?.cancel();
  return String.fromCharCode(...bytes).replace(/^\[\s*"/, '');
}
