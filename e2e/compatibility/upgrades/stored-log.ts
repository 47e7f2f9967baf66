/** Fills the log of an earlier version, and checks that current nodes serve it byte for byte. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Format, supports } from '../../../harness/releases/history.ts';
import { SMALL_SEGMENT_BYTES } from '../../../harness/support/disk/segment-files.ts';
import {
  append,
  assertStatus,
  type HasUrl,
  health,
  request,
  type TestResponse,
} from '../../../harness/support/http/client.ts';
import { range } from '../../../harness/support/range.ts';
import { DEADLINE_MS, waitFor } from '../../../harness/support/wait.ts';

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

export class StoredLog {
  readonly #revision: string;
  readonly #keyed: { body: object; headers: object; seq: number }[] = [];
  /** The responses of the earlier version, by query. */
  readonly #reads = new Map<string, string>();
  #logId = '';

  /** @param commit the version that writes the log */
  constructor(revision: string) {
    this.#revision = revision;
  }

  #supports(format: Format): boolean {
    return supports(this.#revision, format);
  }

  async append(master: HasUrl, messages: string[], key?: string, fields = {}): Promise<void> {
    const body = { messages, w: 2, ...fields };
    const headers = key === undefined ? {} : { 'idempotency-key': JSON.stringify(key) };
    const { seq } = await assertStatus('201 ok', appendWhenWritable(master, body, headers));
    if (key !== undefined) this.#keyed.push({ body, headers, seq });
  }

  /** Writes several segments with every kind of entry that the version supports, and trims. */
  async fill(master: HasUrl): Promise<void> {
    await this.append(master, FILLER);
    await this.append(master, ['trimmed', 'retained']);
    for (const [texts, key] of APPENDS) await this.append(master, texts, key);
    const hasTags = this.#supports('replicated-log/2 with tags');
    for (const [index, key] of COUNTED_KEYS.entries()) {
      const tags = [`order:${index % 4}`, index < 20 ? 'paid' : 'größe:1'];
      await this.append(master, [`event ${index}`], key, hasTags ? { tags } : {});
    }
    await this.append(master, FILLER, 'filler');
    const tags = ['order:2', 'paid'];
    await this.append(master, ['in the next segment'], 'next', hasTags ? { tags } : {});
    if (!this.#supports('replicated-log/2')) return;
    await waitFor('the trim', async () => {
      const { body } = await request(`${master.url}/messages?before=${START}`, {
        method: 'DELETE',
      });
      return body.start === START;
    });
  }

  /** Records what the earlier version serves. */
  async record(master: HasUrl): Promise<void> {
    const queries = ['', '?from=1000&limit=3'];
    if (this.#supports('replicated-log/2 with time records')) {
      const { time } = JSON.parse((await read(master, '?from=2030&limit=1')).body);
      queries.push(`?since=${time}`);
    }
    if (this.#supports('replicated-log/2 with tags'))
      queries.push('?tags=paid', `?tags=order:1,${encodeURIComponent('größe:1')}&tags=order:2`);
    for (const query of queries) {
      const { status, body } = await read(master, query);
      assert(status === 200 && body !== '', `${query} returns ${status} ${JSON.stringify(body)}`);
      this.#reads.set(query, body);
    }
    this.#logId = (await health(master)).logId;
  }

  /** Asserts that a node serves what was recorded. Later entries may follow. */
  async assertServedBy(node: HasUrl, logId = this.#logId): Promise<void> {
    assert.equal((await health(node)).logId, logId);
    for (const [query, before] of this.#reads) {
      const { body } = await read(node, query);
      assert.equal(`${body}`.slice(0, before.length), before, `GET /messages${query} differs`);
    }
  }

  /** Asserts that the stored keys deduplicate appends, and that the stored tags fail a condition. */
  async assertAppendsAreChecked(master: HasUrl): Promise<void> {
    for (const { body, headers, seq } of this.#keyed) {
      const again = await appendWhenWritable(master, body, headers);
      assert.deepEqual([again.status, again.body.seq], [200, seq], JSON.stringify(headers));
    }
    if (!this.#supports('replicated-log/2 with tags')) return;
    const conditional = { message: 'again', unless: { tags: ['order:3'] } };
    await assertStatus('412 conflict', appendWhenWritable(master, conditional));
  }
}
