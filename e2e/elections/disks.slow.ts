/** Members that lose their disks, and members that are configured with a different member list. */
import assert from 'node:assert/strict';
import { renameSync } from 'node:fs';
import { describe, it } from 'node:test';
import {
  append,
  assertStatus,
  frameOf,
  health,
  messages,
  mustAppend,
  post,
  replicate,
  request,
  setFaults,
  waitForLength,
  waitForMessages,
} from '../../harness/support/http/client.ts';
import { freePort } from '../../harness/support/nodes/port.ts';
import { kill, type Member, processes } from '../../harness/support/nodes/processes.ts';
import { SHORT_ELECTION_TIMEOUT } from '../../harness/support/nodes/timeouts.ts';
import { urlAt } from '../../harness/support/nodes/transport.ts';
import { waitFor } from '../../harness/support/wait.ts';

const TOKEN = 'the-token-of-members';

function recover({ url }: Member, body: object) {
  return post(`${url}/recovery`, body, { authorization: `Bearer ${TOKEN}` });
}

describe('a member whose disk was wiped', () => {
  it('catches up and serves reads, but counts for w only once it is readmitted', async (t) => {
    // No election must occur in this test, however long a member is paused.
    const [members, master, wiped, other] = await processes.startElected(t, {
      ELECTION_TIMEOUT_MS: 15_000,
    });
    assert.equal((await append(master, { messages: ['one', 'two'], w: 3 })).status, 201);
    await wiped.kill();
    wiped.wipe();
    other.pause();
    await wiped.start();
    await waitForLength([wiped], 2);
    assert.deepEqual(await messages(wiped), ['one', 'two'], 'it serves reads');
    assert.equal((await health(wiped)).complete, false);

    const now = await append(master, { message: 'three', w: 2 }, { prefer: 'wait=1' });
    assert.deepEqual([now.status, now.body.acked], [202, [master.id]]);
    await waitForLength([wiped], 3);
    assert(
      now.body.pending.includes(wiped.id),
      'it has the entry but does not count, since it may have forgotten a vote',
    );
    const waiting = append(master, { message: 'four', w: 3 });
    other.resume();
    assert.equal((await waiting).status, 201, 'all three members count');
    await members.waitUntilHealthy();
    const lists = master.process.events('members').map((event) => `${event.members}`);
    const slotOf = (list = '') => list.split(', ').find((slot) => slot.startsWith(`${wiped.id}=`));
    assert.match(
      slotOf(lists.at(-2)) ?? '',
      /vacant/,
      'the slot is vacated first, or two majorities might share no disk',
    );
    assert.notEqual(slotOf(lists.at(-1)), slotOf(lists.at(-3)));

    other.pause();
    const last = await append(master, { message: 'five', w: 2 });
    assert.deepEqual([last.status, last.body.acked], [201, [master.id, wiped.id]]);
  });
});

describe('a member that was removed', () => {
  it('rejoins as a read replica, even with a wiped disk and its name still in MEMBERS', async (t) => {
    const [members, master, , removed] = await processes.startElected(t);
    await mustAppend(master, { message: 'one', w: 3 });
    await removed.kill();
    removed.wipe();
    const change = await request(`${master.url}/members/${removed.id}`, { method: 'DELETE' });
    assert.equal(change.status, 200);
    // The next master has never seen the removed node.
    await waitFor('another master', async () => {
      await members.handOver(master);
      return (await members.master()) !== master;
    });
    await removed.start();
    await waitForLength([removed], 1);
    assert.equal((await health(removed)).role, 'reader');
  });
});

describe('members that lose all disks', () => {
  it('start a new log without an operator', async (t) => {
    const [members, old] = await processes.startElected(t, SHORT_ELECTION_TIMEOUT);
    await mustAppend(old, { message: 'one', w: 3 });
    const { logId } = await health(old);
    await Promise.all(members.nodes.map((member) => member.kill()));
    for (const member of members.nodes) member.wipe();
    await Promise.all(members.nodes.map((member) => member.start()));
    const master = await members.waitUntilHealthy();
    assert.notEqual((await health(master)).logId, logId);
    assert.deepEqual(await messages(master), []);
  });
});

