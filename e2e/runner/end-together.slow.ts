/** Stopping a test run leaves no process behind, even with SIGKILL. */
import { spawn } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { newDirectory } from '../../harness/support/directory.ts';
import { waitFor } from '../../harness/support/wait.ts';

const RUNNER = 'harness/runner/start.mjs';

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

describe('the nodes of a test run', () => {
  for (const signal of ['SIGINT', 'SIGKILL'] as const) {
    it(`exit when the run receives ${signal}`, async (t) => {
      const folder = newDirectory(t);
      const PID_FILE = `${folder}/pid`;
      const { NODE_TEST_CONTEXT: _, ...env } = process.env;
      const run = spawn(process.execPath, [RUNNER, 'e2e/runner/fixtures/never-ends.ts'], {
        env: { ...env, PID_FILE, NODE_V8_COVERAGE: '' },
        stdio: 'ignore',
      });
      t.after(() => run.kill('SIGKILL'));
      const read = () => existsSync(PID_FILE) && Number(readFileSync(PID_FILE, 'utf8'));
      const node = await waitFor('a node to run', read);
      run.kill(signal);
      await waitFor('the node to exit', () => !isRunning(node));
    });
  }
});
