/** Programs that list the master first, so that their local reads and tails avoid a secondary that lags. */
import assert from 'node:assert/strict';
import { connect, createServer, type Socket } from 'node:net';
import { describe, it, type TestContext } from 'node:test';
import { python, skip } from '../../../harness/python/support.ts';
import {
  collected,
  disableHedging,
  fakeNode,
  json,
  RecordedTail,
  rejectWith,
} from '../../../harness/sdk/client/support.ts';
import { runCommand } from '../../../harness/support/command.ts';
import { append } from '../../../harness/support/http/client.ts';
import { startRecovered } from '../../../harness/support/nodes/local.ts';
import { freePort } from '../../../harness/support/nodes/port.ts';
import { NEVER_MS } from '../../../harness/support/time.ts';
import { waitFor } from '../../../harness/support/wait.ts';
import { ReplicatedLogClient } from '../../../src/client.ts';

const LOCAL = { readConcern: 'local' } as const;

/** A TCP proxy that behaves like a stopped process until `resume` is called. */
async function startPausedLink(t: TestContext, targetPort: number) {
  const sockets: Socket[] = [];
  let resume = () => {};
  const resumed = new Promise<void>((resolve) => {
    resume = resolve;
  });
  const server = createServer(async (near) => {
    sockets.push(near.on('error', () => {}));
    await resumed;
    const far = connect(targetPort, '127.0.0.1').on('error', () => near.destroy());
    sockets.push(far);
    near.pipe(far).pipe(near);
  });
  const port = await freePort();
  await new Promise<void>((resolve) => server.listen(port, '127.0.0.1', resolve));
  t.after(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  return { url: `http://127.0.0.1:${port}`, resume };
}

/** A secondary that has only the message `a`. */
function startLaggingNode(t: TestContext) {
  const position = { 'log-length': '1', 'log-committed': '1', 'log-epoch': '1' };
  const entry = { seq: 1, message: 'a' };
  return fakeNode(t, (res, { method, url, headers }) => {
    if (method === 'POST') rejectWith(405, 'method-not-allowed')(res);
    else if (url === '/health') json(res, 200, { status: 'ok', nodeId: 's1', epoch: 1, length: 1 });
    else if (url === '/messages/1') json(res, 200, entry);
    else if (headers.accept === 'application/x-ndjson')
      res.writeHead(200, position).end(`${JSON.stringify(entry)}\n`);
    else if (headers.accept === 'text/event-stream') {
      res.writeHead(200, position).write(`id: 1\ndata: ${JSON.stringify(entry)}\n\n`);
      const comments = setInterval(() => res.write(':\n\n'), 100);
      res.on('close', () => clearInterval(comments));
    } else json(res, 200, ['a'], position);
  });
}

/** A paused master with the messages `a` and `b`, and a secondary that lags. */
async function startNodes(t: TestContext) {
  const master = await startRecovered(t, []);
  await append(master, { messages: ['a', 'b'] });
  const [link, lagging] = [await startPausedLink(t, master.port), await startLaggingNode(t)];
  const newClient = (options = {}) =>
    new ReplicatedLogClient({ nodes: [link.url, lagging.url], tailCheckMs: NEVER_MS, ...options });
  return { nodes: [link, lagging], lagging, resume: link.resume, newClient };
}

/** Each call resolves with the length of the log at the node that has served it. */
const READS: Record<string, (client: ReplicatedLogClient) => Promise<number>> = {
  read: async (client) => (await client.read(LOCAL)).messages.length,
  'read with last': async (client) => (await client.read({ ...LOCAL, last: 5 })).messages.length,
  readAll: async (client) => (await collected(client.readAll(LOCAL))).length,
  health: async (client) => (await client.health()).length,
};

describe('after a pause of the first node', { concurrency: true }, () => {
  for (const [name, read] of Object.entries(READS)) {
    it(`${name} has waited for it, with an explicit timeoutMs`, async (t) => {
      const { lagging, resume, newClient } = await startNodes(t);
      const reading = read(newClient({ timeoutMs: NEVER_MS }));
      await waitFor('the time for a hedge', () => lagging.seen.length > 0);
      await lagging.client.read(LOCAL);
      resume();
      assert.equal(await reading, 2);
    });

    it(`${name} returns to it`, async (t) => {
      const { resume, newClient } = await startNodes(t);
      const client = newClient();
      assert.equal(await read(client), 1);
      resume();
      await waitFor('a read at the first node', async () => (await read(client)) === 2);
    });
  }

  it('reads return to it after their timeoutMs has passed', async (t) => {
    const { resume, newClient } = await startNodes(t);
    const client = newClient({ timeoutMs: 1000 });
    const readLength = async () => (await client.read(LOCAL).catch(() => null))?.length;
    await waitFor('a read at the second node', async () => (await readLength()) === 1);
    resume();
    await waitFor('a read at the first node', async () => (await readLength()) === 2);
  });

  it('a hedged get has not moved the reads of a client with an explicit timeoutMs', async (t) => {
    const { resume, newClient } = await startNodes(t);
    const client = newClient({ timeoutMs: NEVER_MS });
    assert.equal((await client.get(1, LOCAL)).message, 'a');
    resume();
    assert.deepEqual((await client.read(LOCAL)).messages, ['a', 'b']);
  });

  it('a tail has waited for it, with an explicit timeoutMs', async (t) => {
    const { lagging, resume, newClient } = await startNodes(t);
    const tail = new RecordedTail(t, newClient({ timeoutMs: NEVER_MS }));
    await waitFor('the time for a hedge', () => lagging.seen.length > 0);
    resume();
    await tail.until(2);
    assert(lagging.seen.every(({ url }) => url === '/health'));
  });

  it('an open tail returns to it', async (t) => {
    const { resume, newClient } = await startNodes(t);
    const tail = await new RecordedTail(t, newClient()).until(1);
    resume();
    assert.deepEqual((await tail.until(2)).seqs, [1, 2]);
  });

  it('the tail command returns to it', async (t) => {
    const { nodes, lagging, resume } = await startNodes(t);
    // The periodic check for a stale node would move the tail too, but only after polling that node.
    const run = runCommand(t, nodes, ['tail', '--from', '1', '--read-concern', 'local']);
    await waitFor('the first message', () => run.output.includes('a'));
    resume();
    await waitFor('the second message', () => run.output.includes('b'));
    assert(lagging.seen.filter(({ method }) => method === 'HEAD').length < 2);
  });

  it('reads of the Python client return to it', { skip }, async (t) => {
    const { nodes, resume } = await startNodes(t);
    const program = `
import pickle, time
log = Log(*nodes)
print(log.read("readConcern=local"))
pickle.dumps(log)
while log.read("readConcern=local") != ["a", "b"]: time.sleep(0.05)
print("returned")`;
    const run = python(t, nodes, program);
    await waitFor('the first read', () => run.output.includes("['a']"));
    resume();
    await waitFor('a read at the first node', () => run.output.includes('returned'));
  });

  it('a tail of the Python client returns to it', { skip }, async (t) => {
    const { nodes, resume } = await startNodes(t);
    // The periodic comparison with a random node must not be what moves the tail.
    const program = `
import random
random.choice = lambda nodes: nodes[-1]
for entry in Log(*nodes).follow(query="readConcern=local"): print(entry["message"])`;
    const run = python(t, nodes, program);
    await waitFor('the first message', () => run.output === 'a\n');
    resume();
    await waitFor('the second message', () => run.output === 'a\nb\n');
  });
});

// Its timeouts are real, so it does not run beside the clusters above.
it('a read of the Python client with a timeout waits for its first node as long as an append', {
  skip,
}, async (t) => {
  const node = await fakeNode(t, (res) => json(res, 200, []));
  const program =
    'for timeout in (60, 4, 2): Log(nodes[0], nodes[0]).read("readConcern=local", timeout=timeout)';
  await python(t, [node], program).succeeded();
  // The timeout of a request is 1 s more than its wait.
  const waits = new Set(node.seen.map(({ headers }) => headers.prefer));
  assert.deepEqual([...waits], ['wait=3', 'wait=1', 'wait=0']);
});

it("after a pause of the first node, the next local read has the program's own append", async (t) => {
  const { resume, newClient } = await startNodes(t);
  const client = newClient();
  await client.read(LOCAL);
  resume();
  await client.append('c', { w: 1 });
  disableHedging(t);
  assert.deepEqual((await client.read(LOCAL)).messages, ['a', 'b', 'c']);
});
