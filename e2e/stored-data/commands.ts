/** Commands with ids, which the entities of an earlier build store. */
import assert from 'node:assert/strict';
import { importLibraries } from '../../harness/releases/libraries.ts';
import { kill } from '../../harness/support/nodes/processes.ts';
import type { ReplicatedLogClient } from '../../src/client.ts';
import * as currentEvents from '../../src/events.ts';
import type { Build } from './build.ts';

type Wallets = ReturnType<typeof openWallets>;

export const add = (cents: number, ...wallets: string[]) =>
  ({ type: 'added', wallets, cents }) as const;

interface Command {
  /** The seq of its first event. */
  readonly seq: number;
  readonly commandId: string;
  readonly ids: readonly [string, ...string[]];
  readonly events: readonly ReturnType<typeof add>[];
}

/** One command for each shape of the stored tags. The fixtures contain these, so do not change them. */
export const COMMANDS: readonly Command[] = [
  { seq: 1, commandId: 'single', ids: ['a'], events: [add(1, 'a')] },
  { seq: 2, commandId: 'batch', ids: ['a'], events: [add(2, 'a'), add(4, 'a')] },
  { seq: 4, commandId: 'größe "1", \\ \0 🌍 \ud800', ids: ['ö'], events: [add(8, 'ö')] },
  { seq: 5, commandId: 'shared event', ids: ['a', 'ö'], events: [add(16, 'a', 'ö')] },
  { seq: 6, commandId: 'separate events', ids: ['a', 'ö'], events: [add(32, 'ö'), add(64, 'a')] },
];

/** Each result has its own cache. */
export function openWallets(log: ReplicatedLogClient, { EventLog, event } = currentEvents) {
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

export function loadAll(wallets: Wallets) {
  return Promise.all([wallets.load('a'), wallets.load('ö')]);
}

export async function storeCommands(wallets: Wallets): Promise<void> {
  for (const { seq, commandId, ids, events } of COMMANDS) {
    const receipt = await (ids.length === 1
      ? wallets.decide(ids[0], () => events, { commandId })
      : wallets.decideAcross(ids, () => events, { commandId }));
    assert.deepEqual(receipt, { seq, count: events.length, isDuplicate: false });
  }
}

/** Repeats each command at each of its entities, and across them. Calls `getWallets` for each repeat. */
export async function assertDuplicates(getWallets: () => Wallets): Promise<void> {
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

export async function writeCommands(build: Build, root: string): Promise<void> {
  const { client, events } = await importLibraries(build.commit);
  assert(events !== undefined);
  const master = await build.newCluster(root).startRecovered();
  await storeCommands(openWallets(new client.ReplicatedLogClient({ nodes: [master.url] }), events));
  await kill(master);
}
