/** The runner's exit code, reruns and summary. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { CommandRun } from '../../harness/support/command.ts';
import { newDirectory } from '../../harness/support/directory.ts';

const RUNNER = 'harness/runner/start.mjs';
const FIXTURE = 'e2e/runner/fixtures/scripted.ts';

/** Runs the fixture. `unused` is the part of the script that no run has reached. */
async function runScript(t: TestContext, script: string, env = {}) {
  const SCRIPT = join(newDirectory(t), 'script');
  writeFileSync(SCRIPT, script);
  const run = new CommandRun(t, [process.execPath, RUNNER, FIXTURE], { SCRIPT, ...env });
  const { code, output } = await run.ended;
  const summary = output.trim().split('\n\n').at(-1);
  return { code, summary, unused: readFileSync(SCRIPT, 'utf8') };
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
