/** The retention of one member deletes nothing when that member becomes the master. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { health, mustAppend } from '../../harness/support/http/client.ts';
import { startElected } from '../../harness/support/nodes/local.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { listSettingWarnings } from '../../src/lib/cli/setting-warnings.ts';

const SHORT = { RETAIN_MESSAGES: 2, RETAIN_MS: 0 };

it('an elected master suspends its retention, and reports that, until a majority has the same', async (t) => {
  const [members, master, mistaken, third] = await startElected(t);
  await mustAppend(master, { messages: ['m1', 'm2', 'm3', 'm4', 'm5'], w: 'all' });
  await mistaken.kill();
  await mistaken.start(SHORT);
  await members.waitUntilHealthy();
  await members.changeMaster(mistaken);
  await mustAppend(mistaken, { message: 'm6', w: 'all' });
  const suspended = await waitFor('the suspension', async () => {
    const status = await health(mistaken);
    return status.retentionSuspended && status;
  });
  assert.equal(suspended.start, 1);
  assert.match(listSettingWarnings(suspended)[0] ?? '', /^retention is suspended/);

  await third.kill();
  await third.start(SHORT);
  await waitFor('the trim', async () => (await health(master)).start === 5);
  assert.equal((await health(mistaken)).retentionSuspended, undefined);
});
