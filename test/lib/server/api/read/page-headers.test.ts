/** The `Log-*` headers describe the body of a response, even if the log changes while that is built. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { serveSecondary } from '../../../../../harness/server/replication/secondary-server.ts';
import { messages, mustAppend, request } from '../../../../../harness/support/http/client.ts';
import { ConsumerAt } from '../../../../../harness/support/http/consumers.ts';
import { startCluster } from '../../../../../harness/support/nodes/local.ts';
import { ConsumerTurns } from '../../../../../src/lib/server/api/consumers/turns.ts';
import { packMessages } from '../../../../../src/lib/server/core/log/messages.ts';

const EPOCHS = [{ epoch: 1, writer: '', firstSeq: 1 }];

/** Serves three committed matches, and searches one entry per step. */
async function serveMatches(t: TestContext) {
  const node = await serveSecondary(t);
  const { log } = node.core;
  const append = () => {
    const seq = log.length + 1;
    const messages = { ...packMessages([`${seq}`]), tags: ['a'] };
    node.feed(1, seq, [], { messages, committed: seq, epochs: EPOCHS });
  };
  while (log.length < 3) append();
  /** Reads a page, and calls `change` before the second step of its search. */
  const readDuring = async (query: string, change: () => void) => {
    let steps = 0;
    t.mock.method(log, 'findTagSpan', (seq: number) => {
      steps += 1;
      if (steps === 2) change();
      return { from: seq, to: seq, mayMatch: true };
    });
    const { body, headers } = await request(`${node.url}/messages?${query}`);
    const [start, length, committed] = ['start', 'length', 'committed'].map((name) =>
      Number(headers.get(`log-${name}`)),
    );
    return { body, start, length, committed };
  };
  return { log, append, readDuring };
}

describe('a filtered page', () => {
  const WHOLE = { body: ['1', '2', '3'], start: 1, length: 3, committed: 3 };

  for (const query of [
    'tags=a',
    'tags=a&readConcern=majority',
    'tags=a&last=9',
    'tags=a&limit=9',
  ]) {
    it(`of ?${query} does not count a match that arrives during its search`, async (t) => {
      const { log, append, readDuring } = await serveMatches(t);
      assert.deepEqual(await readDuring(query, append), WHOLE);
      assert.equal(log.length, 4);
    });
  }

  it('has the Log-Start at which its search began', async (t) => {
    const { log, readDuring } = await serveMatches(t);
    assert.deepEqual(await readDuring('tags=a', () => log.trim(2)), WHOLE);
  });

  it('has the Log-Start of a trim that ends its backward search', async (t) => {
    const { log, readDuring } = await serveMatches(t);
    const page = await readDuring('tags=a&last=9', () => log.trim(2));
    assert.deepEqual(page, { ...WHOLE, body: ['2', '3'], start: 2 });
  });
});

describe('the Log-Committed of', () => {
  for (const path of ['', '/mailer', '/mailer/dead', '/mailer/reset-preview?from=1']) {
    it(`GET /consumers${path} excludes an entry that arrives during the count`, async (t) => {
      const { master } = await startCluster(t, { count: 0 });
      await new ConsumerAt(master).create({ tags: ['a'] });
      const append = () => mustAppend(master, { message: 'm', tags: ['a'] });
      await append();
      const { mock } = t.mock.method(ConsumerTurns.prototype, 'run');
      mock.mockImplementationOnce(async function (this: ConsumerTurns, step) {
        await append();
        return this.run(step);
      });
      const { headers } = await request(`${master.url}/consumers${path}`);
      assert.equal(headers.get('log-committed'), '1');
      assert.equal((await messages(master)).length, 2);
    });
  }
});
