/** Trims and consumers on real nodes: holds, a crash of all nodes, and a deposed master's own trim. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { describe, it, type TestContext } from 'node:test';
import { runCommand } from '../../harness/support/command.ts';
import { type HasUrl, mustAppend, post, request } from '../../harness/support/http/client.ts';
import { ConsumerAt, idsOf, seqsOf } from '../../harness/support/http/consumers.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { ReplicatedLogClient } from '../../src/client.ts';

const MESSAGES = ['a', 'b', 'c'];
/** Only the members with the first timeout campaign. */
const CAMPAIGNS = { ELECTION_TIMEOUT_MS: 2000 };
const FOLLOWS = { ELECTION_TIMEOUT_MS: 600_000 };

function trim({ url }: HasUrl, before: number, headers = { prefer: 'wait=20' }) {
  return request(`${url}/messages?before=${before}`, { method: 'DELETE', headers });
}

describe('a trim that waits for a hold', () => {
  it('names the consumer to every client and in the log, and skips no held message', async (t) => {
    const { master } = await startCluster(t, { count: 1, master: { LOG_LEVEL: 'warn' } });
    await mustAppend(master, { messages: MESSAGES, w: 'all' });
    const holder = await new ConsumerAt(master, 'archive').create({ from: 2, holdRetention: true });
    const other = await new ConsumerAt(master).create();
    const { status, body } = await trim(master, 4, { prefer: 'wait=0' });
    assert.deepEqual([status, body.heldBy], [202, ['archive']]);
    await waitFor('the event', () => master.events('trim-held').length > 0);
    assert.deepEqual(master.events('trim-held')[0]?.heldBy, ['archive']);

    const warned = once(process, 'warning');
    const trimmed = new ReplicatedLogClient({ nodes: [master.url], onRetry() {} }).trim(4);
    const command = runCommand(t, [master], ['trim', '--before', '4']);
    assert.match((await warned)[0].message, /^trim\(\) is waiting .* consumer archive /);
    await waitFor('the note', () =>
      /the trim is waiting .* consumer archive /.test(command.errors),
    );
    assert.deepEqual(seqsOf(await other.take({ max: 9 })), [2, 3]);

    await holder.delete();
    assert.equal(await trimmed, 4);
    assert.equal(await command.succeeded(), 'the log begins at seq 4\n');
  });
});

describe('trims with an elected master', () => {
  it('skip no finished message after a crash of all nodes, whichever is elected', async (t) => {
    const [members, master, a, b] = await processes.startElected(t);
    await mustAppend(master, { messages: MESSAGES, w: 'all' });
    const mailer = await new ConsumerAt(master).create();
    await mailer.take({ ack: idsOf(await mailer.take({ max: 9 })), max: 0 });
    assert.equal((await trim(master, 4)).status, 200);
    await Promise.all(members.nodes.map((member) => member.kill()));

    await Promise.all([a.start(CAMPAIGNS), b.start(FOLLOWS)]);
    await members.master();
    await master.start(FOLLOWS);
    await members.waitUntilHealthy();
    assert.equal((await trim(a, 4)).status, 200);
    assert.equal((await new ConsumerAt(a).get()).body.skipped, 0);
  });

  /** The first master has trimmed seqs 1 to 3 alone, and is down. */
  async function replaceAfterLoneTrim(t: TestContext) {
    const [members, former, a, b] = await processes.startElected(t, {
      RETAIN_MESSAGES: 3,
      RETAIN_MS: 0,
    });
    await mustAppend(former, { messages: MESSAGES, w: 'all' });
    for (const member of [a, b]) member.pause();
    await post(`${former.url}/messages`, { messages: MESSAGES }, { prefer: 'wait=0' });
    await waitFor('retention to trim', async () => {
      const { headers } = await request(`${former.url}/messages?last=0`);
      return headers.get('log-start') === '4';
    });
    await Promise.all(members.nodes.map((member) => member.kill()));
    await Promise.all([a.start(CAMPAIGNS), b.start(FOLLOWS)]);
    return [members, former, a, b] as const;
  }

  it('elect a former master that has trimmed messages for which only a count would wait', async (t) => {
    const [members, former, a, b] = await replaceAfterLoneTrim(t);
    await new ConsumerAt(await members.master()).create();
    await Promise.all([a.kill(), b.kill()]);
    await Promise.all([b.start(FOLLOWS), former.start(CAMPAIGNS)]);
    assert.equal(await members.master(), former);
    assert.equal((await new ConsumerAt(former).get()).body.skipped, 3);
  });

  it('keep held messages that a former master has trimmed, in a handover and a failover', async (t) => {
    const [members, former, a, b] = await replaceAfterLoneTrim(t);
    await new ConsumerAt(await members.master()).create({ holdRetention: true });
    await former.start(CAMPAIGNS);
    await members.waitUntilHealthy();

    const { body } = await members.handOver(a, former);
    assert.equal(body.detail, `${former.id} has trimmed messages that the consumer mailer holds`);

    await Promise.all([a.kill(), b.kill()]);
    await b.start(FOLLOWS);
    await waitFor('the former master to yield', async () =>
      /a consumer holds/.test((await request(`${former.url}/health`)).body.reason),
    );
    await b.restart(CAMPAIGNS);
    assert.equal(await members.master(), b);
    assert.deepEqual(seqsOf(await new ConsumerAt(b).take({ max: 9 })), [1, 2, 3]);
  });
});
