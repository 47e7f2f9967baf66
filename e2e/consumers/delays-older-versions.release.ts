/** Delays, pauses and resets beside members and workers of a release that predates them. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { missingHistory } from '../../harness/releases/history.ts';
import { CommandRun, runCommand } from '../../harness/support/command.ts';
import { assertStatus, health, mustAppend, post } from '../../harness/support/http/client.ts';
import { ConsumerAt, idsOf } from '../../harness/support/http/consumers.ts';
import { PROCESSES } from '../../harness/support/nodes/node-process.ts';
import { OldRelease } from '../../harness/support/nodes/old-release.ts';
import { FAST, kill, type Member, processes } from '../../harness/support/nodes/processes.ts';
import { waitFor } from '../../harness/support/wait.ts';

/** The last release without delays. */
const WITHOUT_DELAYS = '0.3.0';
const HOUR_MS = 3_600_000;
const THREE = { messages: ['m1', 'm2', 'm3'], w: 'majority' };

function readFormat({ directory }: Member): string {
  const [first] = readFileSync(join(directory, 'consumers.json'), 'utf8').split('\n');
  return JSON.parse(first as string).format;
}

describe('a member of a release without delays', { skip: missingHistory }, () => {
  it('makes their first use fail with 409, whether it is the master or not', async (t) => {
    const release = await OldRelease.of(t, WITHOUT_DELAYS);
    const members = await processes.startMembers(t, 3, {}, { runtime: release });
    const [upgraded] = members.others(await members.master()) as [Member];
    upgraded.runtime = PROCESSES;
    await upgraded.restart();
    await members.waitUntilHealthy();
    await mustAppend(upgraded, THREE);
    const old = members.others(upgraded)[0] as Member;
    const worker = await new ConsumerAt(old).create();
    const [id] = idsOf(await worker.take());
    const mailer = new ConsumerAt(upgraded);
    for (const master of [old, upgraded]) {
      if (master !== (await members.master())) await members.changeMaster(master);
      await members.waitUntilHealthy();
      const requests = [
        () => mailer.put({ delayMs: 1 }),
        () => mailer.pull({ snooze: [{ id, retryMs: 1 }] }),
        () => mailer.pull({ nack: [{ id, permanent: true }] }),
        () => mailer.pause(),
        () => mailer.reset({ from: 1 }),
      ];
      for (const send of requests)
        assert.equal((await assertStatus('409 old-member', send())).feature, 'delays');
    }
    await worker.until({ inFlight: 1, backlog: 2, dead: 0 });
    assert.equal(readFormat(upgraded), 'replicated-log-consumers/1');
  });

  it('never becomes the master of a delayed consumer', async (t) => {
    const release = await OldRelease.of(t, WITHOUT_DELAYS);
    const [members, first, old] = await processes.startElected(t);
    await mustAppend(first, THREE);
    await new ConsumerAt(first).create();
    await waitFor('the table at every member', () =>
      existsSync(join(old.directory, 'consumers.json')),
    );
    await old.kill();
    await new ConsumerAt(await members.master()).create({ delayMs: HOUR_MS });
    old.runtime = release;
    await old.start();
    await members.waitUntilHealthy();
    const master = await members.master();
    assert.equal(readFormat(master), 'replicated-log-consumers/2');
    const handover = await post(`${master.url}/handover`, { to: old.id });
    assert.notEqual(handover.status, 200);

    const other = members.others(master).find((member) => member !== old) as Member;
    await master.kill();
    await waitFor('a new master', async () => (await health(other)).role === 'master');
    assert.equal(readFormat(old), 'replicated-log-consumers/1');
    old.runtime = PROCESSES;
    await old.restart();
    await new ConsumerAt(old).until({ delayed: 3 });
  });

  it('stays recovering as the fixed master of a paused consumer', async (t) => {
    const release = await OldRelease.of(t, WITHOUT_DELAYS);
    const { master, s1 } = await processes.startCluster(t, { count: 1 });
    await mustAppend(master, THREE);
    await assertStatus('200 ok', (await new ConsumerAt(master).create()).pause());
    await kill(master);
    const old = await release.starters.startMaster(t, [s1.port], FAST);
    await waitFor('a failed fetch of the table', async () =>
      /consumer/.test((await health(old)).reason),
    );
    await assertStatus('503 recovering', new ConsumerAt(old).pull());
  });
});

describe('a worker of a release without delays', { skip: missingHistory }, () => {
  it('keeps the delay, and runs beside a new worker through a pause and a reset', async (t) => {
    const release = await OldRelease.of(t, WITHOUT_DELAYS);
    const { master } = await processes.startCluster(t, { count: 1 });
    const mailer = await new ConsumerAt(master).create({ delayMs: HOUR_MS, retryMs: 5 });
    await mustAppend(master, THREE);
    const args = ['consume', 'mailer', '--max-attempts', '2', '--', 'cat'];
    const env = { REPLICATED_LOG_NODES: master.url };
    const old = new CommandRun(t, [process.execPath, release.program('cli'), ...args], env);
    await mailer.until({ maxAttempts: 2, delayMs: HOUR_MS, retryMs: 5, delayed: 3 });
    await mailer.create({ delayMs: 1 });
    await mailer.until({ acked: 3 });

    await assertStatus('200 ok', mailer.pause());
    await assertStatus('200 ok', mailer.reset({ from: 2 }));
    const current = runCommand(t, [master], args);
    await mailer.until({ maxAttempts: 2, paused: true, backlog: 2 });
    await assertStatus('200 ok', mailer.resume());
    await mailer.until({ acked: 5, backlog: 0 });
    for (const { child } of [old, current]) child.kill('SIGTERM');
    const output = (await old.succeeded()) + (await current.succeeded());
    assert.deepEqual(output.match(/m\d/g)?.sort(), ['m1', 'm2', 'm2', 'm3', 'm3']);
  });
});
