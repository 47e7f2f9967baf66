/**
 * A minimal master. It orders the messages, replicates them, and responds to each client once `w`
 * nodes have stored its message. docs/internals/reading-path.md explains it, and what it can lose.
 */
import { EventEmitter, once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Reply } from './shared.ts';
import {
  exitWith,
  formatError,
  HttpError,
  logEvent,
  readJson,
  readSetting,
  serve,
} from './shared.ts';

const HEARTBEAT_INTERVAL_MS = readSetting('HEARTBEAT_INTERVAL_MS', 1000);
const HEARTBEAT_TIMEOUT_MS = readSetting('HEARTBEAT_TIMEOUT_MS', 1000);
const SUSPECTED_AFTER_MISSES = readSetting('SUSPECTED_AFTER_MISSES', 1);
const UNHEALTHY_AFTER_MISSES = readSetting('UNHEALTHY_AFTER_MISSES', 3);
const REPLICATION_TIMEOUT_MS = readSetting('REPLICATION_TIMEOUT_MS', 10_000);
const BACKOFF_BASE_MS = readSetting('BACKOFF_BASE_MS', 50);
const BACKOFF_MAX_MS = readSetting('BACKOFF_MAX_MS', 5000);
const MESSAGE_BYTES_MAX = 1024 * 1024;
/** Only this many messages past a secondary's length are sent, as each needs a connection. */
const WINDOW = 16;
const LOGGED_REASONS_MAX = 10;

interface Secondary {
  readonly id: string;
  readonly url: string;
  /** The log length that it reported last: it has stored the messages from 1 to `length`. */
  length: number;
  /** Consecutive heartbeats without a response. */
  misses: number;
  /** The seqs for which `deliver` is running. */
  readonly sending: Set<number>;
  /** Aborted and replaced when a heartbeat succeeds after a miss. That ends every backoff. */
  wakeUp: AbortController;
}

/** The message with seq n is at index n - 1. */
const log: string[] = [];
const secondaries = (process.env.SECONDARIES ?? '').split(',').filter(Boolean).map(parseSecondary);
const nodeIds = ['master', ...secondaries.map(({ id }) => id)];
if (new Set(nodeIds).size < nodeIds.length) exitWith('SECONDARIES has the same name twice');
/** Emits `ack` whenever a secondary reports its length. Every blocked append listens to it. */
const acks = new EventEmitter().setMaxListeners(0);

function parseSecondary(entry: string): Secondary {
  const [, name, url] = /^(?:([\w.-]+)=)?(http:\/\/[^/]+)\/?$/.exec(entry.trim()) ?? [];
  if (url === undefined || !URL.canParse(url))
    exitWith(`each entry of SECONDARIES must be [name=]http://host:port; got '${entry}'`);
  // A secondary is Unhealthy until its first response.
  const state = { length: 0, misses: UNHEALTHY_AFTER_MISSES, sending: new Set<number>() };
  return { id: name ?? new URL(url).host, url, ...state, wakeUp: new AbortController() };
}

async function append(request: IncomingMessage): Promise<Reply> {
  const { message, w } = await readAppend(request);
  const { required, available } = countQuorum();
  if (available < required) {
    const detail = `no quorum: appends need ${required} available nodes; available: ${available}`;
    throw new HttpError(503, 'read-only', detail);
  }
  const seq = log.push(message);
  logEvent('append', { seq, w });
  for (const secondary of secondaries) sendMissing(secondary);
  while (listAcked(seq).length < w) await once(acks, 'ack');
  const acked = listAcked(seq);
  logEvent('write-concern-reached', { seq, w, acked });
  return [201, { seq, w, acked, pending: nodeIds.filter((id) => !acked.includes(id)) }];
}

async function readAppend(request: IncomingMessage) {
  const { message, w = nodeIds.length } = await readJson(request, ['message', 'w']);
  if (typeof message !== 'string')
    throw new HttpError(400, 'bad-request', 'message must be a string');
  if (Buffer.byteLength(message) > MESSAGE_BYTES_MAX)
    throw new HttpError(413, 'content-too-large', `message exceeds ${MESSAGE_BYTES_MAX} bytes`);
  if (typeof w !== 'number' || !Number.isInteger(w) || w < 1 || w > nodeIds.length)
    throw new HttpError(400, 'bad-w', `w must be an integer from 1 to ${nodeIds.length}`);
  return { message, w };
}

/** The nodes that have stored this message. */
function listAcked(seq: number): string[] {
  return ['master', ...secondaries.filter(({ length }) => length >= seq).map(({ id }) => id)];
}

