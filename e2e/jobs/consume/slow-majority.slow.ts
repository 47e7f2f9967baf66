/** A worker whose requests wait longer for a majority than the client's `timeoutMs`. */
import { it } from 'node:test';
import { startWorker } from '../../../harness/sdk/client/consume/support.ts';
import { clientOf } from '../../../harness/sdk/client/support.ts';
import { mustAppend, setFaults } from '../../../harness/support/http/client.ts';
import { startCluster } from '../../../harness/support/nodes/local.ts';

/** Longer than a long poll of this worker, which is 1 s, plus its timeout. */
const MAJORITY_MS = 1500;

it('joins and gets its message, because requests get more time after a timeout', async (t) => {
  const { master, s1 } = await startCluster(t, { count: 1 });
  await clientOf([master]).createConsumer('jobs');
  await mustAppend(master, { message: 'job' });
  await setFaults(s1, { delayMs: MAJORITY_MS });
  const worker = startWorker(t, clientOf([master], { timeoutMs: 100 }), {}, () => {});
  await worker.until(1);
});
