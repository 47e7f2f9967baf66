/** `consume` and the other consumer calls of the JavaScript client, against real nodes. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { gate, startWorker } from '../../../harness/sdk/client/consume/support.ts';
import { clientOf as plainClientOf, seqsOf } from '../../../harness/sdk/client/support.ts';
import { startProxy } from '../../../harness/support/http/http-proxy.ts';
import { startCluster, startMaster, startMembers } from '../../../harness/support/nodes/local.ts';
import { range } from '../../../harness/support/range.ts';
import { waitFor } from '../../../harness/support/wait.ts';
import type { Delivery, ReplicatedLogClient } from '../../../src/client.ts';

/** Long enough that no delivery expires on a busy machine. */
const PATIENT = { ackTimeoutMs: 600_000 };
const texts = (count: number) => range(1, count).map(String);

/** A client whose workers end with the test, although its nodes have stopped by then. */
const clientOf = (t: TestContext, nodes: readonly { readonly url: string }[]) =>
  plainClientOf(nodes, { signal: t.signal, onRetry: () => {} });

function untilCounts(client: ReplicatedLogClient, backlog: number, inFlight: number, dead = 0) {
  return waitFor(`a backlog of ${backlog}, ${inFlight} in flight and ${dead} dead`, async () => {
    const info = await client.consumer('jobs').catch(() => null);
    return info?.backlog === backlog && info.inFlight === inFlight && info.dead === dead;
  });
}

