/** The outcome file of `consume`, and `consumers pause`, `resume` and `reset`, run as processes against a real master. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { describe, it, type TestContext } from 'node:test';
import { clientOf } from '../../client/support.ts';
import { runCommand } from '../../support/command.ts';
import { startMaster } from '../../support/nodes/local.ts';
import { waitFor } from '../../support/wait.ts';

async function start(t: TestContext, messages: readonly string[]) {
  const master = await startMaster(t, []);
  const client = clientOf([master]);
  await client.append(messages);
  const run = (line: string, ...rest: string[]) =>
    runCommand(t, [master], [...line.split(' '), ...rest]);
  const output = (line: string) => run(`consumers ${line}`.trim()).succeeded();
  return { client, run, output };
}

describe('the controls of a consumer in the command', { concurrency: 2 }, () => {
  it('prefers the outcome file to the exit code, and gives stdout and exit codes no new meaning', async (t) => {
    const write = (text: string) => `echo ${text} >"$REPLICATED_LOG_OUTCOME"`;
    const { client, run } = await start(t, [
      `${write('snooze 1h')}; exit 127`,
      `${write('permanent no such user')}; exit 3`,
      write('snoze 1h'),
      'echo snooze 1h',
      'echo permanent; exit 75',
    ]);
    const line = 'consume jobs --max-attempts 1 --ack-timeout 600 --concurrency 5 -- sh -c';
    const worker = run(line, 'echo "$REPLICATED_LOG_OUTCOME"; eval "$(cat)"');
    await waitFor('the outcomes', async () => {
      const [info] = await client.consumers();
      return [info?.delayed, info?.dead, info?.acked].join() === '1,3,1';
    });
    const [permanent, invalid, failed] = (await client.deadLetters('jobs')).map((one) => one.error);
    assert.deepEqual([permanent, failed], ['no such user', 'exit code 75']);
    assert.match(invalid ?? '', /got 'snoze 1h'$/);
    worker.child.kill('SIGTERM');
    const paths = new Set((await worker.succeeded()).match(/^\/.*/gm));
    assert.deepEqual([paths.size, [...paths].filter(existsSync)], [5, []]);
  });

  it('pauses and resumes, and lists the delayed messages and the pause', async (t) => {
    const { client, output } = await start(t, ['a', 'b']);
    await client.createConsumer('jobs', { delayMs: 3_600_000 });
    assert.equal(await output('pause jobs'), 'paused the consumer jobs\n');
    assert.match(await output(''), / ORDER-BY +DELAYED +PAUSED\njobs +2 .* - +2 +yes\n$/);
    const { name, paused } = JSON.parse(await output('resume jobs --json'));
    assert.deepEqual([name, paused], ['jobs', false]);
  });

  it('resets to a seq, the end or a time, and changes nothing in a dry run', async (t) => {
    const { client, run, output } = await start(t, ['a', 'b', 'c']);
    await client.createConsumer('jobs', {});
    assert.equal(
      await output('reset jobs --from end --dry-run'),
      'a reset would move the consumer jobs to seq 4\nmessages delivered again: 0\nunfinished messages dropped: 3\n',
    );
    assert.equal((await client.consumer('jobs')).backlog, 3);
    assert.equal(await output('reset jobs --from end'), 'reset the consumer jobs; backlog: 0\n');
    assert.equal(
      await output('reset jobs --since 1h --dry-run --json'),
      '{"name":"jobs","from":1,"replayed":3,"dropped":0}\n',
    );
    await client.trim(2);
    const { code, errors } = await run('consumers reset jobs --from 1').ended;
    assert.equal(code, 1);
    assert.match(errors, /410 trimmed/);
  });

  it('changes the idempotency keys of a running worker only with --new-keys', async (t) => {
    const { run, output } = await start(t, ['a']);
    const worker = run('consume jobs --ack-timeout 600 -- printenv REPLICATED_LOG_IDEMPOTENCY_KEY');
    const keys = () => worker.output.split('\n').slice(0, -1);
    await waitFor('the delivery', () => keys().length === 1);
    await output('reset jobs --from 1');
    await waitFor('the replay', () => keys().length === 2);
    await output('reset jobs --since 1h --new-keys');
    await waitFor('the second replay', () => keys().length === 3);
    assert.equal(keys()[1], keys()[0]);
    assert.notEqual(keys()[2], keys()[0]);
  });

  it('exits with 64 for an invalid command line, and changes nothing', async (t) => {
    const { client, run } = await start(t, ['a']);
    const before = await client.createConsumer('jobs', {});
    for (const [line, error] of [
      ['consumers delete jobs --dry-run', /--dry-run applies only to consumers reset/],
      ['consumers reset jobs', /needs --from SEQ, --from end or --since TIME/],
      ['consumers reset jobs 2', /as an option: --from 2/],
      ['consumers reset jobs --from end --since 1h', /mutually exclusive/],
      ['consume jobs --retry-delay 2d -- cat', /--retry-delay must be at most 1d/],
    ] as const) {
      const { code, errors } = await run(line).ended;
      assert.equal(code, 64, line);
      assert.match(errors, error);
    }
    assert.deepEqual({ ...(await client.consumer('jobs')), lagMs: 0 }, { ...before, lagMs: 0 });
  });
});
