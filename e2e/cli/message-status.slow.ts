/** `replicated-log consumers message NAME SEQ`. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { createStuckConsumer } from '../../harness/sdk/client/consume/stuck-consumer.ts';
import { clientOf, fakeNode, rejectWith } from '../../harness/sdk/client/support.ts';
import { CommandRun } from '../../harness/support/command.ts';
import { startMaster } from '../../harness/support/nodes/local.ts';
import { programOf } from '../../harness/support/runtime.ts';

function run(t: TestContext, node: { url: string }, operands: string) {
  const { command, env } = programOf('cli');
  const words = [...command, 'consumers', 'message', ...operands.split(' ')];
  return new CommandRun(t, words, { ...env, REPLICATED_LOG_NODES: node.url });
}

async function start(t: TestContext) {
  const master = await startMaster(t, []);
  const client = clientOf([master]);
  await createStuckConsumer(client);
  return { master, client };
}

describe('consumers message', { concurrency: 2 }, () => {
  it('prints the state, key, attempts, due time and error, or JSON', async (t) => {
    const { master, client } = await start(t);
    assert.match(
      await run(t, master, 'jobs 3').succeeded(),
      /^SEQ +STATE +KEY +ATTEMPTS +DUE +ERROR\n +3 +retrying +key:c +1 +in \d+[mh].* HTTP 503.*\n$/,
    );
    assert.match(await run(t, master, 'jobs 6').succeeded(), /\n +6 +finished .* - +-\n$/);
    assert.deepEqual(
      JSON.parse(await run(t, master, 'jobs 1 --json').succeeded()),
      await client.messageStatus('jobs', 1),
    );
  });

  it('exits with 1, and names the cause, if the message has no state', async (t) => {
    const { master, client } = await start(t);
    await client.append('not a job');
    await client.trim(2);
    for (const [operands, cause] of [
      ['other 1', /no-such-consumer/],
      ['jobs 1', /trimmed/],
      ['jobs 7', /not-matched/],
      ['jobs 8', /no such message; the log's length is 7/],
    ] as const) {
      const { code, output, errors } = await run(t, master, operands).ended;
      assert.deepEqual({ code, output }, { code: 1, output: '' }, operands);
      assert.match(errors, cause);
    }
  });

  it('exits with 64 unless it gets exactly one valid seq', async (t) => {
    const node = await fakeNode(t, rejectWith(400, 'bad-request'));
    for (const [operands, cause] of [
      ['jobs', /NAME SEQ, with exactly one seq/],
      ['jobs 1 2', /NAME SEQ, with exactly one seq/],
      ['jobs 0', /SEQ must be a positive integer, not '0'/],
    ] as const) {
      const { code, errors } = await run(t, node, operands).ended;
      assert.equal(code, 64, operands);
      assert.match(errors, cause);
    }
  });
});
