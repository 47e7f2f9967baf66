/** The default read concerns of the Python client, and its errors when the nodes cannot meet them. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { startPython } from '../../harness/python/evaluator.ts';
import { python, skip } from '../../harness/python/support.ts';
import { MASTER_KINDS, startWithLag } from '../../harness/sdk/client/layouts.ts';
import { fakeNode, inTurn, json, rejectWith } from '../../harness/sdk/client/support.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { freePort } from '../../harness/support/nodes/port.ts';
import { NEVER_MS } from '../../harness/support/time.ts';

/** Only a backoff advances the clock, by a minute. */
const reportError = (call: string) => `
import time
pauses = []
time.monotonic, time.sleep = lambda: 1 + 60 * len(pauses), pauses.append
try: print(Log(*nodes).${call})
except OSError as error: print(type(error).__name__, error)`;

describe('a Python read', { skip, concurrency: 2 }, () => {
  it('has a default read concern, unless its query has one', async (suite) => {
    const node = await fakeNode(suite, rejectWith(403, 'forbidden'));
    const evaluate = startPython(suite, node);
    for (const [call, concern] of [
      ['log.read()', 'linearizable'],
      ['log.read("last=1", tags=["a"])', 'linearizable'],
      ['log.read("minSeq=3")', 'majority'],
      ['log.read("min%53eq=3")', 'majority'],
      ['log.read("tags=minSeq=3,readConcern=local")', 'linearizable'],
      ['log.read("readConcern=local")', 'local'],
      ['log.read("read%43oncern=local")', 'local'],
      ['log.read("minSeq=3&readConcern=linearizable")', 'linearizable'],
      ['next(log.follow())', 'majority'],
      ['next(log.follow(query="tags=readConcern=local"))', 'majority'],
      ['next(log.follow(query="readConcern=local"))', 'local'],
    ] as const) {
      await suite.test(`${call} is ${concern}`, async () => {
        await evaluate(call);
        const { searchParams } = new URL(node.url + node.seen.at(-1)?.url);
        assert.deepEqual(searchParams.getAll('readConcern'), [concern]);
      });
    }
  });

  for (const kind of MASTER_KINDS) {
    it(`includes its own append although a lagging node is first, with the ${kind} master`, async (t) => {
      const { nodes } = await startWithLag(t, kind, NEVER_MS);
      const program = 'Log(nodes[-1]).append("a")\nprint(Log(*nodes).read())';
      assert.equal(await python(t, nodes, program).succeeded(), "['a']\n");
    });
  }

  it("raises 400 and names readConcern=local if it has only a fixed master's secondary", async (t) => {
    const { s1 } = await startCluster(t, { count: 1 });
    const output = await python(t, [s1], reportError('read()')).succeeded();
    assert.match(output, /^HTTPError HTTP Error 400: .*readConcern=local/);
  });

  it('raises TimeoutError and names readConcern=local if the fixed master is down', async (t) => {
    const { s1 } = await startCluster(t, { count: 1 });
    const nodes = [s1, { url: `http://127.0.0.1:${await freePort()}` }];
    const output = await python(t, nodes, reportError('read()')).succeeded();
    assert.match(output, /^TimeoutError .*readConcern=local/);
  });

  for (const [call, problem, fields] of [
    ['read()', 'not-linearizable', {}],
    ['read()', 'no-master', {}],
    ['read()', 'recovering', {}],
    ['read(timeout=180)', 'not-linearizable', {}],
    ['read("minSeq=2")', 'not-caught-up', { length: 2, minSeq: 2, committed: 1 }],
  ] as const) {
    it(`raises TimeoutError and names readConcern=local for ${call} after ${problem}`, async (t) => {
      const node = await fakeNode(t, rejectWith(503, problem, fields));
      const output = await python(t, [node], reportError(call)).succeeded();
      assert.match(output, /^TimeoutError .*readConcern=local/);
    });
  }

  for (const [call, problem, fields] of [
    ['read(timeout=600)', 'no-master', {}],
    ['read("readConcern=linearizable")', 'no-master', {}],
    ['read()', 'overloaded', {}],
    ['read("minSeq=2")', 'not-caught-up', { length: 1, minSeq: 2, committed: 1 }],
  ] as const) {
    it(`retries ${call} for minutes after ${problem}`, async (t) => {
      const reject = rejectWith(503, problem, fields);
      const node = await fakeNode(
        t,
        inTurn(reject, reject, reject, (res) => json(res, 200, ['a'])),
      );
      assert.equal(await python(t, [node], reportError(call)).succeeded(), "['a']\n");
    });
  }
});

describe('a Python tail whose node cannot commit', { skip, concurrency: 2 }, () => {
  for (const [query, count] of [
    ['', 1],
    ['readConcern=local', 0],
  ] as const) {
    it(`logs ${count} warnings with the query '${query}'`, async (t) => {
      const node = await fakeNode(t, (res, { url }) => {
        if (url === '/health') json(res, 200, { epoch: 1, length: 1, committed: 0 });
        else res.end(`${':\n\n'.repeat(4)}id: 1\ndata: {"seq":1,"message":"a"}\n\n`);
      });
      const run = python(t, [node], `next(Log(*nodes).follow(query="${query}"))`);
      await run.succeeded();
      const warnings = run.errors.match(/committed 0 of its 1 messages.*readConcern=local/g) ?? [];
      assert.equal(warnings.length, count);
    });
  }
});
