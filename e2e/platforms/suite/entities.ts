/** Entities, which depend on the runtime's hashes, timers, async context and streamed responses. */
import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { createHash } from 'node:crypto';
import type { ReplicatedLogClient } from 'replicated-log';
import { EventLog, event } from 'replicated-log/events';
import { range } from '../../../harness/support/range.ts';
import { check, start } from './support.ts';

const DEFINITIONS = {
  changed: event<{ wallet: string; cents: number }>(({ wallet }) => [`wallet:${wallet}`]),
};

const change = (wallet: string, cents: number) => ({ type: 'changed', wallet, cents }) as const;

function openWallets(client: ReplicatedLogClient) {
  return new EventLog(client, DEFINITIONS).entity({
    tags: (id: string) => [`wallet:${id}`],
    initial: () => ({ cents: 0, amounts: new Set<number>() }),
    evolve: (state, { cents }) => ({
      cents: state.cents + cents,
      amounts: state.amounts.add(cents),
    }),
  });
}

check('two caches of entities store each funded transfer once, across a failover', async (t) => {
  const log = await start(t, { nodes: 3 });
  await openWallets(log.client).decide('a', () => range(1, 2500).map(() => change('a', 1)));
  const caches = [openWallets(log.client), openWallets(log.client)];
  const transferTwice = (n: number) =>
    caches.map((wallets) =>
      wallets.decideAcross(
        ['a', 'b'],
        ([from]) => (from.cents < 100 ? null : [change('a', -100), change('b', 100)]),
        { commandId: `transfer ${n}` },
      ),
    );
  await Promise.all(range(1, 10).flatMap(transferTwice));
  await (await log.master()).kill();
  const receipts = await Promise.all(range(1, 30).flatMap(transferTwice));

  assert.deepEqual(
    receipts.map((receipt) => receipt?.seq ?? null),
    range(1, 30).flatMap((n) => caches.map(() => (n <= 25 ? 2499 + 2 * n : null))),
  );
  const state = { cents: 0, amounts: new Set([1, -100]) };
  for (const wallets of caches) assert.deepEqual(await wallets.load('a'), { state, version: 2525 });
});

check('commands that share a cycle keep their async contexts and their ids', async (t) => {
  const { client } = await start(t);
  const wallets = openWallets(client);
  const storage = new AsyncLocalStorage<number>();
  const topUp = (commandId: string) =>
    wallets.decide('a', () => change('a', storage.getStore() ?? 0), { commandId });
  await Promise.all([1, 2].map((cents) => storage.run(cents, topUp, `Zoë ${cents}`)));

  const hash = createHash('sha256').update('[["wallet:a"],"Zoë 2"]').digest('hex');
  const { messages } = await client.read({ tags: [`command-id:${hash.slice(0, 32)}`] });
  assert.deepEqual(messages, [JSON.stringify(change('a', 2))]);
});
