/** Members whose disk fails or loses files. The cluster keeps what it has acknowledged. */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { SMALL_SEGMENTS } from '../../harness/support/disk/segment-files.ts';
import {
  append,
  health,
  messages,
  mustAppend,
  waitForLength,
} from '../../harness/support/http/client.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { waitFor } from '../../harness/support/wait.ts';

const READ_ONLY_URL = new URL('../../harness/support/disk/read-only-disk.mjs', import.meta.url)
  .href;
const BATCH = Array<string>(30).fill('x'.repeat(10_000));

describe('an elected master whose file system turns read-only', () => {
  it('logs the error and exits with 74, and another member stores the append', async (t) => {
    const environment = { NODE_OPTIONS: `--import=${READ_ONLY_URL}` };
    const [members, master, other] = await processes.startElected(t, environment);
    await mustAppend(master, { message: 'before', w: 3 });
    const { process: failing } = master;
    fs.writeFileSync(join(members.directory(master.id), 'read-only'), '');
    const key = { 'idempotency-key': '"after"' };
    await waitFor('the append to succeed', async () => {
      return (await append(other, { message: 'after' }, key)).status < 300;
    });
    assert.equal(await failing.exited(), 74);
    assert.match(`${failing.events('disk-failed')[0]?.reason}`, /EROFS/);
    await waitForLength([other], 2);
    assert.deepEqual(await messages(other), ['before', 'after']);
  });
});

/** Stops all members. Only the master and `victim` have the last two batches. */
async function stopWithLaggingMember(t: TestContext) {
  const [members, master, victim, lagging] = await processes.startElected(t, SMALL_SEGMENTS);
  await mustAppend(master, { messages: BATCH, w: 3 });
  await lagging.kill();
  for (let i = 0; i < 2; i += 1) await mustAppend(master, { messages: BATCH, w: 'majority' });
  await Promise.all([victim.kill(), master.kill()]);
  return { members, master, victim, lagging };
}

describe('a member that has lost its newest segment', () => {
  it('exits with 65, and elects no master once its other segments are moved away', async (t) => {
    const { members, master, victim, lagging } = await stopWithLaggingMember(t);
    fs.rmSync(members.file(victim.id));
    for (const name of members.files(victim.id).filter((file) => file.startsWith('index-')))
      fs.rmSync(members.file(victim.id, name));
    const broken = await victim.spawn();
    assert.equal(await broken.exited(), 65);
    assert.match(broken.stderr, /the following file, number 3, is missing/);

    for (const name of members.logFiles(victim.id)) fs.rmSync(members.file(victim.id, name));
    await Promise.all([victim.start(), lagging.start()]);
    assert.equal(victim.process.events('data-lost')[0]?.reason, 'all segments are missing');
    await waitFor('the election to fail for lack of complete members', async () => {
      return /1 of 2 required complete members/.test((await health(lagging)).reason);
    });
    await master.start();
    await members.waitUntilHealthy();
    await waitForLength([master, victim, lagging], 3 * BATCH.length);
  });
});
