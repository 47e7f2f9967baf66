/** A tail at `majority` that resumes after an entry which a restore has lost. */
import assert from 'node:assert/strict';
import { cpSync } from 'node:fs';
import { describe, it, type TestContext } from 'node:test';
import { clientOf, RecordedTail, validateResponses } from '../../../harness/sdk/client/support.ts';
import { newDirectory } from '../../../harness/support/directory.ts';
import { setFaults } from '../../../harness/support/http/client.ts';
import { startCluster } from '../../../harness/support/nodes/local.ts';
import { processes } from '../../../harness/support/nodes/processes.ts';
import { waitFor } from '../../../harness/support/wait.ts';
import type { LogReset } from '../../../src/client.ts';

validateResponses();

/** Starts a master in a new epoch, appends, and stops it. Returns the id of the last entry. */
async function appendInNewEpoch(t: TestContext, DATA_DIR: string, messages: string[]) {
  const master = await processes.startRecovered(t, [], { DATA_DIR });
  const client = clientOf([master]);
  await client.append(messages, { tags: ['a'] });
  const { position } = await client.read();
  await master.stop();
  return position;
}

/** Counts the linearizable reads from now on. */
function countChecks(t: TestContext): () => number {
  const { mock } = t.mock.method(globalThis, 'fetch');
  return () => mock.calls.filter((call) => `${call.arguments[0]}`.includes('linearizable')).length;
}

describe('a majority tail', () => {
  it('is reset by a restored log that is idle, or is in an older epoch', async (t) => {
    const [directory, backup] = [newDirectory(t), newDirectory(t)];
    const kept = (await appendInNewEpoch(t, directory, ['1', '2'])) as string;
    cpSync(directory, backup, { recursive: true });
    await appendInNewEpoch(t, directory, ['3']);
    const inLaterEpoch = await appendInNewEpoch(t, directory, ['4', '5']);
    const inSameEpoch = kept.replace(/^2/, '5');

    const client = clientOf([await processes.startRecovered(t, [], { DATA_DIR: backup })]);
    const { logId } = await client.read();
    const follow = (after: string | undefined, tags?: string[]) => {
      const resets: LogReset[] = [];
      const onReset = (reset: LogReset) => void resets.push(reset);
      const options = { after, tags, onReset, readConcern: 'majority' } as const;
      return { resets, tail: new RecordedTail(t, client, options) };
    };
    const cases = [
      { ...follow(inSameEpoch), from: 3, seqs: [3] },
      { ...follow(inLaterEpoch), from: 1, seqs: [1, 2, 3] },
      { ...follow(inLaterEpoch, ['a']), from: 1, seqs: [1, 2, 3] },
    ];
    const unhandled = new RecordedTail(t, client, { after: inSameEpoch, readConcern: 'majority' });
    await waitFor('the resets', () => unhandled.error && cases.every(({ resets }) => resets[0]));
    assert.equal((unhandled.error as { id: string }).id, kept);
    await client.append('new', { tags: ['a'] });
    for (const { resets, tail, from, seqs } of cases) {
      assert.deepEqual((await tail.until(seqs.length)).seqs, seqs);
      assert.deepEqual(resets, [{ from, logId, reason: 'cut' }]);
    }
  });

  it('waits for a lagging node, and for an entry that is not committed yet', async (t) => {
    const { master, secondaries } = await startCluster(t, {
      count: 1,
      secondary: { FAULT_INJECTION: 'true' },
    });
    const client = clientOf([...secondaries, master], { tailCheckMs: 50 });
    await client.append('1', { w: 'all' });
    for (const node of secondaries) await setFaults(node, { errorRate: 1 });
    await client.append('2', { w: 1 });
    const { position: after } = await clientOf([master]).read({ readConcern: 'local' });
    const checks = countChecks(t);
    const tail = new RecordedTail(t, client, { after, readConcern: 'majority' });
    await waitFor('three checks', () => checks() >= 6);
    for (const node of secondaries) await setFaults(node, { errorRate: 0 });
    await client.append('3');
    assert.deepEqual([(await tail.until(1)).seqs, tail.error], [[3], undefined]);
  });
});
