/**
 * Runs the client and process tests of the newest release against the current nodes, command and
 * clients. The release's own runner prints each file's result, and reruns a failed file alone.
 * `ONLY` is a regular expression for the paths:
 *
 *     ONLY='client/read/|health' npm run releases
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { it } from 'node:test';
import { NEWEST, missingHistory as skip } from '../../../harness/releases/history.ts';
import { createTree } from './release-tree.ts';
import { listOwnTests } from './selection.ts';

const RELEASED_RUNNER = 'test/runner/start.mjs';
const { ONLY = '' } = process.env;
/** A runner that inherits `NODE_TEST_CONTEXT` runs no files. Large tables run as a sample, and without coverage. */
const ENV = { ...process.env, NODE_TEST_CONTEXT: undefined, TEST_ALL: '', NODE_V8_COVERAGE: '' };

it(`the tests of ${NEWEST} pass`, { skip }, async (t) => {
  const files = listOwnTests().filter((file) => file.match(ONLY));
  assert(files.length > 0, `ONLY=${ONLY} matches no test file of ${NEWEST}`);
  const runner = spawn(process.execPath, [RELEASED_RUNNER, ...files], {
    cwd: await createTree(t),
    env: ENV,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  createInterface(runner.stdout).on('line', (line) => {
    console.log(`${NEWEST} | ${line}`);
    if (line.startsWith('flaky: ')) t.diagnostic(`${line} of ${NEWEST}`);
  });
  const [code] = await once(runner, 'close');
  assert.equal(code, 0, `tests of ${NEWEST} failed; see their output above`);
});
