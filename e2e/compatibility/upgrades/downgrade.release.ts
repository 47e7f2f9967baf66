/** Follows "Downgrade" in docs/operate/upgrading-older-releases.md, with its commands and nodes of those releases. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { describe, it, type TestContext } from 'node:test';
import { textOf } from '../../../harness/manual/pages.ts';
import { missingHistory } from '../../../harness/releases/history.ts';
import { CommandRun } from '../../../harness/support/command.ts';
import { assertStatus, health, mustAppend } from '../../../harness/support/http/client.ts';
import { ConsumerAt, idsOf, LONG_POLL, seqsOf } from '../../../harness/support/http/consumers.ts';
import { PROCESSES } from '../../../harness/support/nodes/node-process.ts';
import { OldRelease } from '../../../harness/support/nodes/old-release.ts';
import { type Member, type Members, processes } from '../../../harness/support/nodes/processes.ts';
import { waitFor } from '../../../harness/support/wait.ts';

const RELEASE = '0.3.0';
/** None is a default, so a step that omits a setting fails. */
const SETTINGS = {
  tags: ['job'],
  from: 1,
  orderBy: 'key:',
  ackTimeoutMs: 3_600_000,
  maxAttempts: 7,
  maxInFlight: 9,
  holdRetention: true,
};
/** The consumers that step 3 recreates. */
const MOVED = ['replayed', 'reset'];
const JOB = { message: 'm', tags: ['job'], w: 'majority' };
const lacksTools = ['curl', 'jq'].some((tool) => spawnSync(tool, ['--version']).status !== 0);
const skip = missingHistory || (lacksTools && 'needs curl and jq');

