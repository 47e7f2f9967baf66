/** What an operator sees when a restored cluster rejects appends or workers, and the remedies of docs/operate/backups.md. */
import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { ELECTED, FIXED } from '../../harness/backup/busy-application.ts';
import { appendBatches, backUp, newBackupPath, runRestore } from '../../harness/backup/support.ts';
import { textOf } from '../../harness/manual/pages.ts';
import { runCommand } from '../../harness/support/command.ts';
import {
  append,
  health,
  messages,
  mustAppend,
  request,
} from '../../harness/support/http/client.ts';
import { TestCluster } from '../../harness/support/nodes/checked-cluster.ts';
import { LOCAL, type Member, startCluster } from '../../harness/support/nodes/local.ts';
import { FAST, SHORT_ELECTION_TIMEOUT } from '../../harness/support/nodes/timeouts.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { ReplicatedLogClient } from '../../src/client.ts';

/** Starts no node. */
function createCluster(t: TestContext, ids: readonly string[], settings = {}) {
  const elections = ids === ELECTED;
  const environment = { ...FAST, ...(elections && SHORT_ELECTION_TIMEOUT), ...settings };
  return new TestCluster(t, { runtime: LOCAL, disks: true, elections, environment }).addAll(ids);
}

it('restore prints the size that causes a 507, and the trim of the manual ends it', async (t) => {
  const { master: source } = await startCluster(t, { count: 0 });
  const path = newBackupPath(t);
  await appendBatches(source, 'expired', 2);
  await backUp(t, [source], path);
  const { time } = (await request(`${source.url}/messages/20`)).body;
  const until = Date.parse(time) + 1;
  await waitFor('a later time', () => Date.now() > until);
  await mustAppend(source, { message: 'retained' });
  await request(`${source.url}/messages?before=21`, { method: 'DELETE' });
  await backUp(t, [source], path);

  const cluster = await createCluster(t, ['master'], { MAX_LOG_BYTES: 150_000, RETAIN_MS: '45d' });
  const restoring = runCommand(t, [], ['restore', path, cluster.directory('master')]);
  const output = await restoring.succeeded();
  const master = await cluster.startRecovered();
  const { status, body } = await append(master, { message: 'rejected' });
  assert.equal(status, 507);
  assert.match(output, new RegExp(`has ${body.used.toLocaleString('en')} bytes.*507.*trim`, 's'));

  const [, command = ''] =
    /`replicated-log (trim .*?)`/.exec(textOf('docs/operate/backups.md')) ?? [];
  const args = command.replace('45d', new Date(until).toISOString()).split(' ');
  await runCommand(t, [master], args).succeeded();
  await mustAppend(master, { message: 'accepted' });
  assert.deepEqual(await messages(master), ['retained', 'accepted']);
});

for (const [kind, ids] of Object.entries({ 'a fixed': FIXED, 'an elected': ELECTED })) {
  it(`with ${kind} master, members that were restored separately name their log ids and --log-id`, async (t) => {
    const { master: source } = await startCluster(t, { count: 0 });
    const path = newBackupPath(t);
    await backUp(t, [source], path);
    const { nodes } = await createCluster(t, ids);
    for (const { id, directory } of nodes)
      await runRestore(t, path, directory, '--log-id', `of-${id}`);
    await Promise.all(nodes.map((node) => node.start()));

    const first = nodes[0] as Member;
    const logs = ids.map((id) => `${id} has the log of-${id}`).join(', ');
    const explanation = new RegExp(`${logs}\\. .*--log-id`);
    await waitFor('the reason', async () => explanation.test((await health(first)).reason ?? ''));
    const client = new ReplicatedLogClient({ nodes: [first.url], signal: t.signal });
    assert.equal((await client.health(first.url)).logMismatch, 'members');
    assert.match((await request(`${first.url}/readyz`)).body.detail, explanation);
    assert.match(
      (await append(first, { message: 'x' }, { prefer: 'wait=1' })).body.detail,
      explanation,
    );
    assert.match(
      (await runCommand(t, nodes, ['health']).ended).output,
      /no appends: .*of-.*--log-id/,
    );
    const event = ids === ELECTED ? 'not-elected' : 'replication-failed';
    await waitFor('the log line', () =>
      first.process.events(event).some(({ reason }) => /log of-.*--log-id/.test(String(reason))),
    );
  });
}

it('a backup from before a filter change ends a worker, until the filter is set again', async (t) => {
  const cluster = await createCluster(t, ['master']);
  const master = await cluster.startRecovered();
  const options = { nodes: [master.url], signal: t.signal, backoffMaxMs: 100, onRetry: () => {} };
  const client = new ReplicatedLogClient(options);
  const path = newBackupPath(t);
  await client.createConsumer('mailer', { tags: ['old'] });
  await backUp(t, [master], path);
  const setFilter = () =>
    runCommand(t, [master], ['consumers', 'filter', 'mailer', '--tags', 'new']).succeeded();
  await setFilter();
  const handled: string[] = [];
  const consume = () =>
    client.consume('mailer', { tags: ['new'] }, ({ message }) => void handled.push(message));
  const ended = assert.rejects(consume(), { problem: 'consumer-differs' });
  await client.append('lost', { tags: ['new'] });
  await waitFor('the worker', () => handled.includes('lost'));

  await cluster.node('master').kill();
  cluster.node('master').wipe();
  await runRestore(t, path, cluster.directory('master'));
  await cluster.startRecovered();
  await ended;
  await setFilter();
  consume().catch(() => {});
  await client.append('next', { tags: ['new'] });
  await waitFor('the restarted worker', () => handled.includes('next'));
});
