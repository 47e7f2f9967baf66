/** Fills the log of an earlier build, and checks that current nodes serve it byte for byte. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { SMALL_SEGMENT_BYTES } from '../../harness/support/disk/segment-files.ts';
import {
  append,
  assertStatus,
  type HasUrl,
  health,
  request,
  type TestResponse,
} from '../../harness/support/http/client.ts';
import { range } from '../../harness/support/range.ts';
import { DEADLINE_MS, waitFor } from '../../harness/support/wait.ts';
import type { Build } from './build.ts';

const APPENDS: readonly (readonly [texts: string[], key?: string])[] = [
  [['']],
  [['Grüße 🌍 "\\/ \u0000\u001f\u2028 日本語'], 'a key with "signs" ~!'],
  [['a', '', 'line\nbreak', '{"seq":1,"message":"x","crc":"00000000"}'], 'batch'],
  [['no', 'key']],
  [range(1, 2000).map((n) => `${n} ä`), 'large batch'],
];
/** A batch that fills a small segment, so that the node seals it. */
const FILLER = range(1, 8).map(() => 'x'.repeat(SMALL_SEGMENT_BYTES / 8));
/** Keys like those of the JavaScript client, and enough for an index to store them as a range. */
const COUNTED_KEYS = range(1, 40).map(
  (n) => `0badcafe-0000-4000-8000-0000${n.toString(16).padStart(8, '0')}`,
);
/** Beyond the first segment, so that the trim removes one file and a part of the next. */
const START = FILLER.length + 2;

const read = (node: HasUrl, query: string) =>
  request(`${node.url}/messages${query}`, { headers: { accept: 'application/x-ndjson' } });

/** A master is read-only until its first heartbeat succeeds, and while a busy machine delays them. */
async function appendWhenWritable(...args: Parameters<typeof append>): Promise<TestResponse> {
  // Not `waitFor`, which would abandon a slow append and send it again.
  const deadline = performance.now() + DEADLINE_MS;
  for (;;) {
    const response = await append(...args);
    if (response.body.type !== '/problems/read-only' || performance.now() > deadline)
      return response;
    await sleep(100);
  }
}

/** An append with an idempotency key, and the seq that it got. */
interface KeyedAppend {
  readonly body: object;
  readonly headers: object;
  readonly seq: number;
}

export interface StoredLog {
  readonly logId: string;
  readonly hasTags: boolean;
  readonly keyed: readonly KeyedAppend[];
  /** The responses of the earlier build, by query. */
  readonly reads: Readonly<Record<string, string>>;
}

/** Appends to two nodes. */
export async function appendToBoth(
  master: HasUrl,
  messages: string[],
  key?: string,
  fields = {},
): Promise<KeyedAppend[]> {
  const body = { messages, w: 2, ...fields };
  const headers = key === undefined ? {} : { 'idempotency-key': JSON.stringify(key) };
  const { seq } = await assertStatus('201 ok', appendWhenWritable(master, body, headers));
  return key === undefined ? [] : [{ body, headers, seq }];
}

/** Writes several segments with every kind of entry that the build supports, and trims. */
export async function fillLog(build: Build, master: HasUrl): Promise<KeyedAppend[]> {
  const keyed: KeyedAppend[] = [];
  const hasTags = build.supports('replicated-log/2 with tags');
  const add = async (messages: string[], key?: string, tags?: string[]) =>
    keyed.push(...(await appendToBoth(master, messages, key, hasTags ? { tags } : {})));
  await add(FILLER);
  await add(['trimmed', 'retained']);
  for (const [texts, key] of APPENDS) await add(texts, key);
  for (const [index, key] of COUNTED_KEYS.entries())
    await add([`event ${index}`], key, [`order:${index % 4}`, index < 20 ? 'paid' : 'größe:1']);
  await add(FILLER, 'filler');
  await add(['in the next segment'], 'next', ['order:2', 'paid']);
  if (!build.supports('replicated-log/2')) return keyed;
  await waitFor('the trim', async () => {
    const { body } = await request(`${master.url}/messages?before=${START}`, { method: 'DELETE' });
    return body.start === START;
  });
  return keyed;
}

/** Records what the earlier build serves. */
export async function recordLog(
  build: Build,
  master: HasUrl,
  keyed: readonly KeyedAppend[],
): Promise<StoredLog> {
  const queries = ['', '?from=1000&limit=3'];
  if (build.supports('replicated-log/2 with time records')) {
    const { time } = JSON.parse((await read(master, '?from=2030&limit=1')).body);
    queries.push(`?since=${time}`);
  }
  const hasTags = build.supports('replicated-log/2 with tags');
  if (hasTags)
    queries.push('?tags=paid', `?tags=order:1,${encodeURIComponent('größe:1')}&tags=order:2`);
  const reads: Record<string, string> = {};
  for (const query of queries) {
    const { status, body } = await read(master, query);
    assert(status === 200 && body !== '', `${query} returns ${status} ${JSON.stringify(body)}`);
    reads[query] = body;
  }
  return { logId: (await health(master)).logId, hasTags, keyed, reads };
}

/** Asserts that a node serves what was recorded. Later entries may follow. */
export async function assertServes(node: HasUrl, { logId, reads }: StoredLog): Promise<void> {
  assert.equal((await health(node)).logId, logId);
  for (const [query, before] of Object.entries(reads)) {
    const { body } = await read(node, query);
    assert.equal(`${body}`.slice(0, before.length), before, `GET /messages${query} differs`);
  }
}

/** Asserts that the stored keys deduplicate appends, and that the stored tags fail a condition. */
export async function assertAppendsAreChecked(master: HasUrl, log: StoredLog): Promise<void> {
  for (const { body, headers, seq } of log.keyed) {
    const again = await appendWhenWritable(master, body, headers);
    assert.deepEqual([again.status, again.body.seq], [200, seq], JSON.stringify(headers));
  }
  if (!log.hasTags) return;
  const conditional = { message: 'again', unless: { tags: ['order:3'] } };
  await assertStatus('412 conflict', appendWhenWritable(master, conditional));
}
