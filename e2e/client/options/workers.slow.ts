/** The options and defaults of every kind of worker. The tests of consumers show what each setting does. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { describe, it, type TestContext } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { formatKeywords, startPython } from '../../../harness/python/evaluator.ts';
import { skip } from '../../../harness/python/support.ts';
import { deliver, INFO, scriptedNode } from '../../../harness/sdk/client/consume/fake-node.ts';
import { createEvents, DEADLINE } from '../../../harness/sdk/client/options/support.ts';
import { clientOf, json } from '../../../harness/sdk/client/support.ts';
import { drain, PAID, setUp } from '../../../harness/sdk/events/support.ts';
import { startMaster } from '../../../harness/support/nodes/local.ts';
import { waitFor } from '../../../harness/support/wait.ts';
import type { ConsumeOptions, Delivery, ReplicatedLogClient } from '../../../src/client.ts';
import {
  DEFAULT_SETTINGS,
  pickSettings,
  type SettingName,
} from '../../../src/lib/protocol/consumers/settings.ts';

type Worker = (
  log: ReplicatedLogClient,
  options: ConsumeOptions,
  handle: (delivery: Delivery) => void | Promise<void>,
) => Promise<void>;

const FILTER = { tags: ['paid'] };

const WORKERS: Record<string, Worker> = {
  consume: (log, options, handle) => log.consume('jobs', { ...options, ...FILTER }, handle),
  'events.work': (log, options, paid) =>
    createEvents(log).work('jobs', { ...options, ...FILTER }, { paid }),
  'events.work with types': (log, options, paid) =>
    createEvents(log).work('jobs', { ...options, types: ['paid'] }, { paid }),
};

/** No value is a default. Does not compile if a new setting is missing. */
const SETTINGS = {
  from: 2,
  orderBy: 'order:',
  ackTimeoutMs: 600_000,
  maxAttempts: 7,
  maxInFlight: 8,
  holdRetention: true,
  delayMs: 1,
  retryMs: 9,
  maxPerMinute: 60_000,
  maxPerKeyPerMinute: 30_000,
} satisfies Record<Exclude<SettingName, 'tags'>, unknown>;

async function startWithJobs(t: TestContext) {
  const master = await startMaster(t, []);
  const log = clientOf([master], { signal: t.signal });
  await createEvents(log).append([PAID, PAID]);
  return { master, log };
}

for (const [title, settings] of Object.entries({ 'all settings': SETTINGS, 'the defaults': {} }))
  describe(`a new consumer gets ${title}`, () => {
    async function verify(log: ReplicatedLogClient) {
      const stored = pickSettings(await log.consumer('jobs'), () => true);
      assert.deepEqual(stored, { ...DEFAULT_SETTINGS, ...settings, ...FILTER });
    }

    it('from createConsumer', async (t) => {
      const { log } = await startWithJobs(t);
      await log.createConsumer('jobs', { ...settings, ...FILTER });
      await verify(log);
    });

    for (const [name, work] of Object.entries(WORKERS))
      it(`from ${name}`, DEADLINE, async (t) => {
        const { log } = await startWithJobs(t);
        const stop = new AbortController();
        await work(log, { ...settings, signal: stop.signal }, () => stop.abort());
        await verify(log);
      });

    it("from Python's consume", { skip }, async (t) => {
      const { master, log } = await startWithJobs(t);
      const evaluate = startPython(t, master, 'stop = threading.Event()');
      const keywords = formatKeywords({ ...settings, ...FILTER });
      await evaluate(`log.consume("jobs", lambda _: stop.set(), stop=stop, ${keywords})`);
      await verify(log);
    });
  });

/** For each callback: its first argument in `provokeReports`, and the warning that replaces it. */
const REPORTS = {
  onError: [/^Error: no luck$/, /message 2 failed: no luck/],
  onSkipped: [/^4$/, /retention removed 4/],
  onStopped: [/^too many dead$/, /too many dead/],
  onExpired: [/^1$/, /1 of its messages were acknowledged after/],
  onWarning: [/^near a limit$/, /near a limit/],
} as const;

/** Runs a worker through a cause for each callback, and returns the warnings of the process. */
async function provokeReports(t: TestContext, work: Worker, options: ConsumeOptions) {
  const warnings: string[] = [];
  t.mock.method(process, 'emitWarning', (text: string) => warnings.push(text));
  const paid = { message: JSON.stringify(PAID), tags: ['paid'] };
  const expiry = { expired: ['c.1.1'] };
  const report = { ...expiry, skipped: 4, stopped: 'too many dead', warning: 'near a limit' };
  const { client } = await scriptedNode(t, {
    fetches: [
      deliver([1], 'c', paid),
      deliver([2], 'c', paid, report),
      deliver([3], 'c', paid, expiry),
    ],
    settle: deliver([], 'c', {}, expiry),
    other: (res) => json(res, 200, INFO),
  });
  const stop = new AbortController();
  await work(client, { ...options, signal: stop.signal }, ({ seq }) => {
    if (seq === 2) throw new Error('no luck');
    if (seq === 3) stop.abort();
  });
  return warnings.join('\n');
}

for (const [name, work] of Object.entries(WORKERS))
  describe(name, () => {
    for (const [option, [argument]] of Object.entries(REPORTS))
      it(`calls ${option}, and warns for each missing callback`, DEADLINE, async (t) => {
        const callback = t.mock.fn();
        const warnings = await provokeReports(t, work, { [option]: callback });
        assert.match(String(callback.mock.calls[0]?.arguments[0]), argument);
        for (const [other, [, warning]] of Object.entries(REPORTS))
          assert.equal(warning.test(warnings), other !== option, `${other} in: ${warnings}`);
      });

    for (const [options, expected] of [
      [{}, 1],
      [{ concurrency: 3 }, 3],
    ] as const)
      it(`runs ${expected} at once with ${JSON.stringify(options)}`, async (t) => {
        const { log, events } = await setUp(t);
        await events.append(new Array(5).fill(PAID));
        let running = 0;
        let peak = 0;
        const handle = async () => {
          peak = Math.max(peak, ++running);
          await waitFor('the other handlers', () => peak >= expected);
          await setImmediate();
          running -= 1;
        };
        await drain(log, (signal) => work(log, { ...options, signal }, handle));
        assert.equal(peak, expected);
      });

    it('fails an attempt after handlerTimeoutMs', DEADLINE, async (t) => {
      const { log } = await startWithJobs(t);
      const stop = new AbortController();
      const onError = (error: unknown) => stop.abort(error);
      await work(log, { handlerTimeoutMs: 1, onError, signal: stop.signal }, async () => {
        await once(t.signal, 'abort');
      });
      assert.equal(stop.signal.reason.name, 'TimeoutError');
    });

    it("rejects with the reason of the client's signal", DEADLINE, async (t) => {
      const stop = new AbortController();
      const log = clientOf([(await startWithJobs(t)).master], { signal: stop.signal });
      const worker = work(log, { signal: t.signal }, () => stop.abort(new Error('the reason')));
      await assert.rejects(worker, { message: 'the reason' });
    });
  });
