/** The behaviour that the workers of the JavaScript client, the Python client and the command share. */
import assert from 'node:assert/strict';
import { range } from '../../../harness/support/range.ts';
import { waitFor } from '../../../harness/support/wait.ts';
import type { Behaviour, WorkerKind, WorkerSettings } from './adapter.ts';
import { type Fixture, JOB_TAG, JOBS } from './fixture.ts';
import { startStickyProxy } from './sticky-proxy.ts';

export interface Scenario {
  readonly name: string;
  /** Why the scenario cannot apply to these kinds of worker. */
  readonly except?: Partial<Record<WorkerKind, string>>;
  /** The master's environment. */
  readonly master?: Record<string, string>;
  /** By default, no delivery times out. */
  readonly settings?: WorkerSettings;
  /** The log before `run`. */
  readonly messages: readonly Behaviour[];
  run(fixture: Fixture): Promise<void>;
}

export const NO_RESULTS = { command: 'a command returns only an exit code' };

export const succeed = (count: number) => range(1, count).map((): Behaviour => 'succeed');
export const returning = (value: object): Behaviour => `return ${JSON.stringify(value)}`;
export const countMatches = (text: string, pattern: RegExp) => text.split(pattern).length - 1;

export const SCENARIOS: readonly Scenario[] = [
  {
    name: 'acknowledges a success, and reports a failure',
    settings: { maxAttempts: 1 },
    messages: ['succeed', 'fail', 'succeed'],
    async run(f) {
      assert.match(await f.drain(), /attempt 1 of message 2 failed/);
      assert.deepEqual([f.started, await f.listDead()], [[1, 2, 3], [[2, 1]]]);
    },
  },
  {
    name: 'keeps the code, the cause and the first frame of an error',
    except: { command: 'a command fails only with an exit code or a signal' },
    settings: { maxAttempts: 1 },
    messages: ['fail-with-cause'],
    async run(f) {
      await f.drain();
      const [letter] = await f.client.deadLetters(JOBS);
      assert.match(letter?.error ?? '', /no luck \(code E_LUCK\); cause: .*bad day; at .*:\d+/);
    },
  },
  ...[1, 3].map(
    (maxAttempts): Scenario => ({
      name: `loses only the message that crashes it, with maxAttempts ${maxAttempts}`,
      settings: { maxAttempts },
      messages: [...succeed(10), 'crash', ...succeed(10)],
      async run(f) {
        await f.drain();
        assert.deepEqual(await f.listDead(), [[11, maxAttempts]]);
        assert.deepEqual(new Set(f.started), new Set(range(1, 21)));
      },
    }),
  ),
  {
    name: 'counts an attempt when one message makes its handler exit',
    settings: { maxAttempts: 1 },
    messages: ['succeed', 'exit', 'succeed'],
    async run(f) {
      await f.drain();
      assert.deepEqual([f.started, await f.listDead()], [[1, 2, 3], [[2, 1]]]);
    },
  },
  {
    name: 'leaves a hold without a warning if it omits holdRetention, and ends the hold with false',
    messages: ['succeed'],
    async run(f) {
      await f.client.createConsumer(JOBS, { holdRetention: true });
      assert.doesNotMatch(await f.drain(), /retention/i);
      assert.equal((await f.client.consumer(JOBS)).holdRetention, true);
      await f.append(['succeed']);
      await f.drain({ holdRetention: false });
      assert.equal((await f.client.consumer(JOBS)).holdRetention, false);
    },
  },
  {
    name: 'starts no message that has expired while it was blocked',
    settings: { ackTimeoutMs: 500, maxAttempts: 1000 },
    messages: [...succeed(10), 'suspend', ...succeed(10)],
    async run(f) {
      const worker = f.start();
      await waitFor('the suspension', () => f.started.includes(11));
      const stop = new AbortController();
      const options = { ackTimeoutMs: 500, maxAttempts: 1000, signal: stop.signal };
      const other = f.client.consume(JOBS, { ...options, onExpired: () => {} }, () => {});
      await waitFor('the other worker', () => f.isDrained());
      stop.abort();
      await other;
      const { length } = f.started;
      await f.append(['succeed']);
      await waitFor('the new message', () => {
        // Repeated, because the handler sends its SIGSTOP only after its note.
        worker.child.kill('SIGCONT');
        return f.started.includes(22);
      });
      assert.deepEqual(new Set(f.started.slice(length)), new Set([22]));
    },
  },
  {
    name: 'leaves no long poll behind a proxy when it stops',
    messages: [],
    async run(f) {
      const proxy = await startStickyProxy(f.t, f.url);
      const worker = f.start({}, proxy.url);
      await waitFor('a long poll', () => /^prefer: wait=[1-9]/im.test(proxy.sent));
      await f.stop(worker);
      await f.append(['succeed']);
      const { backlog, inFlight } = await f.client.consumer(JOBS);
      assert.deepEqual({ backlog, inFlight }, { backlog: 1, inFlight: 0 });
    },
  },
  {
    name: 'warns about a handler that runs for longer than the ack timeout',
    settings: { ackTimeoutMs: 300, maxAttempts: 1000 },
    messages: ['hang'],
    async run(f) {
      const worker = f.start();
      await waitFor('the warning', () => /message 1 is still running/.test(worker.errors));
    },
  },
  {
    name: 'fails a handler after handlerTimeoutMs and continues, also during a stop',
    settings: { maxAttempts: 1, handlerTimeoutMs: 500 },
    messages: ['hang', 'hang'],
    async run(f) {
      const worker = f.start();
      await waitFor('the second handler', () => f.started.includes(2));
      await f.stop(worker);
      const errors = (await f.client.deadLetters(JOBS)).map(({ error }) => error);
      assert.equal(countMatches(errors.join(), /timed out after 500 ms/), 2, errors.join());
    },
  },
  {
    name: 'appends results, and acknowledges an empty batch',
    except: NO_RESULTS,
    settings: { tags: [JOB_TAG], maxAttempts: 1 },
    messages: [{ message: 'a' }, { messages: [] }, { messages: ['b', 'c'] }, { id: 7 }].map(
      (value) => returning({ ...value, tags: [] }),
    ),
    async run(f) {
      assert.equal(await f.drain(), '');
      assert.deepEqual([await f.read(5), await f.listDead()], [['a', 'b', 'c'], []]);
    },
  },
  {
    name: 'appends its results to a log that its hold has filled',
    except: NO_RESULTS,
    master: { RETAIN_MESSAGES: '1', RETAIN_MS: '0', MAX_LOG_BYTES: '4000' },
    settings: { tags: [JOB_TAG], holdRetention: true },
    messages: [],
    async run(f) {
      await f.client.createConsumer(JOBS, { tags: [JOB_TAG], holdRetention: true });
      const fill = async () => {
        for (;;) await f.append([returning({ message: 'x'.repeat(200), tags: [] })]);
      };
      await assert.rejects(fill, { problem: 'log-full' });
      const count = f.client.lastWritten;
      await f.drain();
      assert.deepEqual([f.started, (await f.client.health()).length], [range(1, count), 2 * count]);
    },
  },
  {
    name: 'makes a dead letter of a returned entry or row at once, and appends nothing',
    except: NO_RESULTS,
    messages: ['return-entry', returning({ id: 7, message: 'a' })],
    async run(f) {
      await f.drain();
      assert.deepEqual([await f.read(3), f.started], [[], [1, 2]]);
      assert.deepEqual(await f.listDead(), [
        [1, 1],
        [2, 1],
      ]);
    },
  },
  {
    name: 'fails the attempt of an invalid result',
    except: NO_RESULTS,
    settings: { maxAttempts: 2, retryMs: 0 },
    messages: [returning({ message: 7, tags: [] })],
    async run(f) {
      await f.drain();
      assert.deepEqual([await f.read(2), await f.listDead()], [[], [[1, 2]]]);
    },
  },
  {
    name: 'applies the unless of a result, and fails on a conflict',
    except: NO_RESULTS,
    settings: { tags: [JOB_TAG], maxAttempts: 1 },
    messages: ['a', 'b'].map((message) =>
      returning({ message, tags: ['x'], unless: { tags: ['x'], after: 0 } }),
    ),
    async run(f) {
      await f.drain();
      assert.deepEqual([await f.read(3), await f.listDead()], [['a'], [[2, 1]]]);
    },
  },
];
