/** The bare `node --test`, in copies of the project whose files are empty. */
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { describe, it, type TestContext } from 'node:test';
import { openNode } from '../../harness/platforms/platforms.ts';
import { selectFiles } from '../../harness/runner/selection.ts';
import { newDirectory } from '../../harness/support/directory.ts';

/** It cannot load TypeScript, so it finds only the one test file in JavaScript. */
const OLD_NODE = '20.19.0';

function writeFile(path: string, content: string): void {
  fs.mkdirSync(dirname(path), { recursive: true });
  fs.writeFileSync(path, content);
}

/** Creates an empty file for each file of the project. */
function createSkeleton(t: TestContext): string {
  const project = newDirectory(t);
  const args = ['ls-files', '-z', '--cached', '--others', '--exclude-standard'];
  for (const file of execFileSync('git', args, { encoding: 'utf8' }).split('\0')) {
    if (!fs.statSync(file, { throwIfNoEntry: false })?.isFile()) continue;
    writeFile(join(project, file), file.endsWith('.json') ? '{}' : '');
  }
  return project;
}

async function runStockCommand(project: string, node = process.execPath) {
  const child = spawn(node, ['--test', '--test-reporter=tap'], {
    cwd: project,
    env: {},
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const [output, [code]] = await Promise.all([text(child.stdout), once(child, 'close')]);
  return { code, output };
}

describe('node --test', { concurrency: true }, () => {
  it('runs exactly the quick files', async (t) => {
    const project = createSkeleton(t);
    const { code, output } = await runStockCommand(project);
    // Node reports a file without tests as a test with the file's name.
    const names = [...output.matchAll(/^ok \d+ - (.+)$/gm)].map(([, name = '']) => name);
    const files = names.map((name) => relative(project, resolve(project, name)));
    assert.equal(code, 0, output);
    assert.deepEqual(files.sort(), selectFiles('--quick'));
  });

  it('fails on an old Node, with the required version', async (t) => {
    const project = createSkeleton(t);
    const check = 'src/lib/server/runtime/process/node-version.js';
    for (const path of ['package.json', check, 'test/stock-command.test.mjs'])
      fs.cpSync(path, join(project, path));
    const { code, output } = await runStockCommand(project, (await openNode(OLD_NODE)).command[0]);
    assert.equal(code, 1, output);
    assert.match(output, /needs Node 26 or later; this is Node 20/);
  });
});
