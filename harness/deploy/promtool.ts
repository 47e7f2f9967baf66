/** Runs Prometheus's `promtool`, if it is installed. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { ROOT } from '../manual/pages.ts';

/** The only metric of the alerts that no node exports. `e2e/read-models/manual.slow.ts` checks it. */
export const APPLICATION_METRIC = 'replicated_log_read_model_lag_seconds';

/** The reason to skip the tests that call `promtool`; false if they can run. */
export const withoutPromtool =
  spawnSync('promtool', ['--version']).error !== undefined &&
  'promtool is not installed (Debian: prometheus)';

/** Asserts that the command succeeds. */
export function promtool(...args: string[]): void {
  const { status, stdout, stderr } = spawnSync('promtool', args, { cwd: ROOT, encoding: 'utf8' });
  assert.equal(status, 0, stdout + stderr);
}
