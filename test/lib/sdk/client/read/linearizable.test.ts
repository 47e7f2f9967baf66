/** Linearizable reads fail over and retry until a node confirms them or `waitMs` passes. */
import assert from 'node:assert/strict';
import type { ServerResponse } from 'node:http';
import { beforeEach, describe, it, type TestContext } from 'node:test';
import {
  clientOf,
  collected,
  disableHedging,
  disableMasterSearch,
  type FakeNode,
  fakeNode,
  type Handler,
  inTurn,
  json,
  rejectWith,
} from '../../../../../harness/sdk/client/support.ts';
import { DEADLINE_MS } from '../../../../../harness/support/wait.ts';
import type { ReplicatedLogClient } from '../../../../../src/client.ts';

const readConcern = 'linearizable';
const LOG = { 'log-length': '3', 'log-epoch': '1', 'log-committed': '2' };

/** Each read method, with a successful response to it. */
const READS: Record<
  string,
  {
    read: (client: ReplicatedLogClient, waitMs: number) => Promise<unknown>;
    respond: (res: ServerResponse) => void;
    path: string;
  }
> = {
  'a page': {
    read: (client, waitMs) => client.read({ readConcern, waitMs }),
    respond: (res) => json(res, 200, ['a', 'b'], LOG),
    path: '/messages?readConcern=linearizable',
  },
  lines: {
    read: (client, waitMs) => collected(client.readAll({ readConcern, waitMs })),
    respond: (res) => {
      res.writeHead(200, { 'content-type': 'application/x-ndjson', ...LOG });
      res.end('{"seq":1,"message":"a"}\n{"seq":2,"message":"b"}\n');
    },
    path: '/messages?readConcern=linearizable',
  },
  'an entry': {
    read: (client, waitMs) => client.get(2, { readConcern, waitMs }),
    respond: (res) => json(res, 200, { seq: 2, message: 'b' }),
    path: '/messages/2?readConcern=linearizable',
  },
};

const unconfirmed = rejectWith(503, 'not-linearizable', {}, { 'retry-after': '60' });

/** A secondary of a fixed master. */
const unsupported = rejectWith(400, 'bad-request');

beforeEach((t) => disableMasterSearch(t as TestContext));

function nodesOf(t: TestContext, ...handlers: Handler[]) {
  return Promise.all(handlers.map((respond) => fakeNode(t, respond)));
}

describe('a linearizable read', () => {
  it('reports the committed length, as a majority read does', async (t) => {
    const { client } = await fakeNode(t, (res) => json(res, 200, ['a', 'b'], LOG));
    for (const concern of ['local', 'majority', readConcern] as const) {
      const { length } = await client.read({ readConcern: concern });
      assert.equal(length, concern === 'local' ? 3 : 2, concern);
    }
  });

  it('retries a restarting master while the secondaries return 400', async (t) => {
    const nodes = await nodesOf(
      t,
      (res, _, index) => (index < 3 ? res.destroy() : json(res, 200, ['a', 'b'], LOG)),
      unsupported,
    );
    assert.equal((await clientOf(nodes).read({ readConcern, waitMs: DEADLINE_MS })).length, 2);
  });

  for (const [name, { read, respond, path }] of Object.entries(READS)) {
    it(`of ${name} fails over, and gives each node an equal share of waitMs`, async (t) => {
      disableHedging(t);
      const dead = (res: ServerResponse) => res.socket?.resetAndDestroy();
      const nodes = await nodesOf(t, unconfirmed, dead, respond);
      await read(clientOf(nodes), 90_000);
      assert.deepEqual(
        nodes.map(({ seen }) => seen.map(({ url, headers }) => [url, headers.prefer])),
        Array(3).fill([[path, 'wait=30']]),
      );
    });

    it(`of ${name} is retried until waitMs has passed`, async (t) => {
      disableHedging(t);
      const nodes = await nodesOf(t, unconfirmed, inTurn(...Array(3).fill(unconfirmed), respond));
      await read(clientOf(nodes), DEADLINE_MS);
      assert.equal(nodes[1]?.seen.length, 4);
      const never = await nodesOf(t, unconfirmed, unconfirmed);
      const begin = performance.now();
      await assert.rejects(read(clientOf(never), 200), { problem: 'not-linearizable' });
      assert(performance.now() - begin >= 200);
    });

    it(`of ${name} skips a secondary of a fixed master`, async (t) => {
      disableHedging(t);
      const nodes = await nodesOf(t, unsupported, respond);
      await read(clientOf(nodes), DEADLINE_MS);
      const none = await nodesOf(t, unsupported, unsupported);
      await assert.rejects(read(clientOf(none), DEADLINE_MS), { problem: 'bad-request' });
      assert.equal(none[1]?.seen.length, 1);
    });
  }

  it('resumes an interrupted response as a majority read up to the confirmed end', async (t) => {
    disableHedging(t);
    const begin = (res: ServerResponse) => {
      res.writeHead(200, { 'content-type': 'application/x-ndjson', ...LOG });
      return res;
    };
    const [first, second] = (await nodesOf(
      t,
      (res) => begin(res).write('{"seq":1,"message":"a"}\n', () => res.destroy()),
      (res) => begin(res).end('{"seq":2,"message":"b"}\n'),
    )) as [FakeNode, FakeNode];
    const entries = await collected(clientOf([first, second]).readAll({ readConcern }));
    assert.equal(entries.map(({ message }) => message).join(), 'a,b');
    assert.equal(second.seen[0]?.url, '/messages?from=2&limit=1&minSeq=2&readConcern=majority');
  });
});
