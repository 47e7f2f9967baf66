/** `replicated-log consume` and `replicated-log consumers`, run as processes against a real master. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { clientOf } from '../../harness/sdk/client/support.ts';
import { runCommand } from '../../harness/support/command.ts';
import { startMaster } from '../../harness/support/nodes/local.ts';
import { waitFor } from '../../harness/support/wait.ts';

const PATIENT = ['--ack-timeout', '600'];

async function start(t: TestContext) {
  const master = await startMaster(t, []);
  const client = clientOf([master]);
  const run = (...args: string[]) => runCommand(t, [master], args);
  const counts = async () => {
    const [info] = await client.consumers();
    return [info?.backlog, info?.inFlight, info?.dead].join();
  };
  return { client, run, counts };
}

describe('replicated-log consume', { concurrency: 2 }, () => {
  it('passes the message on stdin and its metadata in the environment, without a shell', async (t) => {
    const { client, run, counts } = await start(t);
    await client.append(['other', '$(exit 1); "ü"'], { tags: [[], ['job', 'a$HOME']] });
    const names = ['CONSUMER', 'SEQ', 'ATTEMPT', 'TAGS', 'TIME', 'IDEMPOTENCY_KEY'];
    const script = `cat; echo " $0 ${names.map((name) => `$REPLICATED_LOG_${name}`).join(' ')}"`;
    const worker = run(
      'consume',
      'jobs',
      '--tags',
      'job',
      ...PATIENT,
      '--',
      'sh',
      '-c',
      script,
      '$PATH',
    );
    await waitFor('the ack', async () => (await counts()) === '0,0,0');
    worker.child.kill('SIGTERM');
    assert.match(
      await worker.succeeded(),
      /^\$\(exit 1\); "ü" \$PATH jobs 2 1 job,a\$HOME \d{4}-\S+Z [\w-]+\n$/,
    );
  });

  it('reports each kept setting that it omits once, with the flag that ends it', async (t) => {
    const { client, run } = await start(t);
    const slow = { delayMs: 5_400_000, retryMs: 60_000, maxPerMinute: 6, maxPerKeyPerMinute: 2 };
    await client.createConsumer('jobs', { orderBy: 'k:', ...slow });
    const worker = run('consume', 'jobs', '--order-by', 'k:', '--', 'cat');
    await waitFor('the last warning', () => worker.errors.includes('per-key-per-minute 2'));
    assert.deepEqual(
      worker.errors
        .replace(/^.*jobs: |, because.*omits/gm, '')
        .trim()
        .split('\n'),
      [
        'each message is delivered 1h30m after its append; pass --delay 0s to end that, or --delay 1h30m to confirm it',
        'a message is first retried 1m after its failure; pass --retry-delay 1s to end that, or --retry-delay 1m to confirm it',
        'deliveries are limited to 6 per minute; pass --max-per-minute 0 to end that, or --max-per-minute 6 to confirm it',
        'deliveries are limited to 2 per key and minute; pass --max-per-key-per-minute 0 to end that, or --max-per-key-per-minute 2 to confirm it',
      ],
    );
  });

  it('lets the running command finish after Ctrl-C, and interrupts it after the second', async (t) => {
    const { client, run, counts } = await start(t);
    await client.append(['a', 'b']);
    const script =
      'process.on("SIGUSR2", () => process.exit()); console.log(String(process.pid)); setTimeout(() => {}, 100_000)';
    const interrupt = async () => {
      const worker = run('consume', 'jobs', ...PATIENT, '--', process.execPath, '-e', script);
      await waitFor('the command', () => worker.output.endsWith('\n'));
      worker.child.kill('SIGINT');
      await waitFor('the notice', () => worker.errors.includes('Ctrl-C again'));
      return worker;
    };
    const first = await interrupt();
    process.kill(Number(first.output), 'SIGUSR2');
    await first.succeeded();
    assert.equal(await counts(), '1,0,0');
    const second = await interrupt();
    second.child.kill('SIGINT');
    // The command shares stdout, so it has ended too.
    assert.equal((await second.ended).signal, 'SIGINT');
  });

  it('exits with 126 or 127 and uses no attempt if the command cannot be started', async (t) => {
    const { client, run, counts } = await start(t);
    await client.append(['a', 'b', 'c']);
    const cases = [
      [127, './missing'],
      [126, '/dev/null'],
      [127, 'sh', '-c', './missing'],
    ] as const;
    for (const [code, ...command] of cases) {
      const options = ['--max-attempts', '1', '--concurrency', '2', ...PATIENT];
      const ended = await run('consume', 'jobs', ...options, '--', ...command).ended;
      assert.equal(ended.code, code);
      assert.ok(ended.errors.includes(`cannot run ${command[0]}: `), ended.errors);
      assert.equal(await counts(), '3,0,0');
    }
  });

  it('makes dead letters of failures, which `consumers` lists, discards and retries', async (t) => {
    const { client, run, counts } = await start(t);
    await client.append(['a\nb', 'c'.repeat(100)], { tags: ['job'] });
    const options = ['--tags', 'job', '--order-by', 'key:', '--max-attempts', '1', ...PATIENT];
    const worker = run('consume', 'jobs', ...options, '--', 'sh', '-c', 'exit 3');
    await waitFor('dead letters', async () => (await counts()) === '0,0,2');
    const output = (...args: string[]) => run('consumers', ...args).succeeded();
    assert.match(
      await output(),
      /^NAME +BACKLOG +IN-FLIGHT +DEAD .*\njobs +0 +0 +2 +0 +[\d.]+s +job +key:\n$/,
    );
    assert.match(
      await output('dead', 'jobs'),
      /1 +1 +exit code 3 +a b\n +2 +1 +exit code 3 +c{60}\.\.\.\n$/,
    );
    assert.equal(await output('discard', 'jobs', '1'), 'dead letters discarded: 1\n');
    assert.equal(await output('retry', 'jobs', '--json'), '{"name":"jobs","retried":1}\n');
    assert.equal(await output('delete', 'jobs'), 'deleted the consumer jobs\n');
    const { code, errors } = await worker.ended;
    assert.equal(code, 1);
    assert.match(errors, /attempt 1 of message 1 failed: exit code 3\n.*404 no-such-consumer/s);
  });

  it('exits with 64 for an invalid command line', async (t) => {
    const { run } = await start(t);
    for (const line of [
      'consume jobs cat',
      'consume a/b -- cat',
      'consume jobs --handler-timeout 0 -- cat',
      'consume jobs --hold-retention --no-hold-retention -- cat',
      'consumers retry',
      'consumers delete jobs 1',
    ])
      assert.equal((await run(...line.split(' ')).ended).code, 64, line);
  });
});
