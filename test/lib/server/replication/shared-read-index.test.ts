import assert from 'node:assert/strict';
import type http from 'node:http';
import { describe, it, type TestContext } from 'node:test';
import { serve } from '../../../../harness/server/replication/serve.ts';
import { holdTimers, NEVER_MS } from '../../../../harness/support/time.ts';
import { waitFor } from '../../../../harness/support/wait.ts';
import { CancelScope } from '../../../../src/lib/sdk/client/cancel-scope.ts';
import { SharedReadIndex } from '../../../../src/lib/server/replication/shared-read-index.ts';

/** How long reads wait for a single request in flight. */
const LINGER_MS = 4;

/** A member whose fake master responds only when the test says so. */
async function setUp(t: TestContext) {
  const responses: http.ServerResponse[] = [];
  const url = await serve(t, (_, res) => responses.push(res));
  const master = { id: 'a', url, epoch: 1 };
  const watchers = new Set<() => void>();
  const node = {
    core: { masterAt: () => ({ ...master }), masterSilenceMs: () => 0, members: [] },
    caller: { token: null },
    now: () => 0,
    whenMasterChanges(_known: unknown, onChange: () => void) {
      watchers.add(onChange);
      return () => watchers.delete(onChange);
    },
  };
  const shared = new SharedReadIndex(node, NEVER_MS);
  const clients = new CancelScope([]);
  t.after(() => clients.close());
  return {
    responses,
    read(timeoutMs = NEVER_MS, client = clients) {
      const reading = shared.fetch(timeoutMs, client);
      // The end of the test rejects the reads that still wait.
      reading.catch(() => {});
      return reading;
    },
    untilRequests: (count: number) => waitFor('the requests', () => responses.length === count),
    respond: (index: number, length: number) => responses[index]?.end(JSON.stringify({ length })),
    changeMaster() {
      master.epoch += 1;
      for (const onChange of watchers) onChange();
    },
  };
}

describe('SharedReadIndex', () => {
  it('sends one request for concurrent reads, and one for those that arrive meanwhile', async (t) => {
    holdTimers(t, LINGER_MS);
    const { read, untilRequests, respond, responses } = await setUp(t);
    const first = [read(), read()];
    await untilRequests(1);
    const later = [read()];
    await new Promise(setImmediate);
    later.push(read());
    respond(0, 1);
    await untilRequests(2);
    respond(1, 2);
    assert.deepEqual(await Promise.all([...first, ...later]), [1, 1, 2, 2]);
    assert.equal(responses.length, 2);
  });

  it('does not give a read the response to a request that was sent before it arrived', async (t) => {
    const endLinger = holdTimers(t, LINGER_MS);
    const { read, untilRequests, respond, responses } = await setUp(t);
    read();
    await untilRequests(1);
    let length: number | null | undefined;
    read().then((result) => {
      length = result;
    });
    endLinger();
    await new Promise(setImmediate);
    respond(0, 1);
    await waitFor('a second request or a result', () => responses.length === 2 || length === 1);
    respond(1, 2);
    await waitFor('the result', () => length !== undefined);
    assert.equal(length, 2);
  });

  it('serves later reads while a request hangs', async (t) => {
    const { read, untilRequests, respond } = await setUp(t);
    read();
    await untilRequests(1);
    const later = read();
    await untilRequests(2);
    respond(1, 2);
    assert.equal(await later, 2);
  });

  it('rejects each read at its own deadline', async (t) => {
    const expire = holdTimers(t, 70);
    const { read, untilRequests, respond, responses } = await setUp(t);
    const [short, long] = [read(70), read()];
    await untilRequests(1);
    assert.equal(responses[0]?.req.url, `/read-index?waitMs=${NEVER_MS}`);
    expire();
    const message = 'the master, a, has not confirmed the read: request timed out';
    await assert.rejects(short, { problem: 'not-linearizable', message });
    respond(0, 1);
    assert.equal(await long, 1);
  });

  it('rejects only the reads of a request that fails', async (t) => {
    const { read, untilRequests, respond, responses } = await setUp(t);
    const failing = assert.rejects(read(), { problem: 'not-linearizable', message: /HTTP 500/ });
    await untilRequests(1);
    const later = read();
    responses[0]?.writeHead(500).end();
    await failing;
    await untilRequests(2);
    respond(1, 2);
    assert.equal(await later, 2);
  });

  it('keeps a request while one of its clients is connected, and then aborts it', async (t) => {
    const { read, untilRequests, respond, responses } = await setUp(t);
    const [first, second] = [new CancelScope([]), new CancelScope([])];
    const leaving = read(NEVER_MS, first);
    const staying = read();
    await untilRequests(1);
    first.close();
    await assert.rejects(leaving, { problem: 'request-timeout' });
    respond(0, 1);
    assert.equal(await staying, 1);
    read(NEVER_MS, second);
    await untilRequests(2);
    second.close();
    await waitFor('the end of the request', () => responses[1]?.destroyed === true);
  });

  it('returns null to sent and queued reads when the master changes', async (t) => {
    const { read, untilRequests, changeMaster } = await setUp(t);
    const sent = read();
    await untilRequests(1);
    const queued = read();
    changeMaster();
    assert.deepEqual(await Promise.all([sent, queued]), [null, null]);
  });
});