/** Runs the commands of a numbered step, and resolves with their output. */
function runStep(t: TestContext, step: number, node: Member, name = ''): Promise<string> {
  const page = textOf('docs/operate/upgrading-older-releases.md');
  const section = page.split('### Downgrade to 0.3.0')[1];
  const commands = section?.split(/^\d\. /m)[step]?.match(/```sh\n([^`]+)```/)?.[1];
  assert(commands, `step ${step} has no commands`);
  const env = { M: node.url, DATA_DIR: node.directory, NAME: name };
  return new CommandRun(t, ['sh', '-ec', commands], env).succeeded();
}

/** Restarts one member at a time with another version, and resolves with the master. */
async function roll(
  members: Members,
  runtime: Member['runtime'],
  whileStopped?: (member: Member) => Promise<unknown>,
): Promise<Member> {
  const master = await members.master();
  for (const member of [...members.others(master), master]) {
    await member.stop();
    await whileStopped?.(member);
    await member.start({}, runtime);
    await members.waitUntilHealthy();
  }
  return members.master();
}

/** Acknowledges the next deliveries, which must have exactly these seqs, and resolves with their keys. */
async function finish(consumer: ConsumerAt, seqs: number[]): Promise<string[]> {
  const deliveries = await consumer.take({ max: 9 }, LONG_POLL);
  assert.deepEqual(seqsOf(deliveries), seqs, consumer.url);
  await consumer.take({ ack: idsOf(deliveries), max: 0 });
  return deliveries.map(({ idempotencyKey }) => idempotencyKey);
}

describe('after a downgrade to 0.4.0, a reset', { skip: missingHistory }, () => {
  it('keeps the idempotency keys only from the target of a replay with newKeys on', async (t) => {
    const cluster = processes.newDiskCluster(t, { SECONDARIES: '' });
    const current = await cluster.startRecovered();
    await mustAppend(current, { messages: ['a', 'b'] });
    const consumer = await new ConsumerAt(current).create();
    const [before] = await finish(consumer, [1, 2]);
    await assertStatus('200 ok', consumer.replay({ from: 2, newKeys: true }));
    const [atTarget] = await finish(consumer, [2]);
    await current.stop();

    const old = new ConsumerAt(await cluster.startRecovered({}, await OldRelease.of(t, '0.4.0')));
    await assertStatus('200 ok', old.reset({ from: 1 }));
    const keys = await finish(old, [1, 2]);
    assert.notEqual(keys[0], before, 'the page warns of a second result');
    assert.equal(keys[1], atTarget);
  });
});

describe('the downgrade to 0.3.0', { skip }, () => {
  it('keeps the progress and the settings of all consumers, as does a second upgrade', async (t) => {
    const release = await OldRelease.of(t, RELEASE);
    const [members, first] = await processes.startElected(t);
    let master = first;
    const at = (name: string) => new ConsumerAt(master, name);
    const listBlocking = async (node: Member) => (await runStep(t, 4, node)).trim();
    const names = ['delayed', 'retrying', 'snoozed', 'dead', 'paused', ...MOVED];
    for (const name of names) await at(name).create(SETTINGS);
    await mustAppend(master, JOB);
    for (const name of ['snoozed', 'dead']) {
      const [id] = idsOf(await at(name).take());
      await at(name).take({ snooze: [{ id, retryMs: 1 }], max: 0 });
    }
    const [id] = idsOf(await at('dead').take({}, LONG_POLL));
    await at('dead').take({ nack: [{ id, permanent: true }], max: 0 });
    const [firstKey] = await finish(at('delayed'), [1]);
    for (const name of ['retrying', 'snoozed', 'paused', ...MOVED]) await finish(at(name), [1]);
    await at('delayed').create({ ...SETTINGS, delayMs: 3_600_000 });
    await at('retrying').create({ ...SETTINGS, retryMs: 5 });
    await assertStatus('200 ok', at('paused').pause());
    await assertStatus('200 ok', at('replayed').replay({ from: 1 }));
    await assertStatus('200 ok', at('reset').reset({ from: 1 }));
    await mustAppend(master, JOB);
    assert.equal((await listBlocking(master)).split('\n').length, names.length);

    // Step 1. The other consumers keep seq 2 as their backlog.
    for (const name of MOVED) await finish(at(name), [1, 2]);
    for (const name of names) await runStep(t, 2, master, name);
    assert.equal(
      await listBlocking(master),
      'dead: repeat steps 1 and 2\nreplayed: needs step 3\nreset: needs step 3',
    );
    await at('dead').take({ ack: idsOf((await at('dead').get('/dead')).body.messages), max: 0 });
    await runStep(t, 2, master, 'dead');
    for (const name of MOVED) await runStep(t, 3, master, name);
    for (const member of [master, ...members.others(master)])
      await waitFor('step 4 to print nothing', async () => (await listBlocking(member)) === '');
    master = await roll(members, release, (member) => runStep(t, 5, member));

    await mustAppend(master, JOB);
    await assertStatus('409 consumer-differs', at('reset').put(SETTINGS));
    const oldKeys = new Map<string, string[]>();
    for (const name of names) {
      const isReset = MOVED.includes(name);
      await at(name).until({ ...SETTINGS, from: isReset ? 'end' : 1 });
      oldKeys.set(name, await finish(at(name), isReset ? [3] : [2, 3]));
    }

    master = await roll(members, PROCESSES);
    await mustAppend(master, JOB);
    for (const name of names) await finish(at(name), [4]);
    await assertStatus('200 ok', at('delayed').reset({ from: 1 }));
    const replayedKeys = await finish(at('delayed'), [1, 2, 3, 4]);
    assert.notEqual(replayedKeys[0], firstKey, 'the page warns of a second result');
    assert.deepEqual(replayedKeys.slice(1, 3), oldKeys.get('delayed'));
  });

  for (const keepsCheckpoint of [false, true])
    it(`without consumers.json, the next upgrade ${keepsCheckpoint ? 'reports lost data if checkpoint.json was kept' : 'elects a master'}`, async (t) => {
      const release = await OldRelease.of(t, RELEASE);
      const [members, master] = await processes.startElected(t);
      const all = [...members.others(master), master];
      await new ConsumerAt(master).create({ delayMs: 1 });
      for (const member of all) await waitFor('the table', () => runStep(t, 4, member));
      await mustAppend(master, { ...JOB, w: 'all' });
      await Promise.all(all.map((member) => member.stop()));
      assert.equal(await master.spawn({}, release).exited(), 65);
      for (const member of all) {
        rmSync(`${member.directory}/consumers.json`);
        if (!keepsCheckpoint) await runStep(t, 5, member);
      }
      await Promise.all(all.map((member) => member.start({}, release)));
      await members.waitUntilHealthy();
      await Promise.all(all.map((member) => member.stop()));

      const nodes = await Promise.all(all.map((member) => member.start()));
      if (!keepsCheckpoint)
        return assert.equal((await health(await members.waitUntilHealthy())).length, 1);
      for (const node of nodes) {
        await waitFor('the warning', () => node.events('data-lost')[0]);
        assert.equal((await health(node)).complete, false);
      }
    });
});
