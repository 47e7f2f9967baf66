import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { serve } from '../../../../harness/server/replication/serve.ts';
import { freePort } from '../../../../harness/support/nodes/port.ts';
import { Partition } from '../../../../src/lib/server/replication/partition.ts';
import { fetchReaders } from '../../../../src/lib/server/replication/readers-client.ts';

const PARTITION = new Partition(() => {});

describe('fetchReaders', () => {
  it("returns the read replicas from the master's /health, even 500 of them", async (t) => {
    const readers = Array.from({ length: 500 }, (_, index) => ({
      ...{ id: `r${index}`, url: `http://r${index}:8081`, status: 'Healthy' },
      lastError: 'x'.repeat(100),
    }));
    const url = await serve(t, (req, res) =>
      res.end(req.url === '/health' ? JSON.stringify({ readers }) : ''),
    );
    const expected = readers.map(({ id, url: at }) => ({ id, url: at }));
    assert.deepEqual(await fetchReaders(url, PARTITION), expected);
  });

  const bodies = ['{}', '{"readers":1}', '{"readers":[null,1,{"id":"r"},{"url":"http://r:1"}]}'];
  for (const text of ['', '<', 'null', ...bodies]) {
    it(`returns an empty list if the response is ${text || 'empty'}`, async (t) => {
      assert.deepEqual(
        await fetchReaders(await serve(t, (_, res) => res.end(text)), PARTITION),
        [],
      );
    });
  }

  it('returns an empty list if the master fails, is unresponsive, or is down', async (t) => {
    const failing = await serve(t, (_, res) => res.writeHead(500).end('{"readers":[]}'));
    const unresponsive = await serve(t, () => {});
    for (const url of [failing, unresponsive, `http://127.0.0.1:${await freePort()}`]) {
      assert.deepEqual(await fetchReaders(url, PARTITION), []);
    }
  });
});
