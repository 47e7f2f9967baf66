/** A forced recovery keeps the log id, and gives the seqs of committed events to other messages. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { clientOf } from '../../harness/sdk/client/support.ts';
import { change, charge, openWallets } from '../../harness/sdk/entities/support.ts';
import { post } from '../../harness/support/http/client.ts';
import { startElected } from '../../harness/support/nodes/local.ts';
import { SHORT_ELECTION_TIMEOUT } from '../../harness/support/nodes/timeouts.ts';
import { waitFor } from '../../harness/support/wait.ts';

it('no cached state survives an accepted loss, whether the log is shorter, as long or longer', async (t) => {
  const [members, master, inSync, survivor] = await startElected(t, SHORT_ELECTION_TIMEOUT);
  const log = clientOf(members.nodes, { signal: t.signal });
  await openWallets(log).decide('a', () => change(1));
  await log.append('on all disks', { w: 'all' });
  await survivor.kill();
  await openWallets(log).decide('a', () => change(100), { commandId: 'lost' });
  const loadWallets = async () => {
    const wallets = openWallets(log);
    assert.equal((await wallets.load('a')).state.cents, 101);
    return wallets;
  };
  const cachesByLength = await Promise.all(
    [2, 3, 4].map(() => Promise.all([loadWallets(), loadWallets(), loadWallets()])),
  );

  await Promise.all([master.kill(), inSync.kill()]);
  for (const node of [master, inSync]) node.wipe();
  await Promise.all(members.nodes.map((node) => node.start()));
  const acceptLoss = () => post(`${survivor.url}/recovery`, { acceptLoss: true });
  await waitFor('the forced recovery', async () => (await acceptLoss()).status === 200);
  assert.equal(survivor.process.events('loss-accepted').length, 1);

  for (const [loader, writer, repeater] of cachesByLength) {
    assert.deepEqual(await loader.load('a'), { state: { cents: 1 }, version: 1 });
    await assert.rejects(writer.decide('a', charge(100)), /no funds/);
    await assert.rejects(repeater.decide('a', charge(100), { commandId: 'lost' }), /no funds/);
    await log.append('other', { w: 'majority' });
  }
});
