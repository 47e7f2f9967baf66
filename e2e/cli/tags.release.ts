/** The options of the `replicated-log` command for tags and conditions, against a real node. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { runCommand } from '../../harness/support/command.ts';
import { startRecovered } from '../../harness/support/nodes/local.ts';
import { waitFor } from '../../harness/support/wait.ts';

describe('the command, with tags', { concurrency: 2 }, () => {
  it('appends with --tags, filters read and tail, and prints tags', async (t) => {
    const master = await startRecovered(t, []);
    const run = (line: string) => runCommand(t, [master], line.split(' '));
    await run('append --tags order:17,paid a').succeeded();
    await run('append b').succeeded();
    const tail = run('tail --tags order:17,paid --tags refund --json');
    await run('append --tags order:17 --tags refund c').succeeded();
    await waitFor('two matches', () => tail.output.split('\n').length === 3);
    const lines = tail.output.trimEnd().split('\n');
    assert.deepEqual(
      lines.map((line) => JSON.parse(line).tags.join()),
      ['order:17,paid', 'order:17,refund'],
    );
    assert.equal(await run('read --show-tags --limit 2').succeeded(), 'order:17,paid\ta\n\tb\n');
    assert.match(await run('read --tags order:17 -n 1 --long').succeeded(), /^3\t[^\t]+\tc\n$/);
  });

  it('exits with 73 for a conflict, and checks each later batch after the one before', async (t) => {
    const master = await startRecovered(t, []);
    const append = (line: string, input = '') =>
      runCommand(t, [master], ['append', ...line.split(' ')], input);
    const many = append('--tags ann --unless ann --allow-trimmed', 'line\n'.repeat(1500));
    assert.equal(await many.succeeded(), '1500 messages, up to seq 1500\n');
    const { code, errors } = await append('--unless bob --unless ann --after 0 --json x').ended;
    const { problem, reason, seq, stored, unsure } = JSON.parse(errors);
    assert.deepEqual(
      [code, problem, reason, seq, stored + unsure],
      [73, 'conflict', 'match', 1500, 0],
    );
    assert.match(await append('--unless ann --after 1500 x').succeeded(), /^seq 1501 /);
    assert.equal((await append('--after 1500 x').ended).code, 73);
  });

  it('exits with 64 for an invalid tag, filter or position', async (t) => {
    const master = await startRecovered(t, []);
    const cases = {
      'append --tags a* x': /"a\*" in --tags is invalid/,
      'append --unless a,,b x': /"" in --unless is invalid/,
      'append --after now x': /--after must be a seq or/,
    };
    for (const [line, message] of Object.entries(cases)) {
      const { code, errors } = await runCommand(t, [master], line.split(' ')).ended;
      assert.equal(code, 64);
      assert.match(errors, message);
    }
  });
});
