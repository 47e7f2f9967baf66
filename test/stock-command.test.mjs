/**
 * The bare `node --test`. From Node 22.18 on it finds all quick tests. An older Node finds only this file,
 * because the others are TypeScript, so this file hands over to the runner.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { it } from 'node:test';

/** The default pattern of `node --test`. `e2e/runner/stock-command.slow.ts` runs the real command. */
const NODE_PATTERN = '**/{test,test/**/*,test-*,*[._-]test}.{js,mjs,cjs,ts,mts,cts}';

if (process.features.typescript || process.env.TEST_RUNNER === '1') {
  const skip = !('globSync' in fs) && 'globs need Node 22';

  it('node --test selects exactly the quick files', { skip }, async () => {
    const { selectFiles } = await import('../harness/runner/selection.ts');
    const found = fs.globSync(NODE_PATTERN, { exclude: (path) => path.endsWith('node_modules') });
    const files = found.map((file) => file.replaceAll('\\', '/'));
    assert.deepEqual(files.sort(), selectFiles('--quick'));
  });
} else {
  it('the quick tests pass in the runner', async () => {
    const runner = spawn(process.execPath, ['harness/runner/start.mjs'], {
      // A runner that inherits this variable runs no files.
      env: { ...process.env, NODE_TEST_CONTEXT: undefined },
      stdio: ['ignore', 'inherit', 'inherit'],
    });
    const [code] = await once(runner, 'exit');
    assert.equal(code, 0, 'tests failed; see the output above');
  });
}
