/**
 * A misconfiguration points one cluster at another: the other cluster is unaffected, and both
 * report it.
 */
import assert from 'node:assert/strict';
import { cpSync } from 'node:fs';
import { describe, it } from 'node:test';
import { newDirectory } from '../../harness/support/directory.ts';
import { append, health, messages, request } from '../../harness/support/http/client.ts';
import {
  type Member,
  type Members,
  newMembers,
  startMembers,
} from '../../harness/support/nodes/local.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { ELECTION, SHORT_ELECTION_TIMEOUT } from '../../harness/support/nodes/timeouts.ts';
import { urlAt } from '../../harness/support/nodes/transport.ts';
import { waitFor } from '../../harness/support/wait.ts';

/**
 * Checks that the cluster still replicates appends to every node, with the same master and members.
 */
async function assertUntouched(members: Members, master: Member, texts: readonly string[]) {
  const before = await request(`${master.url}/members`);
  assert.equal((await append(master, { message: 'next', w: 'all' })).status, 201);
  for (const member of members.nodes) {
    assert.deepEqual(await messages(member), [...texts, 'next']);
    assert.equal((await health(member)).discarded, 0);
  }
  assert.equal(await members.waitUntilHealthy(), master);
  assert.deepEqual((await request(`${master.url}/members`)).body, before.body);
  assert.deepEqual(before.body.readers, []);
}

const otherClusterEvents = ({ process }: { process: Member['process'] }) =>
  process.events('other-cluster');

describe('a new cluster with one wrong address in MEMBERS', () => {
  for (const [ids, name] of [
    ['a b c', 'c'],
    ['a b c', 'b'],
    ['x y z', 'c'],
  ] as const) {
    it(`of ${ids} that points to member ${name} of another cluster: reports it and changes nothing`, async (t) => {
      const members = await startMembers(t);
      const master = await members.waitUntilHealthy();
      await append(master, { message: 'kept', w: 'all' });
      const foreign = members.node(name);
      const peerUrl = (port: number, id: string) => (ids.endsWith(id) ? foreign.url : urlAt(port));
      const strangers = await newMembers(t, ids.split(' '), SHORT_ELECTION_TIMEOUT, { peerUrl });
      const [a, b] = strangers as [Member, Member];
      await Promise.all([a.start(), b.start()]);
      const { reason } = await waitFor(
        'the first member to report why it creates no log',
        async () => {
          const seen = await health(a);
          return /other-cluster/.test(seen.reason) && seen;
        },
      );
      assert.match(reason, /in this cluster a runs at|MEMBERS are not those of this cluster/);
      await waitFor(
        'the second member to be rejected',
        () => b.process.events('not-joined').length > 0,
      );
      assert.ok(otherClusterEvents(foreign).length > 0);
      const rejected = await append(a, { message: 'strange' }, { prefer: 'wait=0' });
      assert.equal(rejected.status, 503);
      for (const member of [a, b]) assert.deepEqual(await messages(member), []);
      await assertUntouched(members, master, ['kept']);
    });
  }
});

describe('a test cluster on copies of a disk', () => {
  it('forms its own cluster and does not disturb a member in the copied list', async (t) => {
    const members = await startMembers(t);
    const master = await members.waitUntilHealthy();
    const [source, removed] = members.others(master) as [Member, Member];
    const directory = newDirectory(t);
    const disk = { ...ELECTION, DATA_DIR: directory, NODE_ID: 'd', JOIN: master.url };
    const d = await processes.startSecondary(t, disk);
    for (const [method, id] of [
      ['PUT', 'd'],
      ['DELETE', removed.id],
    ] as const) {
      await waitFor(`${method} ${id}`, async () => {
        return (await request(`${master.url}/members/${id}`, { method })).status === 200;
      });
    }
    await removed.stop();
    await source.stop();
    const copies = await newMembers(t, ['a', 'b', 'c'], SHORT_ELECTION_TIMEOUT);
    for (const copy of copies) cpSync(source.directory, copy.directory, { recursive: true });
    await source.start();
    assert.equal((await append(master, { message: 'kept', w: 'all' })).status, 201);

    await Promise.all(copies.map((copy) => copy.start()));
    await waitFor('the copies to elect their own master', async () => {
      const views = await Promise.all(copies.map((copy) => health(copy)));
      return views.some(({ role }) => role === 'master');
    });
    await waitFor('d to log other-cluster', () => d.events('other-cluster').length > 0);
    assert.equal((await append(master, { message: 'next', w: 'all' })).status, 201);
    for (const node of [master, source, d]) {
      assert.deepEqual(await messages(node), ['kept', 'next']);
      assert.equal((await health(node)).master.id, master.id);
    }
    for (const copy of copies) {
      await waitFor(`${copy.id} to accept appends`, async () => {
        return (
          (await append(copy, { message: 'tried', w: 1 }, { prefer: 'wait=1' })).status === 201
        );
      });
    }
    assert.deepEqual(await messages(d), ['kept', 'next']);
  });
});
