import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { it, type TestContext } from 'node:test';
import { missingHistory } from '../../../harness/releases/history.ts';
import { assertStatus, mustAppend } from '../../../harness/support/http/client.ts';
import { ConsumerAt, type Delivery } from '../../../harness/support/http/consumers.ts';
import { OldRelease } from '../../../harness/support/nodes/old-release.ts';
import { processes } from '../../../harness/support/nodes/processes.ts';

/** The values that are random, or depend on the time. */
const VARIABLE =
  /"(crc|logId|writer|count|definedAt|id|requests|due|snoozed)":("[^"]*"|\d+|\[[^\]]*\])/g;

/** Returns `consumers.json` after each kind of definition. */
async function recordFiles(t: TestContext, release?: OldRelease): Promise<string[]> {
  const cluster = processes.newDiskCluster(t);
  const master = await cluster.startRecovered({ SECONDARIES: '' }, release);
  const path = join(cluster.directory('master'), 'consumers.json');
  const files: string[] = [];
  const record = () => files.push(readFileSync(path, 'utf8').replace(VARIABLE, '"$1":?'));
  await mustAppend(master, { messages: ['a', 'b', 'c', 'd'] });
  await new ConsumerAt(master, 'filtered').create({
    tags: [['b'], ['a']],
    from: 'end',
    holdRetention: true,
  });
  const jobs = await new ConsumerAt(master, 'jobs').create({ orderBy: 'k:', maxAttempts: 1 });
  const [acked, dead, snoozed] = (await jobs.take({ max: 4 })) as [Delivery, Delivery, Delivery];
  await jobs.take({ ack: [acked.id], nack: [{ id: dead.id, error: 'größe' }], max: 0 });
  for (const change of [
    () => jobs.pause(),
    () => jobs.resume(),
    () =>
      jobs
        .take({ snooze: [{ id: snoozed.id, retryMs: 3_600_000 }], max: 0 })
        .then(() => jobs.pause()),
    () => jobs.put({ orderBy: 'k:', delayMs: 5 }),
    () => jobs.reset({ from: 2 }),
  ]) {
    await assertStatus('200 ok', change());
    record();
  }
  return files;
}

it('consumers.json has the bytes that 0.4.0 writes, and the range of a reset', {
  skip: missingHistory,
}, async (t) => {
  const released = await recordFiles(t, await OldRelease.of(t, '0.4.0'));
  assert.deepEqual(
    released.map((file) => /consumers\/(\d)/.exec(file)?.[1]),
    [...'21222'],
  );
  const addRange = (file: string) =>
    file.replace('"requests":?', '$&,"replayed":[{"from":2,"before":5}]');
  assert.deepEqual(await recordFiles(t), released.map(addRange));
});
