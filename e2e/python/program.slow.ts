/** The command line of the Python client. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { PACKAGES, PYTHON, skip } from '../../harness/python/support.ts';
import { accept, fakeNode, rejectWith } from '../../harness/sdk/client/support.ts';
import { CommandRun } from '../../harness/support/command.ts';
import { startRecovered } from '../../harness/support/nodes/local.ts';
import { ADDRESSES_WITH_PASSWORD, REDACTED_ERROR } from '../../harness/support/passwords.ts';

/** The shell expands `words`, because Node cannot pass an argument that is not UTF-8. */
const run = (t: TestContext, NODES: string, words: string, env = {}) => {
  const line = ['sh', '-c', `exec "$@" ${words}`, 'sh', PYTHON, '-m', 'replicated_log'];
  return new CommandRun(t, line, { PYTHONPATH: PACKAGES, NODES, ...env });
};

describe('python3 -m replicated_log', { skip, concurrency: 2 }, () => {
  it('uses all nodes of NODES and the token of API_TOKEN', async (t) => {
    const API_TOKEN = 'the-token-of-the-clients';
    const master = await startRecovered(t, [], { API_TOKEN });
    const secondary = await fakeNode(t, rejectWith(405, 'method-not-allowed'));
    const appending = run(t, `${secondary.url},${master.url}`, 'append a', { API_TOKEN });
    assert.equal(JSON.parse(await appending.succeeded()).seq, 1);
  });

  it('appends every argument, even one that begins with a dash', async (t) => {
    const { url } = await startRecovered(t, []);
    await run(t, url, 'append -- -h --help -5 -- Grüße').succeeded();
    assert.equal(await run(t, url, 'read').succeeded(), '--\n-h\n--help\n-5\n--\nGrüße\n');
  });

  for (const [command, concern] of [
    ['read', 'linearizable'],
    ['follow', 'majority'],
  ] as const) {
    it(`sends ${command} with the read concern ${concern}`, async (t) => {
      const node = await fakeNode(t, rejectWith(403, 'forbidden'));
      await run(t, node.url, command).ended;
      assert.equal(node.seen.at(-1)?.url, `/messages?readConcern=${concern}`);
    });
  }

  it('appends UTF-8 in an ASCII locale', async (t) => {
    const node = await fakeNode(t, accept);
    await run(t, node.url, 'append Grüße', { LC_ALL: 'C', PYTHONUTF8: '0' }).succeeded();
    assert.equal(JSON.parse(node.seen[0]?.body ?? '').message, 'Grüße');
  });

  it('rejects a password in NODES without printing it', async (t) => {
    for (const address of ADDRESSES_WITH_PASSWORD) {
      const { code, errors } = await run(t, address, 'read').ended;
      assert.equal(code, 1);
      assert.match(errors.replace('ValueError: ', '').trimEnd(), REDACTED_ERROR);
    }
  });

  it('does not take an empty NODES for the default nodes', async (t) => {
    const { code, errors } = await run(t, ' , ', 'read').ended;
    assert.match(errors, /needs the address of a node/);
    assert.equal(code, 1);
  });

  it('lists its commands for --help', async (t) => {
    assert.match(await run(t, '', '--help').succeeded(), /\{append,read,follow\}/);
  });

  for (const [words, reason] of [
    ['', /required: command/],
    ['apend a', /invalid choice: 'apend'/],
    ['append', /required: MESSAGE/],
    ['http://ann:secret@a read', /invalid choice: 'http:\/\/\.{3}@a'/],
    ['read --nodes http://ann:secret@a', /unrecognized arguments: --nodes http:\/\/\.{3}@a\n/],
    ['read last=1', /unrecognized arguments: last=1/],
    [`append a "$(printf 'caf\\351')"`, /'caf\\udce9' is not valid UTF-8/],
  ] as const) {
    it(`exits with 2 and sends nothing for: ${words || 'no command'}`, async (t) => {
      const node = await fakeNode(t, accept);
      const { code, errors } = await run(t, node.url, words, { PYTHONUTF8: '1' }).ended;
      assert.match(errors, reason);
      assert.deepEqual([code, node.seen], [2, []]);
    });
  }
});
