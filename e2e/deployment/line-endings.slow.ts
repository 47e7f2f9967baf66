/** Git for Windows converts line endings by default, and a script with CRLF does not run. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { it } from 'node:test';
import { newDirectory } from '../../harness/support/directory.ts';

const FILES = [
  '.ci/run',
  'Makefile',
  'tools/cluster/cluster.sh',
  'deploy/image/replicated-log',
  'src/cli.ts',
];
const skip = !existsSync('.git') && 'this is not a clone';

it('a checkout with core.autocrlf=true keeps LF', { skip }, (t) => {
  const folder = newDirectory(t);
  execFileSync('git', [
    '-c',
    'core.autocrlf=true',
    'checkout-index',
    `--prefix=${folder}/`,
    ...FILES,
  ]);
  assert.deepEqual(
    FILES.filter((file) => readFileSync(`${folder}/${file}`).includes('\r')),
    [],
  );
});
