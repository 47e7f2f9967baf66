/**
 * Random calls of four clients are linearizable through lost responses, aborts, evictions, failovers and a
 * restore. `SEED` selects one seed, but the timing of real nodes still varies.
 */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { backUp, newBackupPath, removeMark, runRestore } from '../../../harness/backup/support.ts';
import { clientOf, collected } from '../../../harness/sdk/client/support.ts';
import { checkHistory } from '../../../harness/sdk/entities/model/check-history.ts';
import type { Call, Change } from '../../../harness/sdk/entities/model/model.ts';
import { isInDepth } from '../../../harness/support/depth.ts';
import { copyDirectory } from '../../../harness/support/directory.ts';
import { setFaults } from '../../../harness/support/http/client.ts';
import { type Members, startMembers } from '../../../harness/support/nodes/local.ts';
import { SHORT_ELECTION_TIMEOUT } from '../../../harness/support/nodes/timeouts.ts';
import { range } from '../../../harness/support/range.ts';
import { waitFor } from '../../../harness/support/wait.ts';
import type { ReplicatedLogClient } from '../../../src/client.ts';
import { seededRandom } from '../../../src/lib/server/runtime/random.ts';
import { startLossyProxy } from './lossy-proxy.ts';
import { openClient, Workload } from './workload.ts';

const CALLS_PER_STEP = isInDepth ? 300 : 120;
const LOSS_RATE = 0.04;
const LAG_MS = 15;
const SEEDS = process.env.SEED ? [Number(process.env.SEED)] : range(1, isInDepth ? 6 : 1);

describe('random calls under faults match a sequential model', () => {
  for (const seed of SEEDS) {
    it(`with seed ${seed}`, async (t) => {
      await runScenario(t, seed, await startMembers(t, 3, SHORT_ELECTION_TIMEOUT));
    });
  }
});

/** An odd seed starts the members from copies of an unmarked backup, which keep the log id. */
async function runScenario(t: TestContext, seed: number, members: Members): Promise<void> {
  const { proxies, lost } = await startProxies(t, seed, members);
  const connect = (nodes = proxies) => clientOf(nodes, { signal: t.signal, onRetry() {} });
  const evicting = openClient(connect(), 2);
  const late = openClient(connect());
  // At least one of the clients with a single node does not reach the master directly.
  const early = [evicting, ...proxies.slice(1).map((proxy) => openClient(connect([proxy])))];
  const workload = new Workload(seed);
  const { calls } = workload;
  const awaitCalls = () => {
    const count = calls.length + CALLS_PER_STEP;
    return waitFor('further calls', () => calls.length >= count);
  };
  const direct = connect(members.nodes);
  const readEnd = () => direct.read({ last: 0, readConcern: 'linearizable' });
  const failOver = async () => {
    const master = await members.waitUntilHealthy();
    const { epoch } = await readEnd();
    await master.kill();
    await members.master();
    await master.start();
    await delayOneSecondary(members);
    await awaitCalls();
    assert((await readEnd()).epoch > epoch, 'no failover');
  };

  const backup = newBackupPath(t);
  await delayOneSecondary(members);
  await workload.run([...early, late], async () => {
    await awaitCalls();
    assert(new Set(evicting.loadedIds).size < evicting.loadedIds.length, 'no eviction');
    await failOver();
  });
  await backUp(t, members.nodes, backup);
  await workload.run([...early, late], awaitCalls);
  const oldLog = await readLog(direct);
  checkHistory(oldLog, calls);

  await Promise.all(members.nodes.map((node) => node.kill()));
  const directories = members.nodes.map(({ directory }) => directory);
  for (const node of members.nodes) node.wipe();
  if (seed % 2 === 0) await runRestore(t, backup, ...directories);
  else {
    removeMark(backup);
    for (const directory of directories) copyDirectory(backup, directory);
  }
  const restoredAt = workload.now;
  await workload.run(early, async () => {
    await Promise.all(members.nodes.map((node) => node.start()));
    await delayOneSecondary(members);
    // The length of the log must not reveal the restore to the late client.
    do await awaitCalls();
    while ((await readEnd()).length <= oldLog.length);
  });
  await workload.run([...early, late], async () => {
    await failOver();
    // This outcome depends on a race, so a short run may lack it.
    const countStoredAborts = async () =>
      countOutcomes(calls, [...oldLog, ...(await readLog(direct))])['aborts of stored commands'];
    await waitFor('an abort of a stored command', async () => (await countStoredAborts()) > 0);
  });
  const newLog = await readLog(direct);
  checkHistory(newLog, calls, restoredAt);

  const kept = newLog.filter(({ call }) => call <= restoredAt).length;
  const counts = {
    'lost receipts': lost.receipts,
    'lost read responses': lost.reads,
    'events that the restore kept': kept,
    'events that the restore lost': oldLog.length - kept,
    ...countOutcomes(calls, [...oldLog, ...newLog]),
  };
  t.diagnostic(JSON.stringify(counts));
  for (const [name, count] of Object.entries(counts)) assert(count > 0, `no ${name}`);
}

async function readLog(log: ReplicatedLogClient): Promise<Change[]> {
  const batches = await collected(log.readCurrent({ tags: ['changed'] }));
  return batches.flatMap(({ entries }) => entries.map(({ message }) => JSON.parse(message)));
}

async function startProxies(t: TestContext, seed: number, { nodes }: Members) {
  const random = seededRandom(-seed);
  const lost = { receipts: 0, reads: 0 };
  const shouldLose = (chunk: string) => {
    const isReceipt = chunk.includes('"acked"');
    if (random() >= (isReceipt ? 2 * LOSS_RATE : LOSS_RATE)) return false;
    if (isReceipt) lost.receipts += 1;
    if (/^log-position:/im.test(chunk)) lost.reads += 1;
    return true;
  };
  const proxies = await Promise.all(nodes.map(({ port }) => startLossyProxy(t, port, shouldLose)));
  return { proxies, lost };
}

async function delayOneSecondary(members: Members): Promise<void> {
  const lagging = members.others(await members.master()).at(-1);
  for (const node of members.nodes)
    await setFaults(node, { delayMs: node === lagging ? LAG_MS : 0 });
}

function countOutcomes(calls: readonly Call[], log: readonly Change[]) {
  const storedStarts = new Set(log.map(({ call }) => call));
  const stored = calls.filter(({ start }) => storedStarts.has(start));
  const unstored = calls.filter(({ start }) => !storedStarts.has(start));
  const storedCommands = stored.filter(({ method }) => method !== 'append');
  const count = (list: Call[], kind: string) =>
    list.filter(({ outcome }) => outcome?.kind === kind).length;
  return {
    loads: count(unstored, 'loaded'),
    nulls: count(unstored, 'null'),
    throws: count(unstored, 'thrown'),
    duplicates: count(unstored, 'receipt'),
    'aborts without events': count(unstored, 'aborted'),
    'aborts of stored commands': count(storedCommands, 'aborted'),
    'plain appends': stored.length - storedCommands.length,
    batches: storedCommands.filter(({ changes }) => changes.length > 1).length,
    'commands across wallets': storedCommands.filter(({ ids }) => ids.length > 1).length,
  };
}
