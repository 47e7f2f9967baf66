/** `startLog` in a bundle, which lacks the files of the server. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { buildSync } from 'esbuild';
import { newDirectory } from '../../harness/support/directory.ts';

const resolveDir = join(import.meta.dirname, '../../src');
const contents = `import { startLog } from './testing.ts';
startLog().catch((error) => console.log(error.message));`;

describe('a bundled startLog', () => {
  for (const format of ['esm', 'cjs'] as const) {
    it(`rejects with the advice to leave the package out of the bundle (${format})`, (t) => {
      const outfile = join(newDirectory(t), format === 'esm' ? 'test.mjs' : 'test.cjs');
      const stdin = { contents, resolveDir };
      buildSync({ stdin, outfile, format, bundle: true, platform: 'node', logLevel: 'error' });
      const { stdout, stderr } = spawnSync(process.execPath, [outfile], { encoding: 'utf8' });
      assert.match(stdout, /mark replicated-log as external/, stderr);
    });
  }
});
