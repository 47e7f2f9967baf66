/**
 * The membership scenario: a node joins, the master dies and is replaced by a new machine, and a
 * member is removed.
 */
import assert from 'node:assert/strict';
import { waitFor } from '../support/wait.ts';
import { KILL_MS, listOf, type Stage } from './stage.ts';

/** Runs the scenario. Rejects with the first violation. */
export async function playMembership(stage: Stage): Promise<void> {
  const { cluster } = stage;
  await stage.firstStart();

  await join(stage, 'd');
  await change(stage, 'd', true);

  stage.say(`The master, ${stage.master.id}, is killed (kill -9), and its disk is lost`);
  const lost = await stage.loseMaster((id) => cluster.end(id, 'SIGKILL'), KILL_MS);
  await cluster.wipe(lost);
  await join(stage, 'e', `, a replacement for ${lost},`);
  await change(stage, 'e', true);
  await change(stage, lost, false);

  const spare = stage.follower;
  await change(stage, spare, false);
  stage.say(`${spare} is stopped permanently`);
  await cluster.end(spare, 'SIGTERM');
  await stage.whole();
  stage.tell(`${listOf(stage.members)} are healthy without it`);

  stage.say(`The master, ${stage.master.id}, is killed: two of the three members are left`);
  await stage.restartMaster();
  await stage.compare();
}

/** Starts a node with an empty disk, which joins as a read replica. */
async function join(stage: Stage, id: string, what = ''): Promise<void> {
  const { cluster, writer } = stage;
  stage.say(`${id}${what} starts with an empty disk and the address of a member (JOIN)`);
  writer.measure();
  const before = writer.acknowledged.at(-1)?.seq ?? 0;
  await cluster.start(id);
  const { length } = await waitFor(`${id} to catch up`, async () => {
    const { readers = [] } = (await stage.health(stage.master.id)) ?? {};
    const reader = readers.find((one: { id: string }) => one.id === id);
    return reader?.status === 'Healthy' && reader.length >= before && reader;
  });
  const { role } = await stage.health(id);
  assert.equal(role, 'reader');
  stage.tell(
    `it is a read replica: it has ${length} messages and does not count for w; ` +
      `the longest append took ${writer.longestMs} ms`,
  );
}

/** Promotes a read replica to a member, or removes a member. */
async function change(stage: Stage, id: string, isMember: boolean): Promise<void> {
  const { writer, master } = stage;
  const method = isMember ? 'PUT' : 'DELETE';
  stage.say(`${id} ${isMember ? 'becomes a member' : 'is removed'} (${method} /members/${id})`);
  writer.measure();
  const members = await waitFor('a majority to store the member list', async () => {
    // 202: the change is written but not committed yet.
    const { status, body } = await stage.operate(method, `/members/${id}`, [200, 202]);
    return status === 200 && body.members;
  });
  stage.members = members.map((one: { id: string }) => one.id);
  assert.equal(stage.members.includes(id), isMember);
  await writer.acknowledgedIn(master.epoch);
  assert.deepEqual(await stage.agreed(0), master, 'the master changed');
  stage.tell(
    `the members are ${listOf(stage.members)}; the longest append took ${writer.longestMs} ms`,
  );
}
