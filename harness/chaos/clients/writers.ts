/**
 * Writers append unique texts with an idempotency key and retry until acknowledged; a few appends
 * have no key and are tried once. Many attempts are coalesced into bulk requests (`coalescer.ts`).
 * Half of the appends have tags. A separate client trims the log.
 */
import type { Dice } from '../../server/support.ts';
import { MAX_MESSAGE_BYTES } from '../clusters/cluster-kinds.ts';
import {
  type Append,
  acknowledgedUpTo,
  brief,
  type Receipt,
  type Trim,
  type WriteConcern,
} from '../history.ts';
import { call, type JsonResponse, sleep } from '../http.ts';
import { type AttemptResult, randomTarget, unlessField } from './coalescer.ts';
import type { Workload } from './workload.ts';

/** The number of distinct `order:` tags, which are the keys of the ordered consumer. */
export const ORDERS = 16;

/** Appends in a loop, one or several at a time, until the run is closing. */
export async function write(run: Workload, client: string, dice: Dice): Promise<void> {
  for (let number = 1; !run.isClosing; number += 1) {
    while (run.isPaused && !run.isClosing) await sleep(10);
    if (run.isClosing) return;
    const w = randomW(run, dice);
    const count = dice.chance(0.4) ? dice.integer(2, 8) : 1;
    const names = Array.from({ length: count }, (_, index) => `${client}-${number}-${index}`);
    const appends = names.map((name) => append(run, randomAppend(run, name, w, dice), dice));
    await Promise.all(appends.concat(dice.chance(0.1) ? appendOversized(run, w, dice) : []));
    await sleep(dice.integer(0, 20));
  }
}

/** Records an append, and sends it until it has an outcome or the run ends. */
export async function append(run: Workload, append: Append, dice: Dice): Promise<void> {
  run.history.appends.push(append);
  for (const text of append.texts) run.texts.set(text, text);
  run.inFlight += 1;
  if (append.key === null) await tryOnce(run, append, dice);
  else await tryUntilAcknowledged(run, append, dice);
  run.inFlight -= 1;
}

/** Appends a batch of about 80 KB with `w: 'all'`. The returned record is updated as it proceeds. */
export function appendLargeBatch(run: Workload, dice: Dice): Append {
  const key = `large-${run.history.appends.length}`;
  const texts = Array.from({ length: 20 }, (_, index) =>
    `${key}.${index + 1} `.padEnd(MAX_MESSAGE_BYTES - 100, 'x'),
  );
  const batch: Append = {
    key,
    texts,
    w: 'all',
    firstSentAt: run.now(),
    receipts: [],
    outcome: 'open',
  };
  void append(run, batch, dice);
  return batch;
}

/**
 * Sends an append that must be rejected, next to others that wait. It is not recorded as an append,
 * so the checker reports a phantom if it reaches the log.
 */
async function appendOversized(run: Workload, w: WriteConcern, dice: Dice): Promise<void> {
  const { history, now } = run;
  const sentAt = now();
  const oversized = { key: 'too-large', texts: ['x'.repeat(MAX_MESSAGE_BYTES + 1)], w };
  const { status } = await run.coalescer.append(oversized, dice).catch(() => ({ status: 0 }));
  history.knowns.push({ what: 'a rejected append', since: sentAt, sentAt, at: now() });
  const detail = `HTTP ${status} for an oversized message`;
  if (isDone(status) || status === 202) history.findings.push({ name: 'bad response', detail });
}

export function randomW({ cluster }: Workload, dice: Dice): WriteConcern {
  if (dice.chance(0.6)) return dice.integer(1, cluster.members.length);
  return dice.pick(['majority', 'majority', 'all']);
}

function randomAppend({ now }: Workload, name: string, w: WriteConcern, dice: Dice): Append {
  const count = dice.chance(0.05) ? dice.integer(2, 20) : 1;
  const filler = dice.chance(0.05) ? ` ${dice.text(2000)}` : '';
  const texts = Array.from({ length: count }, (_, index) => {
    return `${name}${count > 1 ? `.${index + 1}` : ''}${filler}`;
  });
  return {
    key: dice.chance(0.95) ? name : null,
    texts,
    tags: dice.chance(0.5) ? texts.map(() => randomTags(dice)) : undefined,
    w,
    firstSentAt: now(),
    receipts: [],
    outcome: 'open',
  };
}

function randomTags(dice: Dice): string[] {
  return [
    ...(dice.chance(0.8) ? [`order:${dice.integer(1, ORDERS)}`] : []),
    ...(dice.chance(0.5) ? ['paid'] : []),
    ...(dice.chance(0.2) ? ['job'] : []),
  ];
}

