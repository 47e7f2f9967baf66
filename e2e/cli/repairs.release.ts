/** The commands that inspect and repair a consumer, and the notices of those that drop work. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, it, type TestContext } from 'node:test';
import { noTerminal } from '../../harness/deploy/terminal.ts';
import {
  createStuckConsumer,
  listStates,
  STUCK,
} from '../../harness/sdk/client/consume/stuck-consumer.ts';
import { clientOf } from '../../harness/sdk/client/support.ts';
import { CommandRun } from '../../harness/support/command.ts';
import { isInDepth } from '../../harness/support/depth.ts';
import { startMaster } from '../../harness/support/nodes/local.ts';
import { programOf } from '../../harness/support/runtime.ts';
import { waitFor } from '../../harness/support/wait.ts';

async function start(t: TestContext) {
  const master = await startMaster(t, []);
  const client = clientOf([master]);
  await createStuckConsumer(client);
  const program = programOf('cli');
  const env = { ...program.env, REPLICATED_LOG_NODES: master.url, TZ: 'Asia/Kolkata' };
  const run = (line: string) => new CommandRun(t, [...program.command, ...line.split(' ')], env);
  const runOnTerminal = (line: string) =>
    new CommandRun(
      t,
      ['script', '-qefc', `exec ${program.command.join(' ')} ${line}`, '/dev/null'],
      env,
    );
  const output = (line: string) => run(`consumers ${line}`.trim()).succeeded();
  const runInShell = (line: string) =>
    new CommandRun(t, ['sh', '-c', `exec ${program.command.join(' ')} ${line}`], env);
  return { master, client, run, runInShell, runOnTerminal, output };
}

describe('the command', { concurrency: 2 }, () => {
  it('lists, retries and discards delayed messages', async (t) => {
    const { client, output } = await start(t);
    assert.match(await output(''), /DELAYED +PAUSED\njobs .* 2 +no\n$/);
    assert.match(
      await output('pending jobs --key key:d'),
      /\n +4 +snoozed +key:d +0 +in 2d .*\n +5 +blocked .*\n$/,
    );
    assert.equal(JSON.parse(await output('dead jobs --tags key:b --json')).seq, 2);
    assert.equal(await output('discard jobs 4'), 'dead letters discarded: 0\n');
    assert.equal(await output('discard jobs 1 4 --delayed'), 'messages discarded: 2\n');
    assert.equal(await output('retry jobs --tags key:c --delayed'), 'messages retried: 1\n');
    assert.equal(await listStates(client), '2 dead, 3 ready, 5 ready');
  });

  it('explains why it does not retry a blocked message', async (t) => {
    const { run } = await start(t);
    const { errors } = await run('consumers retry jobs 5 --delayed').ended;
    assert.match(
      errors,
      /not retried: 1 .* only dead, retrying and snoozed messages can be retried\n/,
    );
  });

  it('does not advise repeating --tags if each alternative has one tag', async (t) => {
    const { run } = await start(t);
    const { errors } = await run('consumers filter jobs --tags paid --tags refund').ended;
    assert.match(errors, /may drop other unfinished messages\n/);
  });

  it('replays one key and replaces the filter, and keeps the other messages', async (t) => {
    const { client, output } = await start(t);
    assert.equal(
      await output('replay jobs --from start --dry-run --json'),
      '{"name":"jobs","from":1,"replayed":5}\n',
    );
    assert.match(await output('replay jobs --since 1h --key key:e'), /delivered again: 1\n/);
    assert.match(await output('filter jobs --tags job --tags a,b'), /tagged a and b or job\n/);
    assert.equal(await listStates(client), '1 dead, 2 dead, 3 retrying, 4 snoozed, 6 ready');
  });

  it('discards all messages of one key, but only in a paused consumer', async (t) => {
    const { client, run, output } = await start(t);
    assert.match(
      (await run('consumers discard jobs --key key:d').ended).errors,
      /pause jobs first/,
    );
    await client.pauseConsumer('jobs');
    await client.append('later', { tags: ['job', 'key:d'] });
    assert.match(
      (await run('consumers discard jobs --key key:a --key key:b').ended).errors,
      /one key/,
    );
    const ended = await run('consumers discard jobs --key key:d').ended;
    assert.equal(ended.output, 'messages discarded: 2\n');
    assert.match(ended.errors, /has not reached seq 7/);
    assert.equal(await output('discard jobs --key key:a'), 'messages discarded: 1\n');
    assert.equal(await listStates(client), '2 dead, 3 retrying');
  });

  it('warns only about a filter that matches less than the old one', async (t) => {
    const { run } = await start(t);
    const { errors } = await run('consumers filter jobs --tags job,refund').ended;
    assert.match(
      errors,
      /warning: it will get only the messages tagged job and refund.*repeat --tags/,
    );
    assert.equal((await run('consumers filter jobs --tags job --tags refund').ended).errors, '');
  });

  it('retries only the message of one key', async (t) => {
    const { client, output } = await start(t);
    assert.equal(await output('retry jobs --key key:z'), 'dead letters retried: 0\n');
    assert.equal(await output('retry jobs 1 --key key:b'), 'dead letters retried: 0\n');
    assert.equal(await output('retry jobs --key key:b'), 'dead letters retried: 1\n');
    assert.equal(await listStates(client), '1 dead, 2 ready, 3 retrying, 4 snoozed');
  });

  it('counts what a filter would skip with --dry-run, and changes nothing', async (t) => {
    const { client, output } = await start(t);
    assert.match(
      await output('filter jobs --tags job,refund --dry-run'),
      /tagged job and refund\n.*old filter: 5\n.*new filter: 4\n.*skipped: 1\n$/,
    );
    assert.deepEqual((await client.consumer('jobs')).tags, ['job']);
  });

  it('sends only reads for the dry run of a filter', async (t) => {
    const methods = new Set<string | undefined>();
    const { master, run } = await start(t);
    const proxy = createServer(async (req, res) => {
      methods.add(req.method);
      const response = await fetch(master.url + req.url);
      res.writeHead(response.status, [...response.headers].flat()).end(await response.text());
    }).listen(0, '127.0.0.1');
    t.after(() => void proxy.close());
    await once(proxy, 'listening');
    const { port } = proxy.address() as AddressInfo;
    await run(`consumers filter jobs --all --dry-run --nodes ${port}`).succeeded();
    assert.deepEqual([...methods], ['GET']);
  });

  it('accepts the command of a consumer-differs error, as a shell reads it', {
    skip: process.platform === 'win32',
  }, async (t) => {
    const { client, runInShell } = await start(t);
    const settings = { ...STUCK, tags: [['-a', "it's"], ['a;b&`c`']] };
    const error = await client.createConsumer('jobs', settings).catch((cause) => cause);
    await runInShell(error.message.split(': replicated-log ')[1]).succeeded();
    await client.createConsumer('jobs', settings);
  });

  it('prints nothing to stderr in a script if a trim or a reset loses nothing', async (t) => {
    const { run } = await start(t);
    for (const line of ['consumers reset jobs --since 1h', 'trim --until 1h --json']) {
      const { code, errors } = await run(line).ended;
      assert.deepEqual([code, errors], [0, '']);
    }
  });

  it('prints only the loss in a script', async (t) => {
    const { client, run } = await start(t);
    await client.createConsumer('idle', { from: 'end' });
    assert.equal(
      (await run('trim --before 2').ended).errors,
      'replicated-log: consumer jobs loses 1 unfinished message\n',
    );
  });

  it('prints the time and the losses of a trim or a reset, and does not wait in a script', async (t) => {
    const { client, run } = await start(t);
    await client.createConsumer('audit', { holdRetention: true });
    assert.deepEqual(JSON.parse(await run('trim --before 99 --dry-run --json').succeeded()), {
      start: 7,
      deleted: 6,
      kept: 0,
      consumers: [
        { name: 'audit', dropped: 0, held: 6 },
        { name: 'jobs', dropped: 5, held: 0 },
      ],
    });
    await client.deleteConsumer('audit');
    assert.match((await run('trim --before 2').ended).errors, /jobs loses 1 unfinished message\n/);
    const { code, errors } = await run('consumers reset jobs --since 0s').ended;
    assert.equal(code, 0);
    assert.match(errors, /--since is .* \+05:30.*loses 4 .*replay jobs instead\n$/s);
    const failed = await run('consumers reset nobody --since 1h --json').ended;
    assert.equal(JSON.parse(failed.errors).problem, 'no-such-consumer');
  });

  it('lets Ctrl-C cancel a likely mistake on a terminal, unless it has --yes', {
    skip: noTerminal,
  }, async (t) => {
    const { client, runOnTerminal } = await start(t);
    const run = runOnTerminal('consumers reset jobs --since 0s');
    await waitFor('the countdown', () => run.output.includes('begins in 10 s'));
    run.child.stdin?.write('\x03');
    assert.equal((await run.ended).code, 130);
    assert.equal(await listStates(client), '1 dead, 2 dead, 3 retrying, 4 snoozed');
    for (const line of ['trim --until 1h', 'consumers reset jobs --since 0s --yes'])
      assert.doesNotMatch(await runOnTerminal(line).succeeded(), /Ctrl-C/);
    assert.equal(await listStates(client), '');
  });

  it('continues after the countdown', {
    skip: noTerminal || (!isInDepth && 'takes 10 s'),
  }, async (t) => {
    const { runOnTerminal } = await start(t);
    assert.match(
      await runOnTerminal('consumers reset jobs --since 0s').succeeded(),
      /begins in 1 s.*reset the consumer jobs to seq 7/s,
    );
  });
});
