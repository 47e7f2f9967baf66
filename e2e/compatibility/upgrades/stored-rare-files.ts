/**
 * Makes an earlier version write the files that a small, healthy log does not have: a lookup table,
 * the position of an interrupted scrub, and the consumer patch of a full disk.
 */
import assert from 'node:assert/strict';
import { readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { dropAddedFields } from '../../../harness/releases/added-fields.ts';
import { supports } from '../../../harness/releases/history.ts';
import { indexedSegments } from '../../../harness/support/disk/segment-files.ts';
import { type HasUrl, mustAppend, request } from '../../../harness/support/http/client.ts';
import { ConsumerAt, idsOf } from '../../../harness/support/http/consumers.ts';
import { OldRelease } from '../../../harness/support/nodes/old-release.ts';
import { kill, processes } from '../../../harness/support/nodes/processes.ts';
import { range } from '../../../harness/support/range.ts';
import { waitFor } from '../../../harness/support/wait.ts';
import { ReplicatedLogClient } from '../../../src/client.ts';
import { Directory } from '../../../src/lib/server/storage/directory.ts';
import { ScrubPosition } from '../../../src/lib/server/storage/scrub-position.ts';
import { verifyDirectory } from '../../../src/lib/server/storage/verify/verify.ts';
import { describeConsumers } from './stored-consumers.ts';
import { assertFormats, findFiles } from './stored-formats.ts';

const FROZEN_FILES = { NODE_OPTIONS: `--import=${new URL('frozen-files.mjs', import.meta.url)}` };
/** With 16 tags each, they exceed the 131,072 rows of a lookup table that stays in memory. */
const TAGGED_MESSAGES = 8400;
/** With errors of 1,000 bytes, they exceed the 64 KiB that a node rewrites on a full disk. */
const DEAD_LETTERS = 80;

/** Fills and seals one segment of 16 MiB. */
async function fillSegment(master: HasUrl): Promise<void> {
  const client = new ReplicatedLogClient({ nodes: [master.url] });
  const appends = range(1, TAGGED_MESSAGES).map((n) =>
    client.append(`event ${n}`, { tags: range(1, 16).map((kind) => `${kind}:${n}`) }),
  );
  await Promise.all(appends);
  for (const _ of range(1, 32)) await mustAppend(master, { message: 'x'.repeat(512 * 1024) });
}

async function writeDeadLetters(master: HasUrl): Promise<void> {
  const billing = await new ConsumerAt(master, 'billing').create({ maxAttempts: 1 });
  for (let count = 0; count < DEAD_LETTERS; ) {
    const ids = idsOf(await billing.take({ max: 20 }));
    await billing.take({ nack: ids.map((id) => ({ id, error: id.padEnd(1000, 'x') })), max: 0 });
    count += ids.length;
  }
  // Creating a consumer also saves the progress of the others.
  await new ConsumerAt(master, 'live').create({ from: 'end' });
}

/** Identifies the lookup files. A rebuilt file differs even with the same content. */
function listLookups(directory: string): string[] {
  const paths = findFiles(directory, 'replicated-log-lookup/1');
  return paths.map((path) => `${path}, written at ${statSync(path).mtimeMs}`);
}

export async function checkRareFiles(t: TestContext, revision: string): Promise<void> {
  const release = await OldRelease.of(t, revision);
  const cluster = processes.newDiskCluster(t);
  const first = await cluster.startRecovered({}, release);
  const directory = cluster.directory('master');
  await fillSegment(first);
  await writeDeadLetters(first);
  await indexedSegments(directory);
  const hasLookups = supports(revision, 'replicated-log-lookup/1');
  if (hasLookups) await waitFor('a lookup file', () => listLookups(directory).length > 0);
  await kill(first);
  // On a busy machine, the first master has had time to scrub.
  const scrubPath = join(directory, 'scrub.json');
  rmSync(scrubPath, { force: true });

  const second = await cluster.startRecovered(FROZEN_FILES, release);
  if (supports(revision, 'replicated-log-consumers-patch/1'))
    await new ConsumerAt(second, 'only-in-the-patch').create({ from: 7 });
  if (supports(revision, 'replicated-log-scrub/1')) {
    await waitFor('the scrub', () => findFiles(directory, 'replicated-log-scrub/1').length > 0);
    // A node ignores a position that it cannot parse, and starts at 1.
    const { next } = JSON.parse(readFileSync(scrubPath, 'utf8'));
    assert(next > 1);
    assert.equal(new ScrubPosition(new Directory(directory, false)).load(), next);
  }
  const consumers = await describeConsumers(second);
  await kill(second);
  assertFormats(directory, revision, 'rare');
  const lookups = listLookups(directory);
  const { damaged, ok } = await verifyDirectory(directory);
  assert.deepEqual([damaged, ok], [[], true]);

  const master = await cluster.startRecovered();
  assert.deepEqual(dropAddedFields(await describeConsumers(master), consumers), consumers);
  for (const n of [1, TAGGED_MESSAGES / 2, TAGGED_MESSAGES])
    assert.deepEqual((await request(`${master.url}/messages?tags=16:${n}`)).body, [`event ${n}`]);
  await kill(master);
  assert.deepEqual(master.events('index-damaged'), []);
  if (hasLookups) assert.deepEqual(listLookups(directory), lookups);
}
