/** The cases of a master's recovery that need a process. `test/cluster/recovery.test.ts` has the others. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { newDirectory } from '../../harness/support/directory.ts';
import { messages, mustAppend } from '../../harness/support/http/client.ts';
import { freePort } from '../../harness/support/nodes/port.ts';
import { FAST, processes } from '../../harness/support/nodes/processes.ts';
import { waitFor } from '../../harness/support/wait.ts';

describe('a master without a quorum', () => {
  it('can be stopped while it recovers', async (t) => {
    const master = await processes.startMaster(t, [await freePort()], FAST);
    await waitFor('a poll to fail', () => master.events('recovery-unfinished')[0]);
    assert.equal(await master.stop(), 0);
  });
});

describe('a restarted master whose recovery needs a paused secondary', () => {
  it('does not wait if it has a disk, because its own log counts', async (t) => {
    const directory = newDirectory(t);
    const disk = { DATA_DIR: directory };
    const { master: old, s1, s2 } = await processes.startCluster(t, { master: disk });
    await mustAppend(old, { message: 'a' });
    await old.stop('SIGKILL');
    s1.pause();
    const environment = { ...FAST, ...disk, RECOVERY_TIMEOUT_MS: 200 };
    const master = await processes.startRecovered(t, [s1.port, s2.port], environment);
    const [line] = master.events('recovered');
    assert.deepEqual(line?.unanswered, ['s1']);
    assert.deepEqual([line?.rule, line?.incomplete], ['complete-quorum', []]);
    assert.deepEqual(await messages(master), ['a']);
    s1.resume();
  });
});
