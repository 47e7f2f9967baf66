/** Logs of several segments, and the reads and metrics that their tests compare. */
import assert from 'node:assert/strict';
import { append, type HasUrl, mustAppend, request } from '../../support/http/client.ts';

/** `count` distinct messages of about 1 KB and varying size, for the seqs from `from` onward. */
export function textsFrom(from: number, count: number): string[] {
  return Array.from({ length: count }, (_, index) => {
    const seq = from + index;
    return `message ${seq} "ä🌍"\n${'x'.repeat(900 + (seq % 200))}`;
  });
}

/**
 * Appends `count` messages to an empty log, in batches of 50 with the keys `batch-<first seq>`.
 * About 250 messages fill a small segment.
 */
export async function fill(master: HasUrl, count: number): Promise<string[]> {
  const texts = textsFrom(1, count);
  for (let at = 0; at < count; at += 50) {
    const batch = { messages: texts.slice(at, at + 50), w: 'all' };
    await mustAppend(master, batch, { 'idempotency-key': `batch-${at + 1}` });
  }
  return texts;
}

/** Retries the batch of `fill` that contains this seq. */
export function retryBatch(master: HasUrl, seq: number) {
  const first = seq - ((seq - 1) % 50);
  const batch = { messages: textsFrom(first, 50), w: 1 };
  return append(master, batch, { 'idempotency-key': `batch-${first}` });
}

/** A node's log as NDJSON, which includes seqs and times. */
export async function ndjson(node: HasUrl, query = ''): Promise<string> {
  const headers = { accept: 'application/x-ndjson' };
  const { status, body } = await request(`${node.url}/messages${query}`, { headers });
  assert.equal(status, 200);
  return body;
}

/** Compares large values without printing them, which would take minutes. */
export function assertSame(actual: unknown, expected: unknown, what: string): void {
  assert(JSON.stringify(actual) === JSON.stringify(expected), `${what} differs`);
}

/** The value of a metric without labels; `name` omits the prefix `replicated_log_`. */
export async function metric(node: HasUrl, name: string): Promise<number> {
  const { body } = await request(`${node.url}/metrics`);
  return Number(new RegExp(`^replicated_log_${name} (\\S+)$`, 'm').exec(body)?.[1]);
}
