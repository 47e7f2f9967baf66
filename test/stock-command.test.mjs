/**
 * The bare `node --test`. This file is JavaScript, so that the command fails on an old Node, which would otherwise
 * find no test and pass.
 */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { it } from 'node:test';
import { requireNode } from '../src/lib/server/runtime/process/node-version.js';

/** The default pattern of `node --test`. `e2e/runner/stock-command.release.ts` runs the real command. */
const NODE_PATTERN = '**/{test,test/**/*,test-*,*[._-]test}.{js,mjs,cjs,ts,mts,cts}';

requireNode();

it('node --test selects exactly the quick files', async () => {
  const { selectFiles } = await import('../harness/runner/selection.ts');
  const found = fs.globSync(NODE_PATTERN, { exclude: (path) => path.endsWith('node_modules') });
  const files = found.map((file) => file.replaceAll('\\', '/'));
  assert.deepEqual(files.sort(), selectFiles('--quick'));
});
