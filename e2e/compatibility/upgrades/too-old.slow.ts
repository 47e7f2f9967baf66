/** Nodes of 0.11.0 and current nodes reject each other, so that neither misreads the other's data. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { missingHistory, TOO_OLD } from '../../../harness/releases/history.ts';
import {
  append,
  type HasUrl,
  health,
  messages,
  mustAppend,
} from '../../../harness/support/http/client.ts';
import { PROCESSES } from '../../../harness/support/nodes/node-process.ts';
import { OldRelease } from '../../../harness/support/nodes/old-release.ts';
import { kill, type Member, processes } from '../../../harness/support/nodes/processes.ts';
import { createStarters } from '../../../harness/support/nodes/starters.ts';
import { FAST } from '../../../harness/support/nodes/timeouts.ts';
import { waitFor } from '../../../harness/support/wait.ts';

/** Waits until the master's `/health` gives the version as the reason why this secondary is not Healthy. */
async function waitForRejection(master: HasUrl, index: number): Promise<void> {
  await waitFor('/health to report the version', async () => {
    const { status, lastError } = (await health(master)).secondaries[index];
    return status !== 'Healthy' && /\bold\b/.test(lastError);
  });
}

async function checkRejectedSecondary(
  t: TestContext,
  cluster: Member['runtime'],
  other: Member['runtime'],
): Promise<void> {
  const { master, s2 } = await createStarters(cluster).startCluster(t);
  await mustAppend(master, { message: 'before', w: 3 });
  await kill(s2);
  const rejected = await createStarters(other).startSecondary(t, { NODE_ID: 's2', PORT: s2.port });
  await waitForRejection(master, 1);

  await mustAppend(master, { message: 'after', w: 2 });
  const { status, body } = await append(master, { message: 'all', w: 3 }, { prefer: 'wait=1' });
  assert.deepEqual([status, body.pending], [202, ['s2']]);
  assert.deepEqual(await messages(rejected), []);
}

describe('a node of 0.11.0', { skip: missingHistory }, () => {
  it('gets no entries from a current master, whose /health says why', async (t) => {
    await checkRejectedSecondary(t, PROCESSES, await OldRelease.of(t, TOO_OLD));
  });

  it('cannot replicate to a current secondary, and its /health says why', async (t) => {
    await checkRejectedSecondary(t, await OldRelease.of(t, TOO_OLD), PROCESSES);
  });

  it('keeps a log that only it has in memory, while the current nodes start no new log', async (t) => {
    const { starters } = await OldRelease.of(t, TOO_OLD);
    const { master, s1, s2 } = await starters.startCluster(t);
    await mustAppend(master, { message: 'kept', w: 3 });
    await kill(master, s2);
    await processes.startSecondary(t, { NODE_ID: 's2', PORT: s2.port });
    const ports = [s1.port, s2.port];
    const current = await processes.startMaster(t, ports, { ...FAST, RECOVERY_TIMEOUT_MS: 300 });
    await waitForRejection(current, 0);
    await waitFor(
      'the recovery to report that it waits',
      () => current.events('recovery-unfinished')[0],
    );

    assert.equal((await append(current, { message: 'new', w: 1 })).status, 503);
    assert.equal((await health(current)).status, 'recovering');
    assert.deepEqual(await messages(s1), ['kept']);
  });
});
