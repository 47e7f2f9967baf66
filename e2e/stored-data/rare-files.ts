/**
 * Makes an earlier build write the files that a small, healthy log does not have: a lookup table,
 * the position of an interrupted scrub, and the consumer patch of a full disk.
 */
import assert from 'node:assert/strict';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { dropAddedFields } from '../../harness/releases/added-fields.ts';
import { indexedSegments } from '../../harness/support/disk/segment-files.ts';
import { type HasUrl, health, mustAppend, request } from '../../harness/support/http/client.ts';
import { ConsumerAt, idsOf } from '../../harness/support/http/consumers.ts';
import { kill } from '../../harness/support/nodes/processes.ts';
import { range } from '../../harness/support/range.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { Directory } from '../../src/lib/server/storage/directory.ts';
import { ScrubPosition } from '../../src/lib/server/storage/scrub-position.ts';
import type { Build } from './build.ts';
import { describeConsumers } from './consumers.ts';
import { assertNoDamage, assertVerifies, identifyFiles, openCluster } from './current-nodes.ts';
import type { Fixture } from './fixtures.ts';
import { findFiles } from './formats.ts';

const FROZEN_FILES = { NODE_OPTIONS: `--import=${new URL('frozen-files.mjs', import.meta.url)}` };
/**
 * A lookup table of more than 131,072 rows is a file, and has a row for each tag in each block.
 * These messages fill more than a block with 16 different tags each. Repeating them keeps the fixture small.
 */
const CYCLE = range(1, 64).map((n) => ({
  message: `event ${n}`.padEnd(1000),
  tags: range(1, 16).map((kind) => `${kind}:${n}`),
}));
const CYCLES = 170;
/** With errors of 1,000 bytes, they exceed the 64 KiB that a node rewrites on a full disk. */
const DEAD_LETTERS = 80;

export interface StoredRareFiles {
  readonly length: number;
  readonly consumers: Awaited<ReturnType<typeof describeConsumers>>;
  /** The seq at which the scrub resumes, if the build stores it. */
  readonly scrubPosition: number | null;
  /** The responses of filtered reads, by query. */
  readonly reads: Readonly<Record<string, string[]>>;
}

/** Fills and seals one segment of 16 MiB. */
async function fillSegment(master: HasUrl): Promise<void> {
  for (const _ of range(1, CYCLES)) for (const body of CYCLE) await mustAppend(master, body);
  for (const _ of range(1, 10)) await mustAppend(master, { message: 'x'.repeat(512 * 1024) });
}

async function writeDeadLetters(master: HasUrl): Promise<void> {
  const billing = await new ConsumerAt(master, 'billing').create({ maxAttempts: 1 });
  for (let count = 0; count < DEAD_LETTERS;) {
    const ids = idsOf(await billing.take({ max: 20 }));
    await billing.take({ nack: ids.map((id) => ({ id, error: id.padEnd(1000, 'x') })), max: 0 });
    count += ids.length;
  }
  // Creating a consumer also saves the progress of the others.
  await new ConsumerAt(master, 'live').create({ from: 'end' });
}

async function readTagged({ url }: HasUrl, query: string): Promise<string[]> {
  return (await request(`${url}/messages${query}`)).body;
}

export async function writeRareFiles(build: Build, root: string): Promise<StoredRareFiles> {
  const cluster = build.newCluster(root);
  const first = await cluster.startRecovered();
  const directory = cluster.directory('master');
  await fillSegment(first);
  await writeDeadLetters(first);
  await indexedSegments(directory);
  if (build.supports('replicated-log-lookup/1'))
    await waitFor('a lookup file', () => findFiles(root, 'replicated-log-lookup/1').length > 0);
  await kill(first);
  // On a busy machine, the first master has had time to scrub.
  const scrubPath = join(directory, 'scrub.json');
  rmSync(scrubPath, { force: true });

  const second = await cluster.startRecovered(FROZEN_FILES);
  if (build.supports('replicated-log-consumers-patch/1'))
    await new ConsumerAt(second, 'only-in-the-patch').create({ from: 7 });
  let scrubPosition: number | null = null;
  if (build.supports('replicated-log-scrub/1')) {
    await waitFor('the scrub', () => findFiles(root, 'replicated-log-scrub/1').length > 0);
    scrubPosition = JSON.parse(readFileSync(scrubPath, 'utf8')).next;
    // A node ignores a position that it cannot parse, and starts at 1.
    assert.notEqual(scrubPosition, 1);
  }
  const reads: Record<string, string[]> = {};
  for (const query of ['?tags=1:1', '?tags=8:32', '?tags=16:64']) {
    reads[query] = await readTagged(second, query);
    assert.equal(reads[query].length, CYCLES);
  }
  const consumers = await describeConsumers(second);
  const { length } = await health(second);
  await kill(second);
  return { length, consumers, scrubPosition, reads };
}

export async function checkRareFiles(t: TestContext, fixture: Fixture<StoredRareFiles>) {
  const { length, consumers, scrubPosition, reads } = fixture.expected;
  const directory = join(fixture.root, 'master');
  const lookups = identifyFiles(directory, 'replicated-log-lookup/1');
  await assertVerifies(directory, length);
  if (scrubPosition !== null)
    assert.equal(new ScrubPosition(new Directory(directory, false)).load(), scrubPosition);

  const master = await openCluster(t, fixture).startRecovered();
  assert.deepEqual(dropAddedFields(await describeConsumers(master), consumers), consumers);
  for (const [query, texts] of Object.entries(reads))
    assert.deepEqual(await readTagged(master, query), texts);
  await kill(master);
  assertNoDamage(master);
  if (lookups.length > 0)
    assert.deepEqual(identifyFiles(directory, 'replicated-log-lookup/1'), lookups);
}