/** Starts the delivery of the messages that the secondary lacks, and does not wait for it. */
function sendMissing(secondary: Secondary): void {
  if (!isAvailable(secondary)) return;
  const last = Math.min(log.length, secondary.length + WINDOW);
  for (let seq = secondary.length + 1; seq <= last; seq += 1) {
    if (!secondary.sending.has(seq)) void deliver(secondary, seq);
  }
}

/** Sends one message again and again, until the secondary has stored it or is Unhealthy. */
async function deliver(secondary: Secondary, seq: number): Promise<void> {
  secondary.sending.add(seq);
  const body = JSON.stringify({ seq, message: log[seq - 1] });
  const post = { method: 'POST', headers: { 'content-type': 'application/json' }, body };
  for (let failures = 1; secondary.length < seq && isAvailable(secondary); failures += 1) {
    // Read before the attempt, so that a wake-up during the attempt is not lost.
    const { signal } = secondary.wakeUp;
    const retryInMs = Math.round(
      Math.random() * Math.min(BACKOFF_MAX_MS, BACKOFF_BASE_MS * 2 ** (failures - 1)),
    );
    try {
      await call(secondary, '/replicate', REPLICATION_TIMEOUT_MS, post);
    } catch (error) {
      const reason = formatError(error);
      logEvent('replication-failed', { secondary: secondary.id, seq, reason, failures, retryInMs });
    }
    // A message that is only held back is also sent again, because a restart would lose it.
    if (secondary.length < seq) await sleep(retryInMs, null, { signal }).catch(() => {});
    if (signal.aborted) failures = 0;
  }
  secondary.sending.delete(seq);
}

/** Sends a request, and records the length in the response. Throws on an error or a timeout. */
async function call(secondary: Secondary, path: string, timeoutMs: number, init?: RequestInit) {
  const signal = AbortSignal.timeout(timeoutMs);
  const response = await fetch(secondary.url + path, { ...init, signal });
  const text = await response.text();
  if (!response.ok) throw new Error(`HTTP ${response.status}: ${text.slice(0, 200).trim()}`);
  const { length } = { ...JSON.parse(text) }; // The copy omits the length of a string or an array.
  if (typeof length !== 'number') throw new Error('the response has no length');
  // The length falls after a restart, or if two responses swap. Sending again is safe in both cases.
  secondary.length = length;
  acks.emit('ack');
  sendMissing(secondary);
}

async function sendHeartbeats(secondary: Secondary): Promise<never> {
  const { id, url } = secondary;
  /** Each reason is logged once per outage, so that a long outage does not flood the log. */
  const reasons = new Set<string>();
  while (true) {
    const from = getStatus(secondary);
    try {
      await call(secondary, '/health', HEARTBEAT_TIMEOUT_MS);
      if (secondary.misses > 0) resumeRetries(secondary);
      reasons.clear();
    } catch (error) {
      secondary.misses += 1;
      const reason = formatError(error);
      if (!reasons.has(reason) && reasons.size < LOGGED_REASONS_MAX) {
        reasons.add(reason);
        logEvent('heartbeat-missed', { secondary: id, url, reason });
      }
    }
    const to = getStatus(secondary);
    if (to !== from) logEvent('secondary-status', { secondary: id, from, to });
    await sleep(HEARTBEAT_INTERVAL_MS);
  }
}

/** Marks the secondary Healthy, wakes the deliveries in a backoff, and restarts those that ended. */
function resumeRetries(secondary: Secondary): void {
  secondary.misses = 0;
  secondary.wakeUp.abort();
  secondary.wakeUp = new AbortController();
  sendMissing(secondary);
}

function getStatus({ misses }: Secondary): 'Healthy' | 'Suspected' | 'Unhealthy' {
  if (misses >= UNHEALTHY_AFTER_MISSES) return 'Unhealthy';
  return misses >= SUSPECTED_AFTER_MISSES ? 'Suspected' : 'Healthy';
}

const isAvailable = (secondary: Secondary) => getStatus(secondary) !== 'Unhealthy';

/** A quorum is a majority of the nodes. The master counts itself. */
function countQuorum() {
  const available = 1 + secondaries.filter(isAvailable).length;
  return { required: Math.floor(nodeIds.length / 2) + 1, available };
}

function reportHealth(): Reply {
  const quorum = countQuorum();
  const statuses = secondaries.map((node) => ({ id: node.id, status: getStatus(node) }));
  let status = statuses.every((node) => node.status === 'Healthy') ? 'ok' : 'degraded';
  if (quorum.available < quorum.required) status = 'read-only';
  const waiting = acks.listenerCount('ack');
  return [200, { status, length: log.length, waiting, quorum, secondaries: statuses }];
}

serve(readSetting('PORT', 8080, 0, 65535), {
  'POST /messages': append,
  'GET /messages': () => [200, log],
  'GET /health': reportHealth,
});
for (const secondary of secondaries) void sendHeartbeats(secondary);
