/** A repeat of a command that an earlier build has stored is a duplicate, whatever the cache contains. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { BASELINE, missingHistory } from '../../harness/releases/history.ts';
import { importLibraries } from '../../harness/releases/libraries.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { ReplicatedLogClient } from '../../src/client.ts';
import {
  add,
  assertDuplicates,
  COMMANDS,
  loadAll,
  openWallets,
  storeCommands,
} from './commands.ts';
import { openCluster } from './current-nodes.ts';
import { FIXTURES, openFixture } from './fixtures.ts';

describe('command ids', { concurrency: 2 }, () => {
  for (const commit of FIXTURES.commands) {
    it(`of ${commit}`, { concurrency: 1 }, async (t) => {
      const master = await openCluster(t, openFixture(t, 'commands', commit)).startRecovered();
      const log = new ReplicatedLogClient({ nodes: [master.url], signal: t.signal });
      const wallets = openWallets(log);

      await t.test('are duplicates at a fresh entity', () =>
        assertDuplicates(() => openWallets(log)),
      );

      await t.test('are duplicates at a cached entity', async () => {
        assert.deepEqual(await loadAll(wallets), [
          { state: 87, version: 5 },
          { state: 56, version: 3 },
        ]);
        await assertDuplicates(() => wallets);
      });

      await t.test('are new at another entity', async () => {
        const receipt = await wallets.decide('ö', () => add(1, 'ö'), { commandId: 'single' });
        assert.deepEqual(receipt, { seq: 8, count: 1, isDuplicate: false });
      });
    });
  }
});

describe('during a deploy over the baseline', { concurrency: 2, skip: missingHistory }, () => {
  async function setUp(t: TestContext) {
    const { client, events } = await importLibraries(BASELINE);
    assert(events !== undefined);
    const { master } = await startCluster(t, { count: 0 });
    const options = { nodes: [master.url], signal: t.signal };
    const oldWallets = openWallets(new client.ReplicatedLogClient(options), events);
    return { log: new ReplicatedLogClient(options), oldWallets };
  }

  it('its command ids are duplicates at an entity that was cached before they were stored', async (t) => {
    const { log, oldWallets } = await setUp(t);
    const repeats = COMMANDS.map((command) => ({ ...command, outdated: openWallets(log) }));
    for (const { outdated } of repeats) await loadAll(outdated);
    await storeCommands(oldWallets);
    for (const { outdated, seq, commandId, ids, events } of repeats) {
      const receipt = await outdated.decideAcross(ids, () => events, { commandId });
      assert.deepEqual(receipt, { seq, count: events.length, isDuplicate: true });
    }
  });

  it('it treats the command ids of the current code as duplicates', async (t) => {
    const { log, oldWallets } = await setUp(t);
    await storeCommands(openWallets(log));
    await assertDuplicates(() => oldWallets);
  });
});
