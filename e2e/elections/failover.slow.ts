/** Elections: the first start, a killed master, and the other members' responses to clients. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  append,
  assertStatus,
  health,
  messages,
  mustAppend,
  request,
  waitForLength,
  waitForMessages,
} from '../../harness/support/http/client.ts';
import { type Member, processes } from '../../harness/support/nodes/processes.ts';
import { waitFor } from '../../harness/support/wait.ts';

/** Do not wait for a master. */
const NO_WAIT = { prefer: 'wait=0' };

describe('the first start of members', () => {
  it('creates a log only once all members have responded', async (t) => {
    const [members] = await processes.startElected(t);
    const { nodes } = members;
    await Promise.all(nodes.map((member) => member.kill()));
    for (const member of nodes) member.wipe();
    const [a, b, c] = nodes as [Member, Member, Member];
    await Promise.all([a.start(), b.start()]);
    const isReported = async () => {
      const rejected = await append(a, { message: 'too early' }, NO_WAIT);
      await assertStatus('503 no-master', rejected);
      assert.equal(rejected.headers.get('retry-after'), '1');
      return /all members must respond before the log is created; c has not/.test(
        rejected.body.detail,
      );
    };
    await waitFor('a to report which member it is waiting for', isReported);
    const before = await health(a);
    assert.deepEqual([before.logId, before.master, before.length], [null, null, 0]);
    assert.equal((await request(`${b.url}/readyz`)).status, 503);

    await c.start();
    const master = await members.waitUntilHealthy();
    assert.equal(master, a, 'only the first member may create the log');
    for (const member of nodes) {
      const { role, nodeId, master: known, members: all, epoch, length } = await health(member);
      assert.equal(role, member === a ? 'master' : 'secondary');
      assert.deepEqual([nodeId, epoch, length], [member.id, 1, 0]);
      assert.deepEqual(known, { id: 'a', url: a.url, epoch: 1 });
      assert.deepEqual(
        all,
        nodes.map(({ id, url }) => ({ id, url })),
      );
      assert.equal((await request(`${member.url}/readyz`)).status, 200);
      const forAppends = await request(`${member.url}/readyz?role=master`);
      assert.equal(forAppends.status, member === a ? 200 : 503);
    }
  });
});

describe('a master that is killed', () => {
  it('is replaced, and rejoins as a secondary', async (t) => {
    const [members, old] = await processes.startElected(t);
    const first = await append(old, { message: 'one' });
    assert.deepEqual([first.status, first.body.w, first.body.epoch], [201, 2, 1]);

    await old.kill();
    const next = await members.master();

    assert.notEqual(next, old);
    const second = await append(next, { message: 'two' });
    assert.deepEqual([second.status, second.body.seq], [201, 2]);
    assert(second.body.epoch > 1);
    const { members: all } = await health(next);
    assert.equal(all.length, 3, 'a dead member stays in the member list');

    await old.start();
    assert.equal(await members.waitUntilHealthy(), next, 'a rejoining member causes no election');
    const { role, epoch } = await health(old);
    assert.deepEqual([role, epoch], ['secondary', second.body.epoch]);
    await waitForMessages(members.nodes, ['one', 'two']);
  });

  it('leaves a lone member that returns 503 no-master for appends and still serves reads', async (t) => {
    const [members, old, other, alone] = await processes.startElected(t);
    await mustAppend(old, { message: 'one' });
    await waitForLength([alone], 1);
    await Promise.all([old.kill(), other.kill()]);
    const rejected = await waitFor('503 no-master', async () => {
      const response = await append(alone, { message: 'x' }, NO_WAIT);
      return response.status === 503 && response.body.type === '/problems/no-master' && response;
    });
    assert.equal(rejected.headers.get('retry-after'), '1');
    assert.equal((await request(`${alone.url}/readyz?role=master`)).status, 503);
    assert.deepEqual(await messages(alone), ['one'], 'it serves reads');
    const reason = /1 of 2 required complete members have responded; missing:/;
    await waitFor('/health to report the reason', async () =>
      reason.test((await health(alone)).reason),
    );

    await old.start();
    const master = await members.master();
    assert.equal((await append(master, { message: 'two' })).body.seq, 2);
  });
});
