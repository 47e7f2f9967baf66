/** A tail awaits `onReset`, and ends with its error. Otherwise a read model would miss its repair. */
import assert from 'node:assert/strict';
import type { ServerResponse } from 'node:http';
import { describe, it, type TestContext } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import {
  clientOf,
  disableHedging,
  fakeNode,
  json,
  QUICK,
  RecordedTail,
  rejectWith,
} from '../../../../../harness/sdk/client/support.ts';
import { holdTimers } from '../../../../../harness/support/time.ts';
import { waitFor } from '../../../../../harness/support/wait.ts';
import {
  NoAnswerError,
  type ReplicatedLogClient,
  type TailOptions,
} from '../../../../../src/client.ts';
import { EventLog, event } from '../../../../../src/events.ts';
import { TAIL_COMMENT_MS } from '../../../../../src/lib/protocol/limits.ts';
import { STALL_MS } from '../../../../../src/lib/sdk/client/stall-warning.ts';

const formatId = (seq: number) => `${seq}-abcdefgh.1..1.0.`;
const NOTED = { noted: event() };
const ENTRY = { seq: 2, message: '{"type":"noted"}', tags: ['noted'] };
const ENTRY_EVENT = `id: ${formatId(2)}\ndata: ${JSON.stringify(ENTRY)}\n\n`;
const RESET_EVENT = `id: ${formatId(1)}\nevent: reset\ndata: {"from":2,"reason":"cut","logId":"L"}\n\n`;
const POSITION = { 'log-id': 'L', 'log-epoch': 1, 'log-length': 1, 'log-committed': 1 };
/** Resumes after an entry that the log no longer has. */
const RESUMED = { after: formatId(5), readConcern: 'majority' } as const;

/** The first item of each kind of tail. */
const READERS: Record<
  string,
  (log: ReplicatedLogClient, options: TailOptions) => Promise<unknown>
> = {
  tail: (log, options) => log.tail(options).next(),
  tailBatches: (log, options) => log.tailBatches(options).next(),
  'events.tail': (log, options) => new EventLog(log, NOTED).tail(options).next(),
  'events.tailBatches': (log, options) => new EventLog(log, NOTED).tailBatches(options).next(),
};

/**
 * A node whose log was cut to one entry, and has a second entry for a tail that has been reset.
 * @param finder who finds the reset: the node sends an event, the client makes a linearizable read
 */
async function startCutNode(t: TestContext, finder: 'node' | 'client' = 'node') {
  const streams: ServerResponse[] = [];
  const options = { signal: t.signal, tailCheckMs: 5 };
  const node = await fakeNode(
    t,
    (res, { headers }) => {
      if (headers.accept !== 'text/event-stream')
        return json(res, 200, [], { ...POSITION, 'log-position': formatId(1) });
      streams.push(res.writeHead(200, { ...POSITION, 'content-type': 'text/event-stream' }));
      if (headers['last-event-id'] !== RESUMED.after) res.write(ENTRY_EVENT);
      else res.write(finder === 'node' ? RESET_EVENT + ENTRY_EVENT : ':\n\n');
    },
    options,
  );
  return { ...node, streams };
}

/** An `onReset` whose promise settles when the test says so. */
function holdReset() {
  const held = {
    isCalled: false,
    resolve: () => {},
    reject: (_: Error) => {},
    onReset: () =>
      new Promise<void>((resolve, reject) => {
        Object.assign(held, { isCalled: true, resolve, reject });
      }),
    untilCalled: () => waitFor('onReset', () => held.isCalled),
  };
  return held;
}

/** The error of a call to a node that responds with this problem. */
async function getProblem(t: TestContext, status: number, name: string): Promise<unknown> {
  const { client } = await fakeNode(t, rejectWith(status, name));
  return client.read({ waitMs: 0 }).catch((error) => error);
}

