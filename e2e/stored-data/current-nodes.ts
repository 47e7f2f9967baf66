/** Starts current nodes on the directories of a fixture, and checks their files. */
import assert from 'node:assert/strict';
import { readFileSync, statSync } from 'node:fs';
import type { TestContext } from 'node:test';
import { TestCluster } from '../../harness/support/nodes/checked-cluster.ts';
import { type NodeProcess, PROCESSES } from '../../harness/support/nodes/node-process.ts';
import { FAST } from '../../harness/support/nodes/timeouts.ts';
import { parseCheckpoint } from '../../src/lib/server/storage/checkpoint.ts';
import { verifyDirectory } from '../../src/lib/server/storage/verify/verify.ts';
import type { Fixture } from './fixtures.ts';
import { type Format, findFiles } from './formats.ts';

/** No test here waits for a heartbeat to time out. */
export const PATIENT = { HEARTBEAT_TIMEOUT_MS: 60_000 };

/** A cluster with a fixed master. A node opens the directory that has its id as its name. */
export function openCluster(t: TestContext, { root, clock }: Fixture<unknown>) {
  const environment = { ...FAST, ...PATIENT, ...clock };
  return new TestCluster(t, { runtime: PROCESSES, disks: root, environment });
}

/** Identifies the files of a format. A rewritten file differs even with the same content. */
export function identifyFiles(directory: string, format: Format): string[] {
  const paths = findFiles(directory, format).sort();
  return paths.map((path) => `${path}, written at ${statSync(path).mtimeMs}`);
}

export function assertNoDamage(node: NodeProcess, { mayBuildIndexes = false } = {}): void {
  const events = ['index-damaged', 'segment-damaged', ...(mayBuildIndexes ? [] : ['index-built'])];
  assert.deepEqual(
    events.flatMap((event) => node.events(event)),
    [],
  );
}

export async function assertVerifies(directory: string, length: number): Promise<void> {
  const verified = await verifyDirectory(directory);
  assert.deepEqual([verified.damaged, verified.ok, verified.length], [[], true, length]);
  // A node ignores a checkpoint that it cannot parse.
  for (const path of findFiles(directory, 'replicated-log-checkpoint/1'))
    assert.notEqual(parseCheckpoint(readFileSync(path, 'utf8').trim()), null);
}
