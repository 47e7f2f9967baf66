import assert from 'node:assert/strict';
import { once } from 'node:events';
import { it, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { waitFor } from '../../../harness/support/wait.ts';
import type { ReplicatedLogClient, TailOptions } from '../../../src/client.ts';
import { type Connect, LogTailer } from '../../../src/lib/streams/log-tailer.ts';
import { LAG_MS } from '../../../src/lib/streams/read-route.ts';
import type { Renewal } from '../../../src/lib/streams/renewal.ts';

const NO_RENEWAL = { isDue: false, complete: async () => {} } as unknown as Renewal;
const HOOKS = { createRenewal: () => NO_RENEWAL, onLoaded: () => {}, onNoSnapshot: () => {} };

/** Runs a tailer on a fake cluster with an empty log. */
async function consumerOn(t: TestContext, log: { logId: string; epoch: number }) {
  const [tails, trims]: [AbortSignal[], unknown[]] = [[], []];
  const client = {
    nodes: [],
    read: async () => ({ start: 1, length: 0, ...log }),
    trim: async (before: number, options: object) => trims.push([before, options]),
    tail: ({ signal }: TailOptions) => {
      tails.push(signal as AbortSignal);
      const next = () => once(signal as AbortSignal, 'abort').then(() => signal?.throwIfAborted());
      return { [Symbol.asyncIterator]: () => ({ next }) };
    },
  };
  const tailer = new LogTailer(() => client as unknown as ReplicatedLogClient);
  t.after(() => tailer.end(new Error('the test is over')));
  tailer.run(HOOKS);
  await waitFor('the tail', () => tails.length === 1);
  return { tailer, tails, trims };
}

it('reconnects its tail when the first response after the start has a newer epoch', async (t) => {
  const log = { logId: 'one', epoch: 1 };
  const { tailer, tails } = await consumerOn(t, log);
  log.epoch = 2;
  await tailer.current();
  await waitFor('the second tail', () => tails.length === 2);
  assert.equal(tails[0]?.aborted, true);
});

it('names its log in a trim, and sends none once the cluster has another log', async (t) => {
  const log = { logId: 'one', epoch: 1 };
  const { tailer, trims } = await consumerOn(t, log);
  await tailer.trim(5);
  log.logId = 'two';
  await assert.rejects(tailer.trim(6), { status: 503 });
  assert.deepEqual(trims, [[5, { logId: 'one' }]]);
});

/** Runs a tailer on the fake nodes a and b. Reads at `stalled` hang, and so does the health of `frozen`. */
async function tailTwoNodes(t: TestContext) {
  const cluster = { master: 'a', epoch: 1, stalled: '', frozen: '' };
  const hang = async (signal: AbortSignal): Promise<never> => {
    await once(signal, 'abort');
    throw signal.reason;
  };
  /** The nodes of each client, in the order in which it tries them. */
  const orders: string[][] = [];
  const connect: Connect = (end, configured = ['a', 'b']) => {
    const order = [...configured];
    orders.push(order);
    const log = () => ({ start: 1, length: 0, committed: 0, logId: 'one', epoch: cluster.epoch });
    const client = {
      nodes: configured,
      read: async ({ signal = end }) => (order[0] === cluster.stalled ? hang(signal) : log()),
      health: async (url: string) =>
        url === cluster.frozen
          ? hang(end)
          : { ...log(), role: url === cluster.master ? 'master' : 'secondary' },
      tail: ({ signal = end }) => ({
        [Symbol.asyncIterator]: () => ({ next: () => hang(signal) }),
      }),
    };
    return client as unknown as ReplicatedLogClient;
  };
  const tailer = new LogTailer(connect);
  t.after(() => tailer.end(new Error('the test is over')));
  await new Promise((onLoaded) => tailer.run({ ...HOOKS, onLoaded }));
  const read = () => {
    const reading = tailer.current();
    return waitFor('the read', () => reading);
  };
  return { cluster, orders, read };
}

it('sends a pending read to the new master as soon as a node reports it', async (t) => {
  const { cluster, orders, read } = await tailTwoNodes(t);
  Object.assign(cluster, { stalled: 'a', frozen: 'a' });
  const reading = read();
  await sleep(2 * LAG_MS);
  Object.assign(cluster, { master: 'b', epoch: 2 });
  await reading;
  assert.deepEqual(orders.at(-1), ['b', 'a']);
});

it('sends a read that waits at a lagging secondary to the master', async (t) => {
  const { cluster, orders, read } = await tailTwoNodes(t);
  orders.at(-1)?.reverse();
  cluster.stalled = 'b';
  await read();
  assert.deepEqual(orders.at(-1), ['a', 'b']);
});
