/** The directories of a fixed master and its secondary, with every kind of entry and consumer. */
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { indexedSegments, SMALL_SEGMENTS } from '../../harness/support/disk/segment-files.ts';
import { health, mustAppend, setFaults, untilHealth } from '../../harness/support/http/client.ts';
import { kill } from '../../harness/support/nodes/processes.ts';
import type { Build } from './build.ts';
import {
  assertConsumersResume,
  assertSameConsumers,
  type StoredConsumers,
  writeConsumers,
} from './consumers.ts';
import {
  assertNoDamage,
  assertVerifies,
  identifyFiles,
  openCluster,
  PATIENT,
} from './current-nodes.ts';
import type { Fixture } from './fixtures.ts';
import {
  appendToBoth,
  assertAppendsAreChecked,
  assertServes,
  fillLog,
  recordLog,
  type StoredLog,
} from './log.ts';

const IDS = ['master', 's1'];
/** Trims nothing, but makes a master write `openMs` records. */
const RETENTION = { RETAIN_MS: 86_400_000 };

export interface StoredCluster {
  readonly log: StoredLog;
  readonly length: number;
  readonly consumers: StoredConsumers | null;
}

export async function writeFixedCluster(build: Build, root: string): Promise<StoredCluster> {
  const cluster = build.newCluster(root, { FAULT_INJECTION: true, ...SMALL_SEGMENTS, ...PATIENT });
  const startMaster = (directory: string) =>
    cluster.startRecovered({ DATA_DIR: cluster.directory(directory), ...RETENTION });
  const secondary = await cluster.start('s1');
  const first = await startMaster('master');
  const keyed = await fillLog(build, first);
  // This entry exists only on the first master, which truncates it when it returns after another
  // master.
  await setFaults(secondary, { errorRate: 1 });
  await mustAppend(first, { message: 'alone', w: 1 });
  await kill(first);
  await setFaults(secondary, { errorRate: 0 });
  const second = await startMaster('second');
  keyed.push(...(await appendToBoth(second, ['of the second master'], 'second')));
  await kill(second);
  rmSync(cluster.directory('second'), { recursive: true });
  const third = await startMaster('master');
  keyed.push(...(await appendToBoth(third, ['of the third'], 'third')));
  const log = await recordLog(build, third, keyed);
  await assertServes(secondary, log);
  const hasConsumers = build.supports('replicated-log-consumers/1');
  const consumers = hasConsumers ? await writeConsumers(build, third) : null;
  if (build.supports('replicated-log-index/1'))
    for (const id of IDS) await indexedSegments(cluster.directory(id));
  const { length } = await health(third);
  await kill(third, secondary);
  return { log, length, consumers };
}

/** Current nodes serve everything unchanged, also after their own restart, and rebuild no index. */
export async function checkFixedCluster(t: TestContext, fixture: Fixture<StoredCluster>) {
  const { root, expected } = fixture;
  const { log, length, consumers } = expected;
  for (const id of IDS) await assertVerifies(join(root, id), length);
  const identifyIndexes = () => [
    ...identifyFiles(root, 'replicated-log-index/1'),
    ...identifyFiles(root, 'replicated-log-index/2'),
  ];
  const indexes = identifyIndexes();
  const hasIndexes = indexes.length > 0;
  const cluster = openCluster(t, fixture);

  for (const isFirstStart of [true, false]) {
    const secondary = await cluster.start('s1');
    // Before a master could send it anything that it has dropped.
    await assertServes(secondary, log);
    const master = await cluster.startRecovered();
    await untilHealth(master, { status: 'ok' });
    await assertServes(master, log);
    await assertAppendsAreChecked(master, log);
    if (consumers !== null) {
      if (isFirstStart) await assertSameConsumers(master, consumers);
      else await assertConsumersResume(master, consumers);
    }
    await appendToBoth(master, ['of the current version']);
    await kill(master, secondary);
    for (const node of [master, secondary])
      assertNoDamage(node, { mayBuildIndexes: isFirstStart && !hasIndexes });
    if (hasIndexes) assert.deepEqual(identifyIndexes(), indexes);
  }
}
