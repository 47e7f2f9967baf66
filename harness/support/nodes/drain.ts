/** Shows that a node stops without waiting for its drain timeout, by making that timeout endless. */
import assert from 'node:assert/strict';
import { DRAIN_MS } from '../../../src/lib/server/runtime/process/lifecycle.ts';
import { isBun } from '../runtime.ts';
import { waitFor } from '../wait.ts';
import type { NodeProcess } from './node-process.ts';

const NOTICE = 'the drain timeout is disabled';

const PRELOAD = `
import { syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers/promises';
const sleep = timers.setTimeout;
timers.setTimeout = (ms, ...rest) => {
  if (ms !== ${DRAIN_MS}) return sleep(ms, ...rest);
  console.error('${NOTICE}');
  return new Promise(() => {});
};
syncBuiltinESMExports();`;

/** The environment of a node that waits for busy connections forever. Bun ignores it. */
export const ENDLESS_DRAIN = {
  NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(PRELOAD)}`,
};

/** Stops a node that has `ENDLESS_DRAIN`, and asserts that it exits with 0. */
export async function stopWithoutDrain(node: NodeProcess): Promise<void> {
  const stopped = node.stop();
  await waitFor('the node to exit', () => !node.isRunning);
  assert.equal(await stopped, 0);
  if (!isBun) assert(node.stderr.includes(NOTICE), 'the node uses another timer for its drain');
}
