/** The command with named tokens: `token`, the writer of a message, `reads`, and `health`. */
import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { describe, it, type TestContext } from 'node:test';
import { startWithTokens } from '../../harness/sdk/client/named-tokens.ts';
import { CommandRun, runCommand } from '../../harness/support/command.ts';
import { programOf } from '../../harness/support/runtime.ts';
import { waitFor } from '../../harness/support/wait.ts';
import type { TestNode } from '../../src/testing.ts';

async function setUp(t: TestContext) {
  const parts = await startWithTokens(t);
  const { command, env } = programOf('cli');
  const run = (variables: object, ...args: string[]) =>
    new CommandRun(t, [...command, ...args], {
      ...env,
      REPLICATED_LOG_NODES: parts.log.url,
      ...variables,
    });
  await parts.as('shop').append('a', { tags: ['order'] });
  await parts.log.client.append('b', { tags: ['order'] });
  return { ...parts, run };
}

describe('the command', { concurrency: 2 }, () => {
  it('token prints a new token and its digest, and contacts no node', async (t) => {
    const run = (...args: string[]) => runCommand(t, [], ['token', ...args]);
    const text = await run().succeeded();
    const [, first = '', digest] = /^token {3}(rl_[\w-]{43})\nsha256 {2}(\w+)\n$/.exec(text) ?? [];
    assert.equal(digest, hash('sha256', first));
    const { token, sha256 } = JSON.parse(await run('--json').succeeded());
    assert.equal(sha256, hash('sha256', token));
    assert.notEqual(token, first);
    assert.equal((await run('billing').ended).code, 64);
  });

  it('read and tail print the writer, also for a token with reads', async (t) => {
    const { run } = await setUp(t);
    const kim = { READ_TOKEN: 'kim' };
    const read = (...args: string[]) => run(kim, 'read', '--tags', 'order', ...args).succeeded();
    assert.equal(await read('--show-tags'), 'order\ta\norder\tb\n');
    assert.equal(await read('--show-tags', '--show-writer'), 'shop\torder\ta\n-\torder\tb\n');
    const tail = run(kim, 'tail', '--tags', 'order', '--json');
    await waitFor('two lines', () => tail.output.split('\n').length > 2);
    assert.match(tail.output, /^{.*"tags":\["order"\],"by":"shop","id".*\n{.*\["order"\],"id"/);
    const { code, errors } = await run(kim, 'tail').ended;
    assert.deepEqual([code, errors.includes('403 forbidden')], [1, true]);
  });

  it('consume sets REPLICATED_LOG_BY for each message, and the listings have a column BY', async (t) => {
    const { run, log } = await setUp(t);
    const mail = { APPEND_TOKEN: 'mail', REPLICATED_LOG_BY: 'parent' };
    const script = 'echo "[$REPLICATED_LOG_BY]"; exit 1';
    const worker = run(mail, 'consume', 'w', '--max-attempts', '1', '--', 'sh', '-c', script);
    await waitFor('two runs', () => worker.output.split('\n').length > 2);
    assert.equal(worker.output, '[shop]\n[]\n');
    await waitFor('two dead letters', async () => (await log.client.deadLetters('w')).length === 2);
    for (const list of ['dead', 'pending'])
      assert.match(
        await run(mail, 'consumers', list, 'w').succeeded(),
        /BY +MESSAGE\n.* shop +a\n.* - +b\n$/,
      );
    assert.doesNotMatch(await run(mail, 'consumers', 'dead', 'w', '--from', '2').succeeded(), /BY/);
  });

  it('health names the nodes whose version of TOKENS_FILE it has not seen', async (t) => {
    const { log } = await startWithTokens(t, 3);
    const master = await log.master();
    const [listed, other] = log.nodes.filter((node) => node !== master) as [TestNode, TestNode];
    const warning = new RegExp(`TOKENS_FILE is unknown on ${other.id}:`);
    const text = await runCommand(t, [master, listed], ['health']).succeeded();
    assert.match(text, new RegExp(`^${other.id} .* unknown +http`, 'm'));
    assert.match(text, warning);
    assert.match(await runCommand(t, [listed], ['health']).succeeded(), warning);
  });

  it('health prints the version of TOKENS_FILE, and warns of an invalid file', async (t) => {
    const { run, log, file } = await setUp(t);
    const { version } = file;
    const text = await run({}, 'health').succeeded();
    assert.match(text, new RegExp(`LAG +TOKENS +URL\n.* ${version} +http`));
    assert.doesNotMatch(text, /TOKENS_FILE/);
    file.write('{');
    await waitFor('the reload', async () => (await log.client.health()).tokensFile?.refused);
    const { nodes, warnings } = JSON.parse(await run({}, 'health', '--json').succeeded());
    assert.deepEqual(nodes[0].tokensFile, { version, refused: true });
    assert.match(warnings.join(), /TOKENS_FILE of \w+ is missing or invalid/);
  });
});
