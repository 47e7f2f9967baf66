/** Nodes that a test leaves running do not keep its process alive. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { it } from 'node:test';
import { newDirectory } from '../directory.ts';
import { DEADLINE_MS } from '../wait.ts';

const FAILING = `
  import { it } from 'node:test';
  import { startSecondary } from '${new URL('cluster.ts', import.meta.url)}';
  it('fails before it registers its cleanup', async () => {
    await startSecondary(null);
    throw new Error('on purpose');
  });
`;

it('a test file exits even if a failed test left a node running', (t) => {
  const folder = newDirectory(t);
  writeFileSync(`${folder}/failing.test.ts`, FAILING);
  const { NODE_TEST_CONTEXT: _, ...env } = process.env;
  const { error, status, stdout } = spawnSync(
    process.execPath,
    ['--import', import.meta.resolve('tsx'), '--test', `${folder}/failing.test.ts`],
    // The child uses a different loader, so its coverage cannot be merged with the rest.
    { env: { ...env, NODE_V8_COVERAGE: '' }, encoding: 'utf8', timeout: 2 * DEADLINE_MS },
  );
  assert.equal(error, undefined);
  assert.equal(status, 1, stdout);
  assert.match(stdout, /on purpose/);
});
