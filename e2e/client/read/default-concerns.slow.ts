/** Without options, a read is current and a tail is durable. Otherwise the call reports why. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { MASTER_KINDS, startWithLag } from '../../../harness/sdk/client/layouts.ts';
import {
  accept,
  clientOf,
  collected,
  disableHedging,
  disableMasterSearch,
  fakeNode,
  type Handler,
  inTurn,
  json,
  RecordedTail,
  rejectWith,
} from '../../../harness/sdk/client/support.ts';
import { type HasUrl, setFaults, untilHealth } from '../../../harness/support/http/client.ts';
import {
  kill,
  startCluster,
  startElected,
  startRecovered,
} from '../../../harness/support/nodes/local.ts';
import { processes } from '../../../harness/support/nodes/processes.ts';
import { NEVER_MS } from '../../../harness/support/time.ts';
import { DEADLINE_MS, waitFor } from '../../../harness/support/wait.ts';
import type { Entry, ReadOptions, ReplicatedLogClient, Retry } from '../../../src/client.ts';
import { EventLog, event } from '../../../src/events.ts';

const HINT = /; to read a node's own log, .* pass readConcern: 'local'$/;
const POSITION = { 'log-length': 2, 'log-epoch': 1, 'log-committed': 2 };
const PLACED = '{"type":"placed"}';

type Read = (client: ReplicatedLogClient, options?: ReadOptions) => Promise<unknown>;

/** Each call resolves with the first message. */
const READS: Record<string, Read> = {
  read: async (client, options) => (await client.read(options)).messages[0],
  readAll: async (client, options) => (await collected(client.readAll(options)))[0]?.message,
  get: async (client, options) => (await client.get(1, options)).message,
  'EventLog.readAll': async (client, options) => {
    const events = new EventLog(client, { placed: event() });
    return (await collected(events.readAll({ ...options, tags: ['placed'] })))[0]?.message;
  },
};

/** A fixed master whose secondary has received nothing of its only entry. */
async function startUncommitted(t: TestContext) {
  const { master, s1 } = await startCluster(t, { count: 1 });
  await setFaults(s1, { delayMs: NEVER_MS });
  await clientOf([master]).append(PLACED, { w: 1, tags: ['placed'] });
  return { master, s1 };
}

describe('a default read', () => {
  for (const kind of MASTER_KINDS) {
    it(`includes its own append although a lagging node is first, with the ${kind} master`, async (t) => {
      const { nodes } = await startWithLag(t, kind, NEVER_MS);
      const client = clientOf(nodes);
      await client.append(PLACED, { tags: ['placed'] });
      for (const [name, read] of Object.entries(READS))
        assert.equal(await read(client), PLACED, name);
    });
  }

  it('waits until an append with w: 1 is committed, and does not report it as missing', async (t) => {
    const { master, s1 } = await startUncommitted(t);
    const client = clientOf([master]);
    await assert.rejects(client.get(1, { waitMs: 0 }), { problem: 'not-linearizable' });
    const reading = client.get(1, { waitMs: DEADLINE_MS });
    await setFaults(s1, { delayMs: 0 });
    assert.equal((await reading).message, PLACED);
  });

  const CONCERNS: [options: ReadOptions, hasWritten: boolean, query: string][] = [
    [{ minSeq: 2 }, false, 'minSeq=2&readConcern=majority'],
    [{ minSeq: 0 }, true, 'readConcern=linearizable'],
    [{ afterMyWrites: true }, true, 'minSeq=1&readConcern=majority'],
    [{ afterMyWrites: true }, false, 'readConcern=linearizable'],
    [{ minSeq: 2, readConcern: 'local' }, false, 'minSeq=2'],
  ];
  for (const [options, hasWritten, query] of CONCERNS) {
    it(`with ${JSON.stringify(options)}, ${hasWritten ? 'after an' : 'before any'} append, sends ${query}`, async (t) => {
      const { client, seen } = await fakeNode(t, (res, { method }) =>
        method === 'POST' ? accept(res) : json(res, 200, [], POSITION),
      );
      if (hasWritten) await client.append('a');
      await client.read(options);
      assert.equal(seen.at(-1)?.url, `/messages?${query}`);
    });
  }

  const OUTCOMES: Record<string, Handler> = {
    'an entry': (res) => json(res, 200, { seq: 1, message: 'a' }),
    'a 404': rejectWith(404, 'not-found'),
  };
  for (const [outcome, respond] of Object.entries(OUTCOMES)) {
    it(`skips a fixed master's secondary after ${outcome} from the master`, async (t) => {
      disableMasterSearch(t);
      disableHedging(t);
      const secondary = await fakeNode(t, rejectWith(400, 'bad-request'));
      const master = await fakeNode(t, respond);
      const client = clientOf([secondary, master]);
      for (const seq of [1, 2, 3]) await client.get(seq).catch(() => {});
      assert.deepEqual([secondary.seen.length, master.seen.length], [1, 3]);
    });
  }

  it("leaves local reads at a fixed master's secondary", async (t) => {
    disableHedging(t);
    const client = clientOf((await startWithLag(t, 'fixed', NEVER_MS)).nodes);
    await client.append('a');
    assert.deepEqual((await client.read()).messages, ['a']);
    assert.deepEqual((await client.read({ readConcern: 'local' })).messages, []);
  });
});

