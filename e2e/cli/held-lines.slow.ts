/** `producer | replicated-log append`: no line waits or is dropped without a report. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { CommandRun } from '../../harness/support/command.ts';
import { type HasUrl, health, waitForLength } from '../../harness/support/http/client.ts';
import { startDegraded, startRecovered } from '../../harness/support/nodes/local.ts';
import { programOf } from '../../harness/support/runtime.ts';
import { waitFor } from '../../harness/support/wait.ts';

/** Starts `append` on a pipe that stays open after this many lines. */
function feed(t: TestContext, { url }: HasUrl, lines: number, ...flags: string[]): CommandRun {
  const { command, env } = programOf('cli');
  const run = new CommandRun(t, [...command, 'append', '--nodes', url, ...flags], env);
  run.child.stdin?.write('line\n'.repeat(lines));
  return run;
}

const untilWaiting = (run: CommandRun) =>
  waitFor('the notice', () => run.errors.includes('not sent: with --key'));

describe('append from an open pipe', {
  concurrency: true,
  skip: process.platform === 'win32',
}, () => {
  it('with --key reports once that lines wait, and appends them at the end', async (t) => {
    const master = await startRecovered(t, []);
    const run = feed(t, master, 3, '--key', 'import');
    await untilWaiting(run);
    run.child.stdin?.end();
    assert.equal(await run.succeeded(), '3 messages, up to seq 3\n');
    assert.match(run.errors, /^replicated-log: waiting with 3 lines not sent: .*Omit --key.*\n$/);
  });

  it('with --key sends a full batch without waiting for another line', async (t) => {
    const master = await startRecovered(t, []);
    feed(t, master, 1000, '--key', 'import');
    await waitForLength([master], 1000);
  });

  for (const signal of ['SIGTERM', 'SIGINT'] as const) {
    it(`with --key counts the lines that ${signal} drops, and dies of that signal`, async (t) => {
      const master = await startRecovered(t, []);
      const run = feed(t, master, 1003, '--key', 'import');
      await untilWaiting(run);
      run.child.kill(signal);
      const ended = await run.ended;
      assert.equal(ended.signal, signal);
      assert.match(
        ended.errors,
        /: 3 lines of the input read, but not sent\n.*: 1000 messages stored/,
      );
      assert.equal((await health(master)).length, 1000);
    });
  }

  it('counts the lines behind a blocked batch in `unsent`', async (t) => {
    const { master } = await startDegraded(t);
    const run = feed(t, master, 1500, '--json');
    await waitFor('the write concern to block', () => run.errors.includes('waiting for 3 nodes'));
    run.child.kill('SIGTERM');
    const { errors } = await run.ended;
    const { stored, unsure, unsent } = JSON.parse(errors.trim().split('\n').at(-1) as string);
    assert.deepEqual({ stored, unsure, unsent }, { stored: 1000, unsure: 0, unsent: 500 });
  });
});