for (const finder of ['node', 'client'] as const) {
  describe(`after a reset that the ${finder} finds`, () => {
    for (const [name, readFirst] of Object.entries(READERS)) {
      it(`${name} yields nothing until onReset has resolved`, async (t) => {
        const { client } = await startCutNode(t, finder);
        const steps: string[] = [];
        const onReset = async () => {
          // A tail that did not wait would have its next entry before these responses.
          for (let count = 0; count < 3; count++)
            await client.read({ readConcern: 'local' }).catch(() => {});
          steps.push('repaired');
        };
        await readFirst(client, { ...RESUMED, onReset });
        assert.deepEqual(steps, ['repaired']);
      });

      it(`${name} ends with the error with which onReset rejects`, async (t) => {
        const { client } = await startCutNode(t, finder);
        const failure = new Error('the database is down');
        const first = readFirst(client, { ...RESUMED, onReset: () => Promise.reject(failure) });
        await assert.rejects(first, (error) => error === failure);
      });
    }

    it('a tail ends with a thrown or rejected error that it would retry if it were its own', async (t) => {
      const failures = [new NoAnswerError('down'), await getProblem(t, 503, 'recovering')];
      const { client } = await startCutNode(t, finder);
      for (const failure of failures) {
        const throwFailure = () => {
          throw failure;
        };
        for (const onReset of [throwFailure, async () => throwFailure()]) {
          const tail = client.tail({ ...RESUMED, tags: ['noted'], onReset });
          await assert.rejects(tail.next(), (error) => error === failure);
        }
      }
    });

    it('an abort ends the wait for onReset, and a later rejection is ignored', async (t) => {
      const { client } = await startCutNode(t, finder);
      const held = holdReset();
      const stop = new AbortController();
      const first = client.tail({ ...RESUMED, onReset: held.onReset, signal: stop.signal }).next();
      await held.untilCalled();
      stop.abort();
      await assert.rejects(first, (error) => error === stop.signal.reason);
      held.reject(new Error('too late'));
      await nextTurn();
    });

    it('a slow onReset causes no idle timeout and no stall warning', async (t) => {
      const { client, streams, url } = await startCutNode(t, finder);
      const fireIdleTimers = holdTimers(t, 2 * TAIL_COMMENT_MS + QUICK.timeoutMs);
      const warnings: string[] = [];
      t.mock.method(process, 'emitWarning', (text: string) => warnings.push(text));
      const held = holdReset();
      const tail = new RecordedTail(t, client, { ...RESUMED, onReset: held.onReset });
      await held.untilCalled();
      assert.equal(fireIdleTimers(), 0);

      // The warning about another call shows that the stalls have been checked.
      const hanging = await fakeNode(t, () => {});
      new RecordedTail(t, clientOf([hanging]));
      await waitFor('a request', () => hanging.seen.length > 0);
      const now = performance.now.bind(performance);
      t.mock.method(performance, 'now', () => now() + STALL_MS);
      await waitFor('a warning', () => warnings.some((text) => text.includes(hanging.url)));
      assert.deepEqual(
        warnings.filter((text) => text.includes(url)),
        [],
      );

      held.resolve();
      assert.deepEqual((await tail.until(1)).seqs, [2]);
      assert.equal(streams.length, finder === 'node' ? 1 : 2);
    });
  });
}

it('a tail stays at a node that is in sync while onReset runs', async (t) => {
  const grown = { ...POSITION, 'log-length': 9, 'log-committed': 9 };
  const respond = (res: ServerResponse) => json(res, 200, {}, grown);
  const current = await fakeNode(t, (res, { headers }) => {
    if (headers.accept !== 'text/event-stream') return respond(res);
    res.writeHead(200, { ...POSITION, 'content-type': 'text/event-stream' });
    res.write(RESET_EVENT + ENTRY_EVENT);
  });
  const other = await fakeNode(t, respond);
  disableHedging(t);
  const held = holdReset();
  const client = clientOf([current, other], { tailCheckMs: 5 });
  const tail = new RecordedTail(t, client, { after: RESUMED.after, onReset: held.onReset });
  // A tail leaves a stale node after two checks.
  await waitFor('five checks', () => other.seen.length >= 5);
  assert.deepEqual(tail.seqs, []);
  held.resolve();
  await tail.until(1);
  assert(other.seen.every(({ headers }) => headers.accept !== 'text/event-stream'));
});

it('a tail resumes after the reset if its connection breaks while onReset runs', async (t) => {
  const streams: ServerResponse[] = [];
  const { client, seen } = await fakeNode(t, (res, _, index) => {
    streams.push(res.writeHead(200, { ...POSITION, 'content-type': 'text/event-stream' }));
    res.write(index === 0 ? RESET_EVENT : ENTRY_EVENT);
  });
  const held = holdReset();
  const tail = new RecordedTail(t, client, { after: RESUMED.after, onReset: held.onReset });
  await held.untilCalled();
  streams[0]?.destroy();
  held.resolve();
  assert.deepEqual((await tail.until(1)).seqs, [2]);
  assert.equal(seen[1]?.headers['last-event-id'], formatId(1));
});