describe('consume', () => {
  it('shares the matches among workers, in order per key, with few requests', async (t) => {
    const master = await startMaster(t, []);
    const proxy = await startProxy(t, master);
    const client = clientOf(t, [master]);
    await client.append('other');
    const tags = range(1, 2000).map((index) => ['job', `key:${index % 200}`]);
    await client.append(texts(2000), { tags });
    const byKey = new Map<string, number[]>();
    const options = { ...PATIENT, tags: ['job'], orderBy: 'key:', concurrency: 100 };
    const handler = async ({ seq, tags = [] }: Delivery) => {
      await nextTurn();
      byKey.set(tags.join(), [...(byKey.get(tags.join()) ?? []), seq]);
    };
    const workers = range(1, 2).map(() => startWorker(t, clientOf(t, [proxy]), options, handler));
    await untilCounts(client, 0, 0);
    await Promise.all(workers.map((worker) => worker.stop()));
    assert.equal(byKey.size, 200);
    for (const seqs of byKey.values())
      assert.deepEqual(
        seqs,
        range(0, 9).map((index) => (seqs[0] as number) + 200 * index),
      );
    assert.ok(proxy.requests.length < 500, `${proxy.requests.length} requests`);
  });

  it('runs at most `concurrency` handlers, and waits for them on abort', async (t) => {
    const client = clientOf(t, [await startMaster(t, [])]);
    await client.append(texts(10));
    const finish = gate();
    const worker = startWorker(t, client, { ...PATIENT, concurrency: 3 }, () => finish.opened);
    await worker.until(3);
    await untilCounts(client, 7, 3);
    const stopped = worker.stop();
    finish.open();
    await stopped;
    assert.deepEqual(seqsOf(worker.entries), [1, 2, 3]);
    await untilCounts(client, 7, 0);
  });

  it('releases prefetched messages behind a slow handler, without counting an attempt', async (t) => {
    const client = clientOf(t, [await startMaster(t, [])]);
    await client.append(texts(50));
    const finish = gate();
    const slow = startWorker(t, client, PATIENT, ({ seq }) => (seq === 10 ? finish.opened : null));
    await slow.until(10);
    const other = startWorker(t, client, PATIENT, () => {});
    await other.until(40);
    finish.open();
    assert.ok(other.entries.every(({ attempt }) => attempt === 1));
    await untilCounts(client, 0, 0);
  });

  it('releases a message whose handler throws the reason of the abort', async (t) => {
    const client = clientOf(t, [await startMaster(t, [])]);
    await client.append('a');
    const options = { ...PATIENT, maxAttempts: 1 };
    const worker = startWorker(t, client, options, async (_, signal) => {
      await sleep(600_000, null, { signal });
    });
    await worker.until(1);
    await worker.stop();
    await untilCounts(client, 1, 0);
  });

  it('appends one result for each message, and keeps that of an earlier attempt', async (t) => {
    const { master } = await startCluster(t, { count: 1 });
    const client = clientOf(t, [master]);
    await client.append(['same', 'other', 'batch', 'none'], { tags: ['job'] });
    startWorker(t, client, { ...PATIENT, tags: ['job'] }, async (entry) => {
      const { message, idempotencyKey: key } = entry;
      if (message === 'none') return { messageId: 7 } as never;
      if (message === 'batch') return { messages: ['b1', 'b2'], tags: ['done'] };
      await client.append(message === 'same' ? 'same' : 'earlier', { key, w: 1, tags: ['done'] });
      return { message, tags: ['done'] };
    });
    await waitFor('the results', async () => (await client.read()).length === 8);
    await untilCounts(client, 0, 0);
    const { messages } = await client.read({ tags: ['done'] });
    assert.deepEqual(messages, ['same', 'earlier', 'b1', 'b2']);
  });

  it('nacks a throw and an invalid result; dead letters can be listed, retried and discarded', async (t) => {
    const client = clientOf(t, [await startMaster(t, [])]);
    await client.append(texts(3));
    let isFixed = false;
    const failed: number[] = [];
    const onError = (_: unknown, { seq }: Delivery) => void failed.push(seq);
    startWorker(t, client, { ...PATIENT, maxAttempts: 2, onError }, ({ seq }) => {
      if (isFixed) return null;
      if (seq === 3) return { message: 'a', messages: ['b'], tags: [] };
      throw Object.assign(new Error(`no ${seq}`), { retryMs: 0 });
    });
    await untilCounts(client, 0, 0, 3);
    assert.deepEqual(failed.toSorted(), [1, 1, 2, 2, 3, 3]);
    const letters = await client.deadLetters('jobs');
    assert.deepEqual(
      letters.map(({ message, attempt, error }) => [
        message,
        attempt,
        error.replace(/; at .*/, '').slice(0, 16),
      ]),
      [
        ['1', 2, 'no 1'],
        ['2', 2, 'no 2'],
        ['3', 2, 'a result must be'],
      ],
    );
    assert.deepEqual(seqsOf(await client.deadLetters('jobs', { from: 2, limit: 1 })), [2]);
    isFixed = true;
    await client.discardDeadLetters('jobs', letters.slice(0, 1));
    assert.equal(await client.retryDeadLetters('jobs', { seqs: [1, 2] }), 1);
    assert.equal(await client.retryDeadLetters('jobs'), 1);
    await untilCounts(client, 0, 0);
  });

  it('reports the messages that a trim has removed', async (t) => {
    const client = clientOf(t, [await startMaster(t, [])]);
    assert.equal((await client.createConsumer('jobs')).backlog, 0);
    await client.append(texts(3));
    await client.trim(3);
    const skipped: number[] = [];
    const onSkipped = (count: number) => void skipped.push(count);
    const worker = startWorker(t, client, { ...PATIENT, onSkipped }, () => {});
    await worker.until(1);
    assert.deepEqual([skipped, seqsOf(worker.entries)], [[2], [3]]);
  });

  it('rejects an invalid delayMs or retryMs with an error that names it', async (t) => {
    const client = clientOf(t, [await startMaster(t, [])]);
    for (const name of ['delayMs', 'retryMs'])
      for (const value of [Number.NaN, -1, '5', 1e12])
        await assert.rejects(
          client.consume('jobs', { [name]: value }, () => {}),
          new RegExp(`${name}'? must be an integer`),
        );
    assert.deepEqual(await client.consumers(), []);
  });

  it('fails with 409 if the consumer differs, and with 404 when it is deleted', async (t) => {
    const { master, secondaries } = await startCluster(t, { count: 1 });
    const client = clientOf(t, [...secondaries, master]);
    await client.append('a');
    const worker = startWorker(t, client, PATIENT, () => {});
    await worker.until(1);
    await assert.rejects(
      client.consume('jobs', { from: 'end' }, () => {}),
      { problem: 'consumer-differs' },
    );
    assert.deepEqual(
      (await client.consumers()).map(({ name }) => name),
      ['jobs'],
    );
    await client.deleteConsumer('jobs');
    await assert.rejects(worker.ended, { problem: 'no-such-consumer' });
    await assert.rejects(client.deleteConsumer('jobs'), { problem: 'no-such-consumer' });
    await assert.rejects(client.consumer('jobs'), { problem: 'no-such-consumer' });
  });

  it('continues through a failover, with each result in the log once', async (t) => {
    const members = await startMembers(t, 3);
    const client = clientOf(
      t,
      members.urls.map((url) => ({ url })),
    );
    await client.append(texts(60), { tags: ['job'], w: 'majority' });
    const killed = gate();
    // The response to a pull may be lost with the master, and its messages then wait for the timeout.
    const options = {
      tags: ['job'],
      concurrency: 5,
      ackTimeoutMs: 2000,
      maxAttempts: 1000,
      onExpired: () => {},
    };
    const worker = startWorker(t, client, options, async ({ seq, message, attempt }) => {
      if (seq > 20) await killed.opened;
      return { message: `${message} ${attempt}`, tags: ['done'] };
    });
    await worker.until(25);
    await (await members.master()).kill();
    killed.open();
    await untilCounts(client, 0, 0);
    const { messages } = await client.read({
      tags: ['done'],
      waitMs: 60_000,
    });
    const inputs = messages.map((message) => Number.parseInt(message, 10));
    assert.deepEqual(
      inputs.sort((a, b) => a - b),
      range(1, 60),
    );
  });
});
