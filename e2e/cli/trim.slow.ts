/** `replicated-log trim`. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { runCommand } from '../../harness/support/command.ts';
import {
  type HasUrl,
  messages,
  mustAppend,
  put,
  setFaults,
  untilHealth,
} from '../../harness/support/http/client.ts';
import {
  newDiskCluster,
  startCluster,
  startMaster,
  startMembers,
  startRecovered,
} from '../../harness/support/nodes/local.ts';
import { freePort } from '../../harness/support/nodes/port.ts';
import { waitFor } from '../../harness/support/wait.ts';

const BEYOND_END = ['--before', '99'];

async function preview(t: TestContext, nodes: readonly HasUrl[], target = BEYOND_END) {
  const args = ['trim', '--dry-run', '--json', ...target];
  return JSON.parse(await runCommand(t, nodes, args).succeeded());
}

/** The preview for a log of this length, whose messages the consumer `jobs` has not finished. */
function deletingAll(length: number) {
  const consumers = [{ name: 'jobs', dropped: length, held: 0 }];
  return { start: length + 1, deleted: length, kept: 0, consumers };
}

it('trims by seq or by time, exits with 64 without either, and is logged at info', async (t) => {
  const { master } = await startCluster(t, { count: 1, master: { LOG_LEVEL: 'info' } });
  await mustAppend(master, { messages: ['a', 'b', 'c'] });
  const trim = (...args: string[]) => runCommand(t, [master], ['trim', ...args]);
  assert.equal((await trim().ended).code, 64);
  assert.equal(await trim('--before', '2').succeeded(), 'the log begins at seq 2\n');
  assert.equal(await trim('--until', '1d', '--json').succeeded(), '{"start":2}\n');
  assert.deepEqual(await messages(master), ['b', 'c']);
  assert.equal(await trim('--until', '0s', '--yes', '--json').succeeded(), '{"start":4}\n');
  await waitFor('both trims to be logged', () => master.events('trim-requested').length === 2);
  const logged = master
    .events('trim-requested')
    .map(({ level, from, before }) => [level, from, before]);
  assert.deepEqual(logged, [
    ['info', 1, 2],
    ['info', 2, 4],
  ]);
});

for (const line of ['trim --until', 'trim --dry-run --until', 'consumers reset jobs --since']) {
  it(`exits with 64 and drops nothing for ${line} in the future`, async (t) => {
    const master = await startRecovered(t, []);
    await put(`${master.url}/consumers/jobs`, {});
    await mustAppend(master, { message: 'a' });
    const { code, errors } = await runCommand(t, [master], [...line.split(' '), '2999-01-01'])
      .ended;
    assert.match(errors, /is in the future: 299\d-.*; check the time zone/);
    assert.equal(code, 64);
    assert.deepEqual(await preview(t, [master]), deletingAll(1));
  });
}

describe('the preview of a trim', { concurrency: 2 }, () => {
  const LAG = { delayMs: 60_000 };

  for (const target of [BEYOND_END, ['--until', '0s']]) {
    it(`counts the master's messages for ${target[0]} if the first node lags`, async (t) => {
      const { master, s1 } = await startCluster(t);
      await put(`${master.url}/consumers/jobs`, {});
      await setFaults(s1, LAG);
      await mustAppend(master, { messages: ['a', 'b', 'c'], w: 'majority' });
      assert.deepEqual(await preview(t, [s1, master], target), deletingAll(3));
    });
  }

  it('waits for a member that lags, if the master is not listed', async (t) => {
    const members = await startMembers(t, 3, { FAULT_INJECTION: true });
    const master = await members.waitUntilHealthy();
    const follower = members.others(master)[0] as HasUrl;
    await put(`${master.url}/consumers/jobs`, {});
    await setFaults(follower, { delayMs: 2000 });
    await mustAppend(master, { messages: ['a', 'b', 'c'], w: 'majority' });
    assert.deepEqual(await preview(t, [follower]), deletingAll(3));
  });

  it('counts and names the messages that a restarted master has not committed yet', async (t) => {
    const cluster = await newDiskCluster(t, { FAULT_INJECTION: true }).launch(3);
    const first = await cluster.waitUntilHealthy();
    await put(`${first.url}/consumers/jobs`, {});
    await mustAppend(first, { messages: ['a', 'b', 'c'] });
    for (const node of [first, ...cluster.others(first)]) await node.stop();
    for (const id of ['s1', 's2']) await cluster.start(id, { FAULT_DELAY_MS: LAG.delayMs });
    const master = await cluster.start('master');
    assert.deepEqual(await preview(t, [master]), { ...deletingAll(3), uncommitted: 3 });
  });

  it('names only the uncommitted messages before the seq', async (t) => {
    const { master, s1 } = await startCluster(t, { count: 1 });
    await mustAppend(master, { message: 'a' });
    await setFaults(s1, LAG);
    await mustAppend(master, { messages: ['b', 'c'], w: 1 });
    const counts = { start: 3, deleted: 2, kept: 1, uncommitted: 1, consumers: [] };
    assert.deepEqual(await preview(t, [master], ['--before', '3']), counts);
  });

  it('reports and deletes only the messages that are committed when a trim begins', async (t) => {
    const { master, s1 } = await startCluster(t, { count: 1, master: { LOG_LEVEL: 'info' } });
    await put(`${master.url}/consumers/jobs`, {});
    await mustAppend(master, { message: 'a' });
    await setFaults(s1, LAG);
    await mustAppend(master, { messages: ['b', 'c'], w: 1 });
    const run = runCommand(t, [master], ['trim', ...BEYOND_END]);
    await waitFor('the trim', () => master.events('trim-requested').length > 0);
    // The trim waits for the secondary, which now gets the rest committed.
    await setFaults(s1, { delayMs: 0 });
    const { output, errors } = await run.ended;
    assert.equal(errors, 'replicated-log: consumer jobs loses 1 unfinished message\n');
    assert.equal(output, 'the log begins at seq 2\n');
  });

  it('exits with 69 while the master recovers', async (t) => {
    const master = await startMaster(t, [await freePort()]);
    await untilHealth(master, { status: 'recovering' });
    const { code, errors } = await runCommand(t, [master], ['trim', '--dry-run', ...BEYOND_END])
      .ended;
    assert.match(errors, /is recovering/);
    assert.equal(code, 69);
  });

  it('exits with 1 if a fixed master is not listed', async (t) => {
    const { s1 } = await startCluster(t, { count: 1 });
    const { code, errors } = await runCommand(t, [s1], ['trim', '--dry-run', ...BEYOND_END]).ended;
    assert.match(errors, /is not the master; list the master in --nodes/);
    assert.equal(code, 1);
  });
});
