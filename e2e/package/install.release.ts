/** `npm ci` and npm scripts work in a partial copy of the repository, such as an image layer. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { newDirectory } from '../../harness/support/directory.ts';
import { USER_ENV } from '../../harness/support/user-env.ts';

const MANIFEST = ['package.json', 'package-lock.json'];
const BUILD_TOOLS = ['tools/package'];

/** Copies these paths to a temporary directory, and returns a function that runs commands there. */
function folderWith(t: TestContext, names: readonly string[]) {
  const path = newDirectory(t);
  for (const name of names) fs.cpSync(name, join(path, name), { recursive: true });
  const shell = (command: string, env = {}, cwd = path) => {
    const options = { cwd, env: { ...USER_ENV, ...env }, encoding: 'utf8', shell: true } as const;
    const { status, stdout, stderr } = spawnSync(command, options);
    assert.equal(status, 0, `${command}\n${stdout}${stderr}`);
    return stdout;
  };
  return { path, typed: shell };
}

describe('a partial copy of the repository', () => {
  for (const parts of [[], ['deploy'], BUILD_TOOLS]) {
    it(`supports npm ci with only ${[...MANIFEST, ...parts].join(', ')}`, (t) => {
      const { path, typed: shell } = folderWith(t, [...MANIFEST, ...parts]);
      // Omit the dev dependencies, which would have to be downloaded.
      shell('npm ci --omit=dev --no-audit --no-fund');
      assert.equal(fs.existsSync(join(path, 'dist')), false, 'dist/ is not built');
    });
  }

  it('skips the build without src/, even with --prefix and dev dependencies', (t) => {
    const { path, typed: shell } = folderWith(t, [...MANIFEST, ...BUILD_TOOLS]);
    fs.symlinkSync(resolve('node_modules'), join(path, 'node_modules'));
    shell(`npm --prefix ${path} run prepare`, {}, tmpdir());
    assert.equal(fs.existsSync(join(path, 'dist')), false);
  });

  it('runs npm scripts without deploy/ and tools/', (t) => {
    const { path, typed: shell } = folderWith(t, ['package.json', 'src', 'harness']);
    fs.symlinkSync(resolve('node_modules'), join(path, 'node_modules'));
    assert.match(shell('npm run simulate', { SEEDS: '1', FROM: '1' }), /\b1 passed, 0 failed/);
  });
});
