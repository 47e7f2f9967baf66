/**
 * A minimal secondary. It stores each message once and in the master's order, however often and in
 * whatever order the messages arrive. docs/internals/reading-path.md explains it.
 */
import type { IncomingMessage } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { HttpError, logEvent, type Reply, readJson, readSetting, serve } from './shared.ts';

/** The message with seq n is at index n - 1, so the log never has a gap. */
const log: string[] = [];
/** Messages that arrived before a predecessor, by seq. Neither reads nor acks include them. */
const heldBack = new Map<number, string>();
const faults = { delayMs: 0, errorRate: 0, errorAfterApplyRate: 0, reorder: false };
let isNextOvertaking = false;

function apply(seq: number, message: string): void {
  if (seq <= log.length || heldBack.has(seq)) {
    logEvent('duplicate', { seq });
    return;
  }
  heldBack.set(seq, message);
  if (seq > log.length + 1) logEvent('held-back', { seq });
  for (let next = log.length + 1; heldBack.has(next); next += 1) {
    log.push(heldBack.get(next) as string);
    heldBack.delete(next);
    logEvent('append', { seq: next });
  }
}

/** Handles a message from the master. The response is the ack: the length of the log. */
async function receive(request: IncomingMessage): Promise<Reply> {
  const { seq, message } = await readJson(request, ['seq', 'message']);
  if (typeof seq !== 'number' || !Number.isInteger(seq) || seq < 1 || typeof message !== 'string')
    throw new HttpError(400, 'bad-request', 'seq must be an integer from 1, and message a string');
  await injectDelay();
  injectError(faults.errorRate, 'before the message was stored');
  apply(seq, message);
  injectError(faults.errorAfterApplyRate, 'after the message was stored');
  return [200, { length: log.length }];
}

/** With `reorder`, every second message skips the delay, and so overtakes the one before it. */
async function injectDelay(): Promise<void> {
  const isOvertaking = faults.reorder && isNextOvertaking;
  isNextOvertaking = faults.reorder && !isOvertaking;
  const arrivedAt = Date.now();
  // Short sleeps, so that a new `delayMs` also applies to the messages that are already waiting.
  while (!isOvertaking && Date.now() < arrivedAt + faults.delayMs) await sleep(10);
}

function injectError(rate: number, when: string): void {
  if (Math.random() < rate) throw new HttpError(500, 'injected-fault', `injected error ${when}`);
}

async function setFaults(request: IncomingMessage): Promise<Reply> {
  if (process.env.FAULT_INJECTION !== 'true')
    throw new HttpError(404, 'not-found', 'faults are disabled; set FAULT_INJECTION=true');
  const changed = { ...faults, ...(await readJson(request, Object.keys(faults))) };
  const isRate = (rate: unknown) => typeof rate === 'number' && rate >= 0 && rate <= 1;
  if (!Number.isInteger(changed.delayMs) || changed.delayMs < 0)
    throw new HttpError(400, 'bad-request', 'delayMs must be an integer from 0');
  if (!isRate(changed.errorRate) || !isRate(changed.errorAfterApplyRate))
    throw new HttpError(400, 'bad-request', 'an error rate must be a number from 0 to 1');
  if (typeof changed.reorder !== 'boolean')
    throw new HttpError(400, 'bad-request', 'reorder must be true or false');
  logEvent('faults-set', Object.assign(faults, changed));
  return [200, faults];
}

serve(readSetting('PORT', 8081, 0, 65535), {
  'GET /messages': () => [200, log],
  'GET /health': () => [200, { status: 'ok', length: log.length, held: heldBack.size }],
  'POST /replicate': receive,
  'PUT /faults': setFaults,
});