/** Retries at random nodes until acknowledged. One ack in ten is ignored, to test deduplication. */
async function tryUntilAcknowledged(run: Workload, append: Append, dice: Dice): Promise<void> {
  while (!run.isOver) {
    const response = await attempt(run, append, dice);
    const status = response?.status ?? 0;
    const isTrimmed = status === 410 && run.history.isRetained;
    if ((isDone(status) && dice.chance(0.9)) || isTrimmed) {
      append.outcome = 'acknowledged';
      return;
    }
    const isKeyTaken = status === 422 && append.isKeyShared;
    if ((status === 412 && append.unless) || isKeyTaken) {
      append.outcome = 'conflict';
      return;
    }
    if (isImpossible(status)) {
      const detail = `HTTP ${status} for a valid append: ${JSON.stringify(response?.body)}`;
      run.history.findings.push({ name: 'bad response', detail });
    }
    await sleep(dice.integer(10, 200));
  }
}

/** Without a key, a retry would append a duplicate. */
async function tryOnce(run: Workload, append: Append, dice: Dice): Promise<void> {
  const response = await attempt(run, append, dice);
  if (response === null) return;
  if (isDone(response.status)) append.outcome = 'acknowledged';
  else if (response.status >= 400 && response.body?.appended === undefined)
    append.outcome = 'rejected';
}

function isDone(status: number): boolean {
  return status === 200 || status === 201;
}

/** Statuses that a valid request must never get, under any fault. */
export function isImpossible(status: number): boolean {
  return status >= 300 && ![503, 504, 507].includes(status);
}

async function attempt(run: Workload, append: Append, dice: Dice): Promise<JsonResponse | null> {
  const mayCoalesce = append.key !== null && append.texts.length === 1;
  const isCoalesced = mayCoalesce && dice.chance(0.7);
  const acknowledged = append.receipts.find(({ status }) => isDone(status));
  const sentAt = run.now();
  try {
    const response = await (isCoalesced
      ? run.coalescer.append(append, dice)
      : sendAlone(run, append, dice));
    const receipt = parseReceipt(response, run.now());
    if (receipt !== null) append.receipts.push(receipt);
    run.countStatus(String(response.status));
    return response;
  } catch {
    run.countStatus('none');
    return null; // No response: the append may or may not be in the log.
  } finally {
    const known = { what: `the retry of ${brief(append.texts[0])}`, sentAt, at: run.now() };
    if (acknowledged) run.history.knowns.push({ ...known, since: acknowledged.at });
  }
}

async function sendAlone(
  run: Workload,
  { key, texts, w, tags, unless }: Append,
  dice: Dice,
): Promise<AttemptResult> {
  const { url, timeoutMs, headers, ...origin } = randomTarget(run, dice);
  if (key !== null) headers['idempotency-key'] = `"${key}"`;
  const messages =
    texts.length === 1 ? { message: texts[0], tags: tags?.[0] } : { messages: texts, tags };
  const body = { ...messages, w, unless: unlessField(unless) };
  const response = await call(`${url}/messages`, { method: 'POST', headers, body, timeoutMs });
  return { ...response, ...origin };
}

function parseReceipt({ status, body, ...origin }: AttemptResult, at: number): Receipt | null {
  if (typeof body?.seq !== 'number' || !Array.isArray(body.acked)) return null;
  const { seq, epoch, acked, pending, count = 1 } = body;
  const { incarnation, takenAt } = origin;
  // The request may have been forwarded. The master is first in `acked`.
  const [node = origin.node] = acked;
  const route = { node, incarnation, mayBeForwarded: acked[0] !== origin.node };
  return { status, seq, epoch, count, acked, pending, at, takenAt, ...route };
}

/**
 * Trims the log repeatedly. Entries of appends that are still being retried are kept, because
 * trimming also drops their keys.
 */
export async function trim(run: Workload, dice: Dice): Promise<void> {
  while (!run.isClosing) {
    await sleep(dice.integer(50, 500));
    if (run.areTrimsHeld || run.now() < run.trimsResumeAt) continue;
    const keptFrom = acknowledgedUpTo(run.history) + 1;
    const before = dice.integer(Math.ceil(keptFrom / 2), keptFrom);
    const trim: Trim = { sentAt: run.now(), before, isDone: false };
    run.history.trims.push(trim);
    const url = `${run.cluster.url(dice.pick(run.candidates))}/messages?before=${before}`;
    const { status } = await call(url, { method: 'DELETE' }).catch(() => ({ status: 0 }));
    trim.isDone = status === 200;
  }
}
