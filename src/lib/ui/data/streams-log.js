/**
 * Detects a log that streams gateways write. One message from another client stops the compaction
 * of such a log. The detection inspects the messages that the table loads, and the first bytes of a
 * few others, so its cost does not depend on the size of the log.
 */

import { isAuthorized, tokenListeners } from './api.js';
import { health, isConnected, logStart, onCluster } from './cluster.js';
import { isDamaged, loadListeners, messageCache, requestRetained } from './message-cache.js';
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

/** Whether the current log contains a gateway's message. */
export let isStreamsLog = false;
/** Called when `isStreamsLog` changes. @type {(() => void)[]} */
export const streamsLogListeners = [];

/**
 * The sampling of one log: the last seq that it covers, and its first pass; null until that starts.
 * @typedef {{logId: string | null, checkedTo: number, firstPass: Promise<void> | null}} Sampling
 */

/** @type {Sampling} */
let sampling = { logId: null, checkedTo: 0, firstPass: null };
/** Resolves at the first health report, or when the first attempt to get it fails. */
const firstContact = new Promise((resolve) => onCluster(() => resolve(null)));

export function startStreamsDetection() {
  onCluster(checkLog);
  tokenListeners.push(checkLog);
  loadListeners.push((text) => {
    if (GATEWAY_MESSAGE.test(text)) setStreamsLog(true);
  });
}

/** Resolves when the log has been sampled once, or cannot be read. Never rejects. */
export async function untilLogSampled() {
  await firstContact;
  await sampling.firstPass;
}

/** @param {boolean} value */
function setStreamsLog(value) {
  if (value === isStreamsLog) return;
  isStreamsLog = value;
  for (const listener of streamsLogListeners) listener();
}

function checkLog() {
  const logId = health?.logId ?? null;
  if (logId === null || !isConnected || !isAuthorized()) return;
  if (logId !== sampling.logId) {
    sampling = { logId, checkedTo: 0, firstPass: null };
    setStreamsLog(false);
  }
  if (sampling.firstPass === null) sampling.firstPass = sampleLog(SAMPLE_DISTANCES);
  else resampleLog();
}

let isResampling = false;
const resampleLog = throttled(RESAMPLE_INTERVAL_MS, async () => {
  if (isResampling) return;
  isResampling = true;
  await untilLogSampled();
  // While the table follows the tail, it loads the new messages anyway.
  const length = health?.length ?? 0;
  if (sampling.checkedTo > 0 && messageCache.has(length)) sampling.checkedTo = length;
  else if (sampling.checkedTo > 0) await sampleLog([0]);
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
  const current = sampling;
  const [from, to] = [Math.max(logStart(), current.checkedTo + 1), health?.length ?? 0];
  const seqs = distances.flatMap((distance) => [from + distance, to - distance]);
  try {
    for (const seq of new Set([...seqs, Math.floor((from + to) / 2)])) {
      if (isStreamsLog || current !== sampling || !isConnected) return;
      if (seq < from || seq > to || isDamaged(seq)) continue;
      const isGateway = GATEWAY_MESSAGE.test(await prefixOfMessage(seq));
      if (isGateway && current === sampling) setStreamsLog(true);
    }
    current.checkedTo = to;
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
