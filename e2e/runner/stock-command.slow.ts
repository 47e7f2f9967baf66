/** The bare `node --test`, in copies of the project whose quick tests are replaced. */
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { describe, it, type TestContext } from 'node:test';
import { PLATFORMS, type PlatformName } from '../../harness/platforms/platforms.ts';
import { selectFiles } from '../../harness/runner/selection.ts';
import { newDirectory } from '../../harness/support/directory.ts';

const HANDOVER = 'test/stock-command.test.mjs';

function writeFile(path: string, content: string): void {
  fs.mkdirSync(dirname(path), { recursive: true });
  fs.writeFileSync(path, content);
}

/** Creates an empty file for each file of the project, except the tests in `test/` if `withTests` is false. */
function createSkeleton(t: TestContext, { withTests }: { withTests: boolean }): string {
  const project = newDirectory(t);
  const args = ['ls-files', '-z', '--cached', '--others', '--exclude-standard'];
  for (const file of execFileSync('git', args, { encoding: 'utf8' }).split('\0')) {
    const isOmitted = !withTests && /^test\/.*\.test\.ts$/.test(file);
    if (isOmitted || !fs.statSync(file, { throwIfNoEntry: false })?.isFile()) continue;
    writeFile(join(project, file), file.endsWith('.json') ? '{}' : '');
  }
  return project;
}

async function runStockCommand(project: string, platform: PlatformName) {
  const { HOME, XDG_CACHE_HOME } = process.env;
  const env = { HOME, XDG_CACHE_HOME, ...(await PLATFORMS[platform]()).env };
  const child = spawn('node', ['--test', '--test-reporter=tap'], {
    cwd: project,
    env,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const [output, [code]] = await Promise.all([text(child.stdout), once(child, 'close')]);
  return { code, output };
}

describe('node --test', { concurrency: true }, () => {
  it('runs exactly the quick files on Node 22', async (t) => {
    const project = createSkeleton(t, { withTests: true });
    const { code, output } = await runStockCommand(project, 'node-22');
    // Node reports a file without tests as a test with the file's name.
    const names = [...output.matchAll(/^ok \d+ - (.+)$/gm)].map(([, name = '']) => name);
    const files = names.map((name) => relative(project, resolve(project, name)));
    assert.equal(code, 0, output);
    assert.deepEqual(files.sort(), selectFiles('--quick'));
  });

  for (const [body, expectedCode, summary] of [
    ['', 0, '2 passed, 0 failed'],
    ['throw new Error()', 1, '1 passed, 1 failed'],
  ] as const) {
    it(`hands over to the runner on Node 20, and exits with ${expectedCode} after ${summary}`, async (t) => {
      const project = createSkeleton(t, { withTests: false });
      for (const path of ['package.json', 'harness', HANDOVER])
        fs.cpSync(path, join(project, path), { recursive: true });
      fs.symlinkSync(resolve('node_modules'), join(project, 'node_modules'));
      const source = `import { it } from 'node:test'; it('is typed', (): void => { ${body} });`;
      writeFile(join(project, 'test/typed.test.ts'), source);
      const { code, output } = await runStockCommand(project, 'node-20.19');
      assert.equal(code, expectedCode, output);
      assert.match(output, new RegExp(summary));
      // Node itself has found no other file.
      assert.match(output, /^# tests 1$/m);
    });
  }
});