describe("the hint `readConcern: 'local'`", () => {
  /** Each starts nodes whose logs have one entry, but which cannot serve a linearizable read. */
  const OUTAGES: Record<string, [start: (t: TestContext) => Promise<HasUrl[]>, error: object]> = {
    'without a majority': [
      async (t) => [(await startUncommitted(t)).master],
      { name: 'ProblemError', status: 503, problem: 'not-linearizable' },
    ],
    'while the fixed master is down': [
      async (t) => {
        const { master, s1 } = await startCluster(t, { count: 1 });
        await clientOf([master]).append(PLACED, { tags: ['placed'] });
        await kill(master);
        return [master, s1];
      },
      { name: 'NoAnswerError' },
    ],
    "at a fixed master's secondary": [
      async (t) => {
        const { master, s1 } = await startCluster(t, { count: 1 });
        await clientOf([master]).append(PLACED, { tags: ['placed'] });
        return [s1];
      },
      { name: 'ProblemError', status: 400, problem: 'bad-request' },
    ],
    "at a fixed master's read replica": [
      async (t) => {
        const master = await startRecovered(t, []);
        const replica = await processes.startSecondary(t, { JOIN: master.url });
        await clientOf([master]).append(PLACED, { tags: ['placed'] });
        await untilHealth(replica, { length: 1 });
        return [replica];
      },
      { name: 'ProblemError', status: 503, problem: 'not-linearizable' },
    ],
    'at a partitioned elected master': [
      async (t) => {
        const [, master] = await startElected(t);
        await clientOf([master]).append(PLACED, { tags: ['placed'] });
        await setFaults(master, { partitionMs: 600_000 });
        return [master];
      },
      { name: 'ProblemError', status: 503, problem: 'not-linearizable' },
    ],
  };
  for (const [outage, [start, error]] of Object.entries(OUTAGES)) {
    it(`is in the error of each read ${outage}, and works`, async (t) => {
      const client = clientOf(await start(t));
      for (const [name, read] of Object.entries(READS)) {
        await assert.rejects(read(client, { waitMs: 0 }), { ...error, message: HINT }, name);
        assert.equal(await read(client, { readConcern: 'local' }), PLACED, name);
      }
    });
  }

  for (const problem of ['fenced', 'recovering', 'no-master']) {
    it(`is in the stack of a 503 ${problem}`, async (t) => {
      const { client } = await fakeNode(t, rejectWith(503, problem));
      await assert.rejects(client.read({ waitMs: 0 }), { problem, stack: /readConcern: 'local'/ });
    });
  }

  const uncommitted = rejectWith(503, 'not-caught-up', { length: 2, minSeq: 2, committed: 1 });
  const lagging = rejectWith(503, 'not-caught-up', { length: 1, minSeq: 2, committed: 1 });

  it('is in the error of a read whose minSeq is stored but uncommitted', async (t) => {
    const { client } = await fakeNode(t, uncommitted);
    await assert.rejects(client.read({ minSeq: 2 }), { problem: 'not-caught-up', message: HINT });
  });

  it('is in the error of a readAll that resumes at a node that lags', async (t) => {
    const breakOff: Handler = (res) =>
      res.writeHead(200, POSITION).write('{"seq":1,"message":"a"}\n', () => res.destroy());
    const { client } = await fakeNode(t, inTurn(breakOff, lagging));
    await assert.rejects(collected(client.readAll()), { problem: 'not-caught-up', message: HINT });
  });

  const WITHOUT_HINT: Record<string, [respond: Handler, options: ReadOptions]> = {
    'no node responds': [(res) => res.destroy(), {}],
    'the node lacks the entry of minSeq': [lagging, { minSeq: 2 }],
    'the range is invalid': [rejectWith(400, 'bad-range'), {}],
    'the log is damaged': [rejectWith(503, 'log-damaged'), {}],
    'the caller has chosen local': [uncommitted, { minSeq: 2, readConcern: 'local' }],
    'the caller has chosen linearizable': [
      rejectWith(503, 'not-linearizable'),
      { readConcern: 'linearizable' },
    ],
  };
  for (const [cause, [respond, options]] of Object.entries(WITHOUT_HINT)) {
    it(`is omitted if ${cause}`, async (t) => {
      const { client } = await fakeNode(t, respond);
      const reading = client.read({ ...options, waitMs: 0 });
      await assert.rejects(reading, ({ message }: Error) => !message.includes('readConcern'));
    });
  }
});

