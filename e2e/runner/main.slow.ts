/** The runner's exit code, reruns and summary. */
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { pathToFileURL } from 'node:url';
import { CommandRun } from '../../harness/support/command.ts';
import { newDirectory } from '../../harness/support/directory.ts';

const RUNNER = resolve('harness/runner/start.mjs');
const FIXTURE = 'e2e/runner/fixtures/scripted.ts';

/** Runs the fixture. `unused` is the part of the script that no run has reached. */
async function runScript(
  t: TestContext,
  script: string,
  env = {},
  line = [process.execPath, RUNNER, FIXTURE],
) {
  const SCRIPT = join(newDirectory(t), 'script');
  writeFileSync(SCRIPT, script);
  const run = new CommandRun(t, line, { SCRIPT, ...env });
  const { code, output } = await run.ended;
  const summary = output.trim().split('\n\n').at(-1);
  return { code, summary, unused: readFileSync(SCRIPT, 'utf8') };
}

/**
 * Runs a folder of three quick files. The second is the fixture. The third requires the process of the first,
 * but not its clock.
 */
function runFolder(t: TestContext, script: string, env = {}) {
  const project = newDirectory(t);
  const files = {
    a: "it('passes', () => { globalThis.isShared = true; Date.now = () => 0; });",
    b: `await import('${pathToFileURL(FIXTURE)}');`,
    c: "it('shares the process', (t) => t.assert.ok(globalThis.isShared && Date.now()));",
  };
  mkdirSync(join(project, 'test'));
  writeFileSync(join(project, 'package.json'), '{"type":"module"}');
  for (const [name, code] of Object.entries(files))
    writeFileSync(join(project, `test/${name}.test.ts`), `import { it } from 'node:test'; ${code}`);
  const line = ['sh', '-c', 'cd "$0" && exec "$@"', project, process.execPath, RUNNER, 'test'];
  return runScript(t, script, env, line);
}

describe('the test runner', { concurrency: 3 }, () => {
  it('runs a passing file once', async (t) => {
    const summary = '2 passed, 0 failed, 1 skipped';
    assert.deepEqual(await runScript(t, 'pass fail'), { code: 0, summary, unused: 'fail' });
  });

  it('lists a file as flaky if it passes when it is rerun', async (t) => {
    const summary = `flaky: ${FIXTURE}\n2 passed, 0 failed, 1 skipped`;
    assert.deepEqual(await runScript(t, 'fail pass'), { code: 0, summary, unused: '' });
  });

  it('exits with 1 if the rerun fails too', async (t) => {
    const summary = `failed: ${FIXTURE}\n1 passed, 1 failed, 1 skipped`;
    assert.deepEqual(await runScript(t, 'fail fail pass'), { code: 1, summary, unused: 'pass' });
  });

  it('fails a file that throws on import, or that ends its process with 0', async (t) => {
    const summary = `failed: ${FIXTURE}\n0 passed, 1 failed, 0 skipped`;
    assert.deepEqual(await runScript(t, 'throw exit'), { code: 1, summary, unused: '' });
  });

  it('fails a file that ends its process with 0 after a whole suite has passed', async (t) => {
    assert.equal((await runScript(t, 'exit-late exit-late')).code, 1);
  });

  for (const [word, how] of Object.entries({
    loop: 'in an endless loop',
    print: 'and keeps printing',
    leak: 'on a timer after its last test',
  })) {
    it(`exits with 1, and without a rerun, if a file hangs ${how}`, async (t) => {
      const summary = `hung: no test of ${FIXTURE} has ended for 5 s`;
      const outcome = await runScript(t, `${word} pass`, { TEST_SECONDS_MAX: '5' });
      assert.deepEqual(outcome, { code: 1, summary, unused: 'pass' });
    });
  }
});

describe('a folder of quick tests', { concurrency: 3 }, () => {
  it('runs in one process, and restores the global functions after each file', async (t) => {
    const summary = '4 passed, 0 failed, 1 skipped';
    assert.deepEqual(await runFolder(t, 'pass fail'), { code: 0, summary, unused: 'fail' });
  });

  it('is rerun whole, and lists only the flaky file', async (t) => {
    const summary = 'flaky: test/b.test.ts\n4 passed, 0 failed, 1 skipped';
    assert.deepEqual(await runFolder(t, 'fail pass'), { code: 0, summary, unused: '' });
  });

  for (const [word, what] of Object.entries({
    fail: 'has a failing test',
    throw: 'throws on import',
    'exit-early': 'ends the process with 0 on import',
    exit: 'ends the process with 0 in a test',
    'exit-late': 'ends the process with 0 after a whole suite',
    violate: 'hides a violation of openapi.yaml',
  })) {
    it(`exits with 1, and names only the file that ${what}`, async (t) => {
      const { code, summary = '' } = await runFolder(t, `${word} ${word}`);
      assert.deepEqual([code, summary.split('\n').slice(0, -1)], [1, ['failed: test/b.test.ts']]);
    });
  }

  it('names the file that hangs', async (t) => {
    const summary = 'hung: no test of test/b.test.ts has ended for 5 s';
    const outcome = await runFolder(t, 'loop pass', { TEST_SECONDS_MAX: '5' });
    assert.deepEqual(outcome, { code: 1, summary, unused: 'pass' });
  });
});
