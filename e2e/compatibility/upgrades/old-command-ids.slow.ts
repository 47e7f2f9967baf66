/**
 * The entities of each release, and of the format's commit, store commands with ids on a master of
 * their version. A repeat must be a duplicate in the current code, whatever its cache contains.
 */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { listRevisionsWith, missingHistory } from '../../../harness/releases/history.ts';
import type { ReplicatedLogClient } from '../../../src/client.ts';
import * as currentEvents from '../../../src/events.ts';
import { startOldLog } from './old-log.ts';

type Wallets = ReturnType<typeof openWallets>;

const add = (cents: number, ...wallets: string[]) => ({ type: 'added', wallets, cents }) as const;

interface Command {
  /** The seq of its first event. */
  readonly seq: number;
  readonly commandId: string;
  readonly ids: readonly [string, ...string[]];
  readonly events: readonly ReturnType<typeof add>[];
}

/** One command for each shape of the stored tags. */
const COMMANDS: readonly Command[] = [
  { seq: 1, commandId: 'single', ids: ['a'], events: [add(1, 'a')] },
  { seq: 2, commandId: 'batch', ids: ['a'], events: [add(2, 'a'), add(4, 'a')] },
  { seq: 4, commandId: 'größe "1", \\ \0 🌍 \ud800', ids: ['ö'], events: [add(8, 'ö')] },
  { seq: 5, commandId: 'shared event', ids: ['a', 'ö'], events: [add(16, 'a', 'ö')] },
  { seq: 6, commandId: 'separate events', ids: ['a', 'ö'], events: [add(32, 'ö'), add(64, 'a')] },
];

/** Each result has its own cache. */
function openWallets(log: ReplicatedLogClient, { EventLog, event } = currentEvents) {
  const added = event<{ wallets: string[]; cents: number }>(({ wallets }) =>
    wallets.map((id) => `wallet:${id}`),
  );
  return new EventLog(log, { added }).entity({
    // Not in the sorted order that the stored hash uses.
    tags: (id) => [`wallet:${id}`, 'added'],
    initial: () => 0,
    evolve: (balance, { cents }) => balance + cents,
  });
}

function loadAll(wallets: Wallets) {
  return Promise.all([wallets.load('a'), wallets.load('ö')]);
}

async function storeCommands(wallets: Wallets): Promise<void> {
  for (const { seq, commandId, ids, events } of COMMANDS) {
    const receipt = await (ids.length === 1
      ? wallets.decide(ids[0], () => events, { commandId })
      : wallets.decideAcross(ids, () => events, { commandId }));
    assert.deepEqual(receipt, { seq, count: events.length, isDuplicate: false });
  }
}

/** Repeats each command at each of its entities, and across them. Calls `getWallets` for each repeat. */
async function assertDuplicates(getWallets: () => Wallets): Promise<void> {
  for (const { seq, commandId, ids, events } of COMMANDS) {
    const expected = { seq, count: events.length, isDuplicate: true };
    let runs = 0;
    const decider = () => {
      runs += 1;
      return add(1000, ...ids);
    };
    for (const id of ids)
      assert.deepEqual(await getWallets().decide(id, decider, { commandId }), expected);
    assert.deepEqual(await getWallets().decideAcross(ids, decider, { commandId }), expected);
    assert.equal(runs, 0, `the decider of '${commandId}' ran`);
  }
}

async function setUp(t: TestContext, revision: string) {
  const { libraries, oldLog, log, upgradeMaster } = await startOldLog(t, revision);
  assert(libraries.events !== undefined);
  const oldWallets = openWallets(oldLog, libraries.events);
  return { log, upgradeMaster, oldWallets, wallets: openWallets(log) };
}

describe('command ids', { concurrency: 2, skip: missingHistory }, () => {
  for (const revision of listRevisionsWith('command ids')) {
    it(`of ${revision}, after an upgrade of the master,`, { concurrency: 1 }, async (t) => {
      const { log, upgradeMaster, oldWallets, wallets } = await setUp(t, revision);
      await storeCommands(oldWallets);
      await upgradeMaster();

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

    it(`of ${revision} are duplicates at an entity that was cached before they were stored`, async (t) => {
      const { log, oldWallets } = await setUp(t, revision);
      const repeats = COMMANDS.map((command) => ({ ...command, outdated: openWallets(log) }));
      for (const { outdated } of repeats) await loadAll(outdated);
      await storeCommands(oldWallets);
      for (const { outdated, seq, commandId, ids, events } of repeats) {
        const receipt = await outdated.decideAcross(ids, () => events, { commandId });
        assert.deepEqual(receipt, { seq, count: events.length, isDuplicate: true });
      }
    });

    it(`of the current code are duplicates in ${revision}, as during a deploy`, async (t) => {
      const { oldWallets, wallets } = await setUp(t, revision);
      await storeCommands(wallets);
      await assertDuplicates(() => oldWallets);
    });
  }
});
