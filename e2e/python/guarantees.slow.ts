/**
 * The guarantees that the manual states for the JavaScript client, and that the Python client shares.
 * `e2e/jobs/workers/` runs further scenarios with both kinds of worker.
 */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { python, skip } from '../../harness/python/support.ts';
import {
  accept,
  fakeNode,
  type Handler,
  inTurn,
  json,
  RECEIPT,
  rejectWith,
} from '../../harness/sdk/client/support.ts';
import { messages, mustAppend, setFaults } from '../../harness/support/http/client.ts';
import { startProxy } from '../../harness/support/http/http-proxy.ts';
import { startCluster, startRecovered } from '../../harness/support/nodes/local.ts';

/** The append is stored, but short of its write concern. */
const respondPending: Handler = (res) => json(res, 202, { ...RECEIPT, w: 2, pending: ['s1'] });

/** A master with two messages that have the tag `x`. Only the first is committed. */
async function startWithUncommitted(t: TestContext) {
  const { master, s1 } = await startCluster(t, { count: 1 });
  await mustAppend(master, { message: 'committed', tags: ['x'], w: 2 });
  await setFaults(s1, { errorRate: 1 });
  await mustAppend(master, { message: 'uncommitted', tags: ['x'], w: 1 });
  return master;
}

describe('decide in the Python client', { skip, concurrency: 2 }, () => {
  it('passes only committed entries to the decider', async (t) => {
    const master = await startWithUncommitted(t);
    // The decider exits, because a None would wait for the commit of the second message.
    const program =
      'Log(*nodes).decide(["x"], lambda all: sys.exit(print([entry["message"] for entry in all])))';
    assert.equal(await python(t, [master], program).succeeded(), "['committed']\n");
  });

  it('decides again after a new match, but not after another message', async (t) => {
    const master = await startRecovered(t, []);
    const program = `
log, rivals = Log(*nodes), ["x", "y"]
def decider(entries):
    tag = rivals.pop(0)
    log.append(tag, tags=[tag])
    return {"message": f"saw {len(entries)}", "tags": ["x"]}
log.decide(["x"], decider)`;
    await python(t, [master], program).succeeded();
    assert.deepEqual(await messages(master), ['x', 'y', 'saw 1']);
  });

  it('decides again if another log of the same length has replaced the one that it read', async (t) => {
    const old = await startRecovered(t, []);
    const restored = await startRecovered(t, []);
    await mustAppend(old, { message: 'old', tags: ['x'] });
    await mustAppend(restored, { message: 'restored', tags: ['x'] });
    const program = `
log = Log(nodes[0])
def decider(entries):
    log.nodes = nodes[1:]
    return {"message": "saw " + entries[0]["message"], "tags": ["x"]}
log.decide(["x"], decider)`;
    await python(t, [old, restored], program).succeeded();
    assert.deepEqual(await messages(restored), ['restored', 'saw restored']);
  });

  it('appends a decision once, with its w and key, although the response is lost', async (t) => {
    const { master } = await startCluster(t, { count: 1 });
    const listAppends = () => proxy.requests.filter(({ method }) => method === 'POST');
    const proxy = await startProxy(t, master, {
      shouldRelay(res): boolean {
        const isLost = res.req === listAppends()[0];
        if (isLost) res.writeHead(502).end();
        return !isLost;
      },
    });
    const program = `
decision = {"messages": ["a", "b"], "tags": ["x"]}
print(Log(*nodes).decide(["x"], lambda entries: decision, w=1, key="k")["w"])`;
    assert.equal(await python(t, [proxy], program).succeeded(), '1\n');
    assert.deepEqual(await messages(master), ['a', 'b']);
    assert.equal(listAppends()[1]?.headers['idempotency-key'], '"k"');
  });
});

it('the Python client de-duplicates the key 0 like any other number', { skip }, async (t) => {
  const program = 'print([Log(*nodes).append("m", key)["seq"] for key in (0, 0, 1, 1)])';
  assert.equal(
    await python(t, [await startRecovered(t, [])], program).succeeded(),
    '[1, 1, 2, 2]\n',
  );
});

describe('the reads of the Python client', { skip, concurrency: 2 }, () => {
  it('return an uncommitted entry only at local, also with a filter and in a tail', async (t) => {
    const master = await startWithUncommitted(t);
    const program = `
log = Log(*nodes)
for query in "last=1&readConcern=local", "last=1&readConcern=majority":
    for tags in None, ["x"]:
        print(*log.read(query, tags=tags), next(log.follow(query=query, tags=tags))["message"])`;
    assert.equal(
      await python(t, [master], program).succeeded(),
      'uncommitted uncommitted\n'.repeat(2) + 'committed committed\n'.repeat(2),
    );
  });

  it('keep readConcern and minSeq at the next node', async (t) => {
    const failing = await fakeNode(t, rejectWith(503, 'no-master'));
    const next = await fakeNode(t, (res) => json(res, 200, []));
    const query = 'readConcern=linearizable&minSeq=7';
    await python(t, [failing, next], `Log(*nodes).read("${query}")`).succeeded();
    assert.equal(next.seen.at(-1)?.url, `/messages?${query}`);
  });

  it('continue in a tail from their position, which is reset in another log', async (t) => {
    const nodes = [await startRecovered(t, []), await startRecovered(t, [])];
    for (const node of nodes) await mustAppend(node, { messages: ['a', 'b'] });
    const program = `
position = Log(nodes[0]).read("limit=1").position
for node in nodes:
    event = next(Log(node).follow(position))
    print(event.get("message"), event.get("reason"))`;
    assert.equal(await python(t, nodes, program).succeeded(), 'b None\nNone other-log\n');
  });
});

