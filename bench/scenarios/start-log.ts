/** The time that `startLog` adds to a test. It runs the built package, because a loader would hide it. */
import { buildPackage } from '../large-log/master.ts';
import { MeasuredProcess, type TimedLine } from '../measure/processes.ts';
import { computeSpread, median } from '../measure/statistics.ts';
import { settings } from '../settings.ts';
import type { Scenario } from './scenario.ts';

const REPETITIONS = settings.isQuick ? 2 : 3;

/** The label of each time that targets/start-log.mjs logs. */
const STEPS = {
  firstMs: 'startLog() until the first append, first call in a process',
  laterMs: 'startLog() until the first append, a later call',
  importMs: 'importing replicated-log/testing',
  clusterMs: 'startLog({ nodes: 3 }) until the first append',
  failoverMs: 'master.kill() until the next append',
};

export const testServer: Scenario = {
  name: 'test-server',
  shows: `the start of a test server, and of an empty node, in ${REPETITIONS} alternating repetitions`,
  async run() {
    buildPackage();
    const emptyNode: number[] = [];
    const tests: TimedLine[] = [];
    for (let repetition = 0; repetition < REPETITIONS; repetition += 1) {
      emptyNode.push(await timeEmptyNode());
      const test = runBuilt('bench/targets/start-log.mjs');
      tests.push(await test.waitForEvent('measured'));
      await test.exited();
    }
    const toRow = (label: string, times: number[]) => [
      label,
      computeSpread(times),
      median(times) / median(emptyNode),
    ];
    const rows = [
      toRow('replicated-log master until it listens', emptyNode),
      ...Object.entries(STEPS).map(([field, label]) =>
        toRow(
          label,
          tests.map((line) => line[field] as number),
        ),
      ),
    ];
    return {
      tables: [{ title: testServer.shows, columns: ['', 'ms', 'to the empty node'], rows }],
    };
  },
};

async function timeEmptyNode(): Promise<number> {
  const start = performance.now();
  const node = runBuilt('dist/cli.js', 'master');
  const { at } = await node.waitForEvent('listening');
  await node.kill();
  return at - start;
}

/** Runs JavaScript without a loader, and without huge pages, which the nodes of `startLog` do not get. */
function runBuilt(...args: string[]): MeasuredProcess {
  return new MeasuredProcess(settings.runtime[0] as string, args, { PORT: 0, GLIBC_TUNABLES: '' });
}
