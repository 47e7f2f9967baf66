/** The outcome file of `consume`, and `consumers pause`, `resume` and `reset`, run as processes against a real master. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { describe, it, type TestContext } from 'node:test';
import { clientOf, fakeNode, json, rejectWith } from '../../harness/sdk/client/support.ts';
import { CommandRun, runCommand } from '../../harness/support/command.ts';
import { startMaster } from '../../harness/support/nodes/local.ts';
import { programOf } from '../../harness/support/runtime.ts';
import { waitFor } from '../../harness/support/wait.ts';

async function start(t: TestContext, messages: readonly string[]) {
  const master = await startMaster(t, []);
  const client = clientOf([master]);
  await client.append(messages);
  const run = (line: string, ...rest: string[]) =>
    runCommand(t, [master], [...line.split(' '), ...rest]);
  const output = (line: string) => run(`consumers ${line}`.trim()).succeeded();
  return { master, client, run, output };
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

  it('pauses and resumes, and shows the delay, the delayed messages and the pause', async (t) => {
    const { client, run, output } = await start(t, ['a', 'b']);
    await client.createConsumer('jobs', { delayMs: 5_400_000 });
    const worker = run('consume jobs -- cat');
    await waitFor('the notice', () => worker.errors.includes('delivered 1h30m after its append'));
    assert.equal(await output('pause jobs'), 'paused the consumer jobs\n');
    assert.match(
      await output(''),
      / ORDER-BY +DELAY +DELAYED +PAUSED\njobs +2 .* - +1h30m +2 +yes\n$/,
    );
    const { name, paused } = JSON.parse(await output('resume jobs --json'));
    assert.deepEqual([name, paused], ['jobs', false]);
  });

  it('reports that messages are trimmed if --since selects the start of the log', async (t) => {
    const { client, output } = await start(t, ['a', 'b', 'c']);
    await client.createConsumer('jobs', { from: 'end' });
    const trimmed = /\nmessages before seq 3 are trimmed, and some may be from after that time\n/;
    assert.doesNotMatch(await output('replay jobs --since 1h --dry-run'), /trimmed/);
    await client.trim(3);
    assert.doesNotMatch(await output('replay jobs --since 0s --dry-run'), /trimmed/);
    for (const action of ['replay', 'reset']) {
      for (const flags of ['--since 1h --dry-run', '--since 1h'])
        assert.match(await output(`${action} jobs ${flags}`), trimmed);
    }
  });

  it('resets to a seq, the end or a time, and changes nothing in a dry run', async (t) => {
    const { client, run, output } = await start(t, ['a', 'b', 'c']);
    await client.createConsumer('jobs', {});
    assert.equal(
      await output('reset jobs --from end --dry-run'),
      'a reset would move the consumer jobs to seq 4\nmessages delivered again: 0\nunfinished messages dropped: 3\n',
    );
    assert.equal((await client.consumer('jobs')).backlog, 3);
    assert.equal(
      await output('reset jobs --from end'),
      'reset the consumer jobs to seq 4\nmessages delivered again: 0\nunfinished messages dropped: 3\nbacklog: 0\n',
    );
    assert.equal(
      await output('reset jobs --since 1h --dry-run --json'),
      '{"name":"jobs","from":1,"replayed":3,"dropped":0}\n',
    );
    await client.trim(2);
    const { code, errors } = await run('consumers reset jobs --from 1').ended;
    assert.equal(code, 1);
    assert.match(errors, /410 trimmed(?!.*may have)/);
    const { backlog, preview } = JSON.parse(await output('reset jobs --from start --json'));
    assert.deepEqual([backlog, preview], [2, { from: 2, replayed: 2, dropped: 0 }]);
  });

  it('reports that an unconfirmed change may have taken effect', async (t) => {
    // A long Retry-After makes the command give up at once.
    const node = await fakeNode(t, rejectWith(503, 'not-replicated', {}, { 'retry-after': '60' }));
    for (const line of ['pause jobs', 'reset jobs --from 1']) {
      const { code, errors } = await runCommand(t, [node], ['consumers', ...line.split(' ')]).ended;
      assert.equal(code, 69);
      assert.match(errors, /not-replicated.*; the (pause|reset) may have taken effect\n$/);
    }
  });

  it('reports the reason of a member that is up but does not serve the request', async (t) => {
    const { client } = await start(t, ['a']);
    const log = await client.health();
    const health = {
      ...log,
      secondaries: undefined,
      role: 'candidate',
      master: null,
      reason: 'missing: b and c',
    };
    const node = await fakeNode(t, (res, { url }) =>
      url === '/health' ? json(res, 200, health) : res.destroy(),
    );
    const { code, errors } = await runCommand(t, [node], ['consumers']).ended;
    assert.equal(code, 69);
    assert.match(errors, /no master is available; http:\S+ reports: missing: b and c\n$/);
  });

  it("suggests --new-keys if append reuses a delivery's key for another result", async (t) => {
    const { master, client } = await start(t, ['a']);
    await client.append('result', { key: 'k' });
    const { command, env } = programOf('cli');
    const line = [...command, 'append', '--nodes', master.url, '--key', 'k', 'corrected'];
    for (const key of ['k', 'other']) {
      const run = new CommandRun(t, line, { ...env, REPLICATED_LOG_IDEMPOTENCY_KEY: key });
      const { code, errors } = await run.ended;
      assert.deepEqual([code, errors.includes('--new-keys')], [1, key === 'k'], errors);
    }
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
      ['consumers pause jobs --key a', /--key applies only to consumers .*replay, pending/],
      ['consumers discard jobs --delayed', /SEQ..., or --tags/],
      ['consumers filter jobs', /needs --tags TAGS, or --all/],
      ['consumers reset jobs', /needs --from SEQ, --from start, --from end or --since TIME/],
      ['consumers reset jobs 2', /as an option: --from 2/],
      ['consumers reset jobs --from end --since 1h', /mutually exclusive/],
      ['consume jobs --retry-delay 2d -- cat', /--retry-delay must be at most 1d/],
    ] as const) {
      const { code, errors } = await run(line).ended;
      assert.equal(code, 64, line);
      assert.match(errors, error);
    }
    const ages = { lagMs: 0, readyLagMs: 0, lastPullAgoMs: 0, oldestUnfinishedMs: 0 };
    assert.deepEqual({ ...(await client.consumer('jobs')), ...ages }, { ...before, ...ages });
  });
});
