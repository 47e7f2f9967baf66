/** A worker whose requests wait longer for a majority than the client's `timeoutMs`. */
import { it } from 'node:test';
import { mustAppend, setFaults } from '../../support/http/client.ts';
import { startCluster } from '../../support/nodes/local.ts';
import { clientOf } from '../support.ts';
import { startWorker } from './support.ts';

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
