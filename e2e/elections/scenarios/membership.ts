/**
 * The membership scenario: a node joins, the master dies and is replaced by a new machine, and a
 * member is removed.
 */
import assert from 'node:assert/strict';
import { formatIds, type Harness, KILL_MS } from '../../../harness/failover/harness.ts';
import { waitFor } from '../../../harness/support/wait.ts';

/** Runs the scenario. Rejects with the first violation. */
export async function runMembership(harness: Harness): Promise<void> {
  const { cluster } = harness;
  await harness.firstStart();

  await join(harness, 'd');
  await changeMembership(harness, 'd', true);

  harness.step(`The master, ${harness.master.id}, is killed (kill -9), and its disk is lost`);
  const lost = await harness.loseMaster((id) => cluster.stop(id, 'SIGKILL'), KILL_MS);
  await cluster.wipe(lost);
  await join(harness, 'e', `, a replacement for ${lost},`);
  await changeMembership(harness, 'e', true);
  await changeMembership(harness, lost, false);

  const spare = harness.secondary;
  await changeMembership(harness, spare, false);
  harness.step(`${spare} is stopped permanently`);
  await cluster.stop(spare, 'SIGTERM');
  await harness.waitUntilHealthy();
  harness.report(`${formatIds(harness.members)} are healthy without it`);

  harness.step(`The master, ${harness.master.id}, is killed: two of the three members are left`);
  await harness.restartMaster();
  await harness.verifyLogs();
}

/** Starts a node with an empty disk, which joins as a read replica. */
async function join(harness: Harness, id: string, what = ''): Promise<void> {
  const { cluster, writer } = harness;
  harness.step(`${id}${what} starts with an empty disk and the address of a member (JOIN)`);
  writer.resetMeasurement();
  const before = writer.acknowledged.at(-1)?.seq ?? 0;
  await cluster.start(id);
  const { length } = await waitFor(`${id} to catch up`, async () => {
    const { readers = [] } = (await harness.health(harness.master.id)) ?? {};
    const reader = readers.find((node: { id: string }) => node.id === id);
    return reader?.status === 'Healthy' && reader.length >= before && reader;
  });
  const { role } = await harness.health(id);
  assert.equal(role, 'reader');
  harness.report(
    `it is a read replica: it has ${length} messages and does not count for w; ` +
      `the longest append took ${writer.longestMs} ms`,
  );
}

/** Promotes a read replica to a member, or removes a member. */
async function changeMembership(harness: Harness, id: string, isMember: boolean): Promise<void> {
  const { writer, master } = harness;
  const method = isMember ? 'PUT' : 'DELETE';
  harness.step(`${id} ${isMember ? 'becomes a member' : 'is removed'} (${method} /members/${id})`);
  writer.resetMeasurement();
  const members = await waitFor('a majority to store the member list', async () => {
    // 202: the change is written but not committed yet.
    const { status, body } = await harness.adminRequest(method, `/members/${id}`, [200, 202]);
    return status === 200 && body.members;
  });
  harness.members = members.map((node: { id: string }) => node.id);
  assert.equal(harness.members.includes(id), isMember);
  await writer.acknowledgedIn(master.epoch);
  assert.deepEqual(await harness.waitForMaster(0), master, 'the master changed');
  harness.report(
    `the members are ${formatIds(harness.members)}; the longest append took ${writer.longestMs} ms`,
  );
}