describe('an append of the Python client', { skip, concurrency: 2 }, () => {
  it('keeps its key, w and conditions at every node, until w is met', async (t) => {
    const nodes = await Promise.all([
      fakeNode(t, inTurn(respondPending, rejectWith(503, 'fenced'))),
      fakeNode(t, rejectWith(421, 'not-master')),
      fakeNode(t, inTurn(respondPending, accept)),
    ]);
    const terms = { w: 2, expectedLength: 0, unless: { tags: ['x'], after: 0 } };
    const program = `print(Log(*nodes).append(["a", "b"], **${JSON.stringify(terms)})["pending"])`;
    assert.equal(await python(t, nodes, program).succeeded(), '[]\n');
    const requests = nodes.flatMap(({ seen }) => seen);
    const key = requests[0]?.headers['idempotency-key'] ?? assert.fail('the append has no key');
    for (const { headers, body } of requests) {
      assert.equal(headers['idempotency-key'], key);
      assert.deepEqual(JSON.parse(body), { messages: ['a', 'b'], ...terms });
    }
  });

  it('is stored once per key from any client, and raises 422 for another message', async (t) => {
    const master = await startRecovered(t, []);
    await mustAppend(master, { message: 'a' }, { 'idempotency-key': 'order-17' });
    const program = `
print(Log(*nodes).append("a", key="order-17")["seq"])
try: Log(*nodes).append("b", key="order-17")
except OSError as error: print(error.code)`;
    assert.equal(await python(t, [master], program).succeeded(), '1\n422\n');
  });

  it('raises 507 for a full log without a retry', async (t) => {
    const full = await fakeNode(t, rejectWith(507, 'log-full'));
    const next = await fakeNode(t, accept);
    const { errors } = await python(t, [full, next], 'Log(*nodes).append("a")').ended;
    assert.match(errors, /HTTP Error 507/);
  });
});

describe('the result of a Python handler', { skip, concurrency: 2 }, () => {
  /** Handles one message. `steps` has the status of each append, and the settlement, in order. */
  async function handleOne(t: TestContext, responses: readonly Handler[], setup = '') {
    const delivery = { id: 'c.1.1', seq: 1, message: 'a', attempt: 1, idempotencyKey: 'input-1' };
    const steps: (number | string)[] = [];
    const node = await fakeNode(t, (res, request) => {
      if (request.url === '/messages') {
        inTurn(...responses)(res, request, steps.length);
        steps.push(res.statusCode);
      } else if (request.method === 'POST') {
        const fields = JSON.parse(request.body);
        steps.push(...['ack', 'nack', 'release'].filter((name) => name in fields));
        json(res, 200, { messages: fields.max === 0 ? [] : [delivery], expired: [] });
      } else {
        json(res, 200, { from: null, ackTimeoutMs: 600_000 });
      }
    });
    const program = `
import replicated_log as module
module.SETTLE_S = module.WAIT_S = 600  # A busy machine must not cause a retry.
stop, result = threading.Event(), {"messages": ["b", "c"], "tags": [], "w": 1}
${setup}
def handle(delivery):
    stop.set()
    return result
Log(*nodes).consume("jobs", handle, stop=stop)`;
    const { errors } = await python(t, [node], program).ended;
    return { steps, errors, appends: node.seen.filter(({ url }) => url === '/messages') };
  }

  it('is one batch at majority, with the key of its delivery', async (t) => {
    const { appends } = await handleOne(t, [accept]);
    assert.deepEqual(
      appends.map(({ headers, body }) => [headers['idempotency-key'], JSON.parse(body)]),
      [['"input-1"', { messages: ['b', 'c'], tags: [], w: 'majority' }]],
    );
  });

  it('is committed before its message is acknowledged', async (t) => {
    const { steps } = await handleOne(t, [respondPending, rejectWith(503, 'fenced'), accept]);
    assert.deepEqual(steps, [202, 503, 201, 'ack']);
  });

  it('is committed before the ack although its timeout has passed', async (t) => {
    // That timeout leaves 1 s for a response, which a busy machine may exceed.
    const setup = `
import socket, time
result["timeout"] = 0
socket.socket.settimeout = lambda *_: None
time.monotonic = lambda: 1.0`;
    const responses = [respondPending, rejectWith(503, 'fenced'), accept];
    assert.deepEqual((await handleOne(t, responses, setup)).steps, [202, 503, 201, 'ack']);
  });

  for (const [status, name] of [
    [403, 'forbidden'],
    [507, 'log-full'],
  ] as const) {
    it(`ends the worker after a ${status}, and costs no attempt`, async (t) => {
      const { steps, errors } = await handleOne(t, [rejectWith(status, name)]);
      assert.deepEqual(steps, [status, 'release']);
      assert.match(errors, new RegExp(`HTTP Error ${status}`));
    });
  }
});