describe('POST /recovery', () => {
  it('is suggested by a master whose other members respond with empty disks', async (t) => {
    const [, master, ...others] = await processes.startElected(t, { ELECTION_TIMEOUT_MS: 60_000 });
    await Promise.all(others.map((member) => member.kill()));
    for (const member of others) member.wipe();
    await Promise.all(others.map((member) => member.start()));
    await waitFor('/health to report the lost disks', async () => {
      return (await health(master)).reason?.endsWith('permanently lost, see POST /recovery');
    });
  });

  it('recovers a log that no member knows to be complete', async (t) => {
    const cluster = processes.newDiskCluster(t);
    for (const id of ['s1', 's2']) {
      // Without `completeFrom` in a frame, a secondary never becomes complete.
      const secondary = await cluster.start(id);
      assert.equal((await replicate(secondary, [frameOf(1, 'one', 'two')])).status, 200);
      await kill(secondary);
    }

    const [members] = await processes.startElected(t, { CLUSTER_TOKEN: TOKEN });
    await Promise.all(members.nodes.map((member) => member.kill()));
    for (const member of members.nodes) member.wipe();
    for (const [index, id] of ['s1', 's2'].entries()) {
      const { directory } = members.nodes[index] as Member;
      renameSync(cluster.directory(id), directory);
    }
    await Promise.all(members.nodes.map((member) => member.start()));
    const [first] = members.nodes as [Member];
    await waitFor('/health to report the reason', async () => {
      return (await health(first)).reason?.includes('may lack acknowledged messages');
    });
    assert.equal((await recover(first, { acceptLoss: true })).status, 200);
    const master = await members.waitUntilHealthy();
    assert.equal((await append(master, { message: 'three', w: 2 })).body.seq, 3);
    await waitForMessages(members.nodes, ['one', 'two', 'three']);
  });

  it('elects a master from the responding members when two of three disks are lost', async (t) => {
    const environment = { ...SHORT_ELECTION_TIMEOUT, CLUSTER_TOKEN: TOKEN };
    const [members, master] = await processes.startElected(t, environment);
    await mustAppend(master, { message: 'one', w: 3 });
    await assertStatus('503 not-recovered', recover(master, { acceptLoss: true }));

    const [kept, ...lost] = members.nodes as [Member, Member, Member];
    await Promise.all(members.nodes.map((member) => member.kill()));
    for (const member of lost) member.wipe();
    // They catch up slowly but keep responding, so the master must not step down.
    const slow = { FAULT_DELAY_MS: 5000 };
    await Promise.all([kept.start(), ...lost.map((member) => member.start(slow))]);
    const isBlocked = async () => {
      const { role, reason = '' } = await health(kept);
      return role !== 'master' && /1 of 2 required complete members have responded/.test(reason);
    };
    await waitFor('the member with the log to report which members it needs', isBlocked);
    assert.equal((await append(kept, { message: 'x' }, { prefer: 'wait=0' })).status, 503);

    const { status, body } = await recover(kept, { acceptLoss: true });
    assert.deepEqual([status, body.master], [200, kept.id]);
    const [line] = kept.process.events('loss-accepted');
    assert.equal(line?.level, 'error');
    assert.equal(
      await members.waitUntilHealthy(),
      kept,
      'the other members catch up and are readmitted',
    );
    assert.deepEqual(kept.process.events('stepped-down'), []);
    await Promise.all(lost.map((member) => setFaults(member, { delayMs: 0 })));
    const after = await append(kept, { message: 'two', w: 3 });
    assert.deepEqual([after.status, after.body.epoch], [201, body.epoch]);
    for (const member of members.nodes) {
      assert.deepEqual(await messages(member), ['one', 'two'], member.id);
    }
    await kept.kill();
    assert.notEqual(await members.master(), kept, 'the cluster tolerates a failure again');
  });
});

describe('MEMBERS', () => {
  const listOf = (members: readonly Member[]) =>
    members.map(({ id, url }) => `${id}=${url}`).join(',');

  it('only supplies addresses when it differs from the stored member list', async (t) => {
    const [members] = await processes.startElected(t);
    const [a, b] = members.nodes as [Member, Member, Member];
    await mustAppend(await members.waitUntilHealthy(), { message: 'one', w: 3 });
    const longer = `${listOf(members.nodes)},d=${urlAt(await freePort())}`;
    for (const [list, isWiped] of [
      [longer, false],
      [listOf([a, b]), false],
      [longer, true],
    ] as const) {
      await a.kill();
      if (isWiped) a.wipe();
      await a.start({ MEMBERS: list });
      await members.waitUntilHealthy();
      const ids = (await health(a)).members.map(({ id }: Member) => id);
      assert.deepEqual(ids, ['a', 'b', 'c'], list);
    }
    await a.kill();
    const node = a.spawn({ MEMBERS: '' });
    assert.equal(await node.exited(), 78);
    assert.match(node.stderr, /^configuration: MEMBERS is not set, but the log /);
  });
});