describe('a default tail', () => {
  const tailCheckMs = 20;

  it('yields no entry that a new master removes', async (t) => {
    const { master, s1, s2 } = await startCluster(t);
    await clientOf([master]).append('kept');
    for (const secondary of [s1, s2]) await setFaults(secondary, { errorRate: 1 });
    const client = clientOf([master]);
    await client.append('lost', { w: 1 });
    const tail = await new RecordedTail(t, client, {}).until(1);
    const batches = client.tailBatches({ signal: t.signal });
    const batch = (await batches.next()).value;
    await batches.return();
    await kill(master);
    for (const secondary of [s1, s2]) await setFaults(secondary, { errorRate: 0 });
    await startRecovered(t, [s1.port, s2.port], { PORT: master.port });
    await client.append('next');
    await waitFor('the next entry', () => tail.error !== undefined || tail.entries.length > 1);
    const messagesOf = (entries: readonly Entry[] = []) => entries.map(({ message }) => message);
    assert.deepEqual([messagesOf(tail.entries), tail.error], [['kept', 'next'], undefined]);
    assert.deepEqual(messagesOf(batch?.entries), ['kept']);
  });

  it('reports an uncommitted entry to onRetry, and yields it once it is committed', async (t) => {
    const { master, s1 } = await startUncommitted(t);
    const retries: Retry[] = [];
    const onRetry = (retry: Retry) => retries.push(retry);
    const tail = new RecordedTail(t, clientOf([master], { tailCheckMs, onRetry }));
    const { error } = await waitFor('a report', () => retries[0]);
    assert.match(error.message, /has committed 0 of its 1 messages/);
    assert.match(error.message, HINT);
    await setFaults(s1, { delayMs: 0 });
    assert.deepEqual((await tail.until(1)).seqs, [1]);
  });

  it('warns of an uncommitted entry without onRetry', async (t) => {
    const { master } = await startUncommitted(t);
    const { mock } = t.mock.method(process, 'emitWarning', () => {});
    new RecordedTail(t, clientOf([master], { tailCheckMs }));
    const warning = await waitFor('a warning', () => mock.calls[0]?.arguments[0]);
    assert.match(`${warning}`, /^tail\(\) keeps retrying .* has committed 0 of its 1 messages/);
  });

  /** A node with an idle log, whose health has these fields. */
  function startIdleNode(t: TestContext, fields: object, onRetry: (retry: Retry) => void) {
    const health = { status: 'ok', nodeId: 's1', epoch: 1, length: 2, committed: 2, ...fields };
    const respond: Handler = (res, { url }) =>
      url === '/health' ? json(res, 200, health) : res.writeHead(200, POSITION).flushHeaders();
    return fakeNode(t, respond, { tailCheckMs, onRetry });
  }

  it('ends if onRetry throws the report of a node without a master', async (t) => {
    const { client } = await startIdleNode(t, { stale: { reason: 'no contact' } }, ({ error }) => {
      throw error;
    });
    const next = client.tail({ signal: AbortSignal.timeout(DEADLINE_MS) }).next();
    await assert.rejects(next, { name: 'NoAnswerError', message: /gets no entries: no contact$/ });
  });

  it('reports nothing while the log is idle', async (t) => {
    const onRetry = t.mock.fn();
    const { client, seen } = await startIdleNode(t, {}, onRetry);
    new RecordedTail(t, client);
    await waitFor('several checks', () => seen.length > 4);
    assert.equal(onRetry.mock.callCount(), 0);
  });
});
