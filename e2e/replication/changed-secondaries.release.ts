/** Rollouts that change the `SECONDARIES` of a fixed master. */
import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import {
  append,
  mustAppend,
  untilHealth,
  waitForMessages,
} from '../../harness/support/http/client.ts';
import { processes } from '../../harness/support/nodes/processes.ts';

/** A master counts as live for longer than a test may run, so no test passes by waiting. */
const RARE_HEARTBEATS = { HEARTBEAT_INTERVAL_MS: 600_000, HEARTBEAT_TIMEOUT_MS: 30_000 };

/** Three secondaries, and a master with one message that lists the first two. */
async function startDeployment(t: TestContext) {
  const start = (NODE_ID: string) => processes.startSecondary(t, { NODE_ID });
  const [s1, s2, s3] = await Promise.all([start('s1'), start('s2'), start('s3')]);
  const old = await processes.startRecovered(t, [s1.port, s2.port], RARE_HEARTBEATS);
  await mustAppend(old, { message: 'before', w: 3 });
  return { old, s1, s2, s3 };
}

it('a master with an added secondary becomes ready while the old master runs', async (t) => {
  const { old, s1, s2, s3 } = await startDeployment(t);
  const next = await processes.startMaster(t, [s1.port, s2.port, s3.port], RARE_HEARTBEATS);
  await untilHealth(next, { status: 'ok' });
  await mustAppend(next, { message: 'after', w: 4 });
  assert.equal((await append(old, { message: 'fenced', w: 3 })).status, 503);
  await waitForMessages([next, s1, s2, s3], ['before', 'after']);
});

it('a master with a replaced secondary becomes ready once the old master has stopped', async (t) => {
  const { old, s1, s3 } = await startDeployment(t);
  await old.stop();
  const next = await processes.startMaster(t, [s1.port, s3.port], RARE_HEARTBEATS);
  await untilHealth(next, { status: 'ok' });
  await mustAppend(next, { message: 'after', w: 3 });
  await waitForMessages([next, s1, s3], ['before', 'after']);
});
