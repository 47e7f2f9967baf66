/** The recipes of docs/build/job-life.md, in two copies of the converter whose first node lags. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { describe, it, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Tools } from '../../../examples/converter/converter.mts';
import { startWithLag } from '../../../harness/sdk/client/layouts.ts';
import { clientOf } from '../../../harness/sdk/client/support.ts';
import { CommandRun } from '../../../harness/support/command.ts';
import { setFaults } from '../../../harness/support/http/client.ts';
import type { Environment } from '../../../harness/support/nodes/local.ts';
import { range } from '../../../harness/support/range.ts';
import { NEVER_MS } from '../../../harness/support/time.ts';
import { waitFor } from '../../../harness/support/wait.ts';
import { PermanentError } from '../../../src/client.ts';
import { openConverter, readHistory } from './converter.ts';

const LAG_MS = 25;
/** Of one queue, in both copies. One copy may prefetch a short queue, so that only its half runs. */
const HANDLERS = 8;
const WORKER = `${import.meta.dirname}/crashing-worker.ts`;
const TOOLS: Tools = {
  convertPage: async (_id, page) => `p${page}`,
  merge: async (texts) => texts.join(),
};

async function hang(signal: AbortSignal): Promise<never> {
  if (!signal.aborted) await once(signal, 'abort');
  throw signal.reason;
}

async function setUp(t: TestContext, environment: Environment = {}) {
  const stop = new AbortController();
  const workers: Promise<unknown>[] = [];
  // Before the nodes stop.
  t.after(() => {
    stop.abort();
    return Promise.allSettled(workers);
  });
  const { nodes, lagging } = await startWithLag(t, 'fixed', LAG_MS, environment);
  const connect = () => clientOf(nodes, { signal: t.signal });
  const log = connect();
  const web = openConverter(log, TOOLS);
  const startCopies = (tools: Partial<Tools> = {}) => {
    for (const _ of [1, 2])
      workers.push(openConverter(connect(), { ...TOOLS, ...tools }).runWorkers(stop.signal));
  };
  const load = async (id: string) => (await web.watch(id, t.signal).next()).value;
  const awaitStatus = (id: string, status: string) =>
    waitFor(`${id} to be ${status}`, async () => (await load(id))?.status === status);
  const awaitIdle = () =>
    waitFor('empty queues', async () => {
      const consumers = await log.consumers();
      return (
        consumers.length === 2 && consumers.every((c) => c.backlog + c.inFlight + c.dead === 0)
      );
    });
  return { nodes, lagging, log, web, startCopies, load, awaitStatus, awaitIdle };
}

describe('status and result', { concurrency: true }, () => {
  it('old jobs expire under a retention, and new ones get their result', async (t) => {
    const { web, startCopies, load, awaitStatus } = await setUp(t, {
      RETAIN_MESSAGES: 30,
      RETAIN_MS: 0,
    });
    await web.upload('d1', 3, 'bulk');
    assert.equal(await web.upload('d1', 3, 'bulk'), null);
    assert.equal((await load('d1'))?.status, 'queued');
    startCopies();
    for (const id of range(1, 6).map((number) => `d${number}`)) {
      await web.upload(id, 3, 'bulk');
      await awaitStatus(id, 'done');
      assert.equal((await load(id))?.result, 'p1,p2,p3');
    }
    await awaitStatus('d1', 'unknown');
    assert.deepEqual(await load('d1'), { status: 'unknown', pages: 0, texts: new Map() });
    assert.equal(await web.cancel('d1'), null);
  });

  it('a job of an expired document becomes a dead letter, whether it ran or waited', async (t) => {
    const { log, web, startCopies } = await setUp(t);
    t.mock.method(process, 'emitWarning', () => {});
    const hasExpired = Promise.withResolvers<string>();
    const convertPage = t.mock.fn(() => hasExpired.promise);
    startCopies({ convertPage });
    const receipt = await web.upload('a', 10, 'bulk');
    await waitFor('running jobs', () => convertPage.mock.callCount() >= 4);
    await log.trim((receipt?.seq ?? 0) + 1);
    hasExpired.resolve('late');
    await waitFor('dead letters', async () => {
      const retrying = await log.pendingMessages('convert-bulk', { state: 'retrying' });
      if (retrying.length > 0) await log.retryMessages('convert-bulk', retrying);
      return (await log.consumer('convert-bulk')).dead === 10;
    });
    for (const { error } of await log.deadLetters('convert-bulk'))
      assert.match(`${error}`, /has expired/);
    assert(convertPage.mock.callCount() <= HANDLERS, 'a waiting job has run');
    assert.deepEqual(new Set(await readHistory(log, 'a')), new Set(['started']));
  });

  it('a step that fails for good ends its document, and stops the other pages', async (t) => {
    const { web, startCopies, load, awaitIdle } = await setUp(t);
    t.mock.method(process, 'emitWarning', () => {});
    startCopies({
      convertPage: (_id, page, signal) =>
        page === 2 ? Promise.reject(new PermanentError('unreadable')) : hang(signal),
    });
    await web.upload('a', 3, 'urgent');
    await awaitIdle();
    const { status, result } = (await load('a')) ?? {};
    assert.deepEqual([status, result], ['failed', 'unreadable']);
  });
});

describe('cancellation', { concurrency: true }, () => {
  it('skips a queued job', async (t) => {
    const { log, web, startCopies, awaitIdle } = await setUp(t);
    await web.upload('a', 3, 'bulk');
    await web.cancel('a');
    startCopies();
    await awaitIdle();
    assert.deepEqual(await readHistory(log, 'a'), ['uploaded', 'cancelled']);
    assert.deepEqual((await log.read({ tags: ['page-due'] })).messages, []);
  });

  it('aborts the running jobs of other processes, and skips the waiting ones', async (t) => {
    const { log, web, startCopies, awaitIdle } = await setUp(t);
    const signals: AbortSignal[] = [];
    startCopies({
      convertPage: (_id, _page, signal) => {
        signals.push(signal);
        return hang(signal);
      },
    });
    await web.upload('a', 20, 'bulk');
    await waitFor('running jobs', () => signals.length >= 4);
    await web.cancel('a');
    await awaitIdle();
    assert(signals.length <= HANDLERS, 'a waiting job has run');
    assert(signals.every(({ aborted }) => aborted));
    assert.equal((await readHistory(log, 'a')).at(-1), 'cancelled');
  });

  it('returns a receipt if and only if the log ends the document as cancelled', async (t) => {
    const { log, web, startCopies, awaitIdle, awaitStatus } = await setUp(t);
    const results = new Map<string, Promise<unknown[]>>();
    const cancelTwice = (id: string) => {
      if (!results.has(id)) results.set(id, Promise.all([web.cancel(id), other.cancel(id)]));
    };
    const other = openConverter(log, TOOLS);
    // Two cancellations race with each step of a job, and with each other.
    const moments = ['upload', 'page', 'merge', 'end', 'done'];
    const cancelAt = (moment: string, id: string) => id.startsWith(moment) && cancelTwice(id);
    startCopies({
      async convertPage(id) {
        cancelAt('page', id);
        return id;
      },
      async merge([id = '']) {
        cancelAt('merge', id);
        void sleep(Number(id.split('-')[1]) % 4).then(() => cancelAt('end', id));
        return id;
      },
    });
    const ids = range(1, 12).flatMap((number) => moments.map((moment) => `${moment}-${number}`));
    for (const id of ids) {
      await web.upload(id, 2, 'bulk');
      if (id.startsWith('done')) await awaitStatus(id, 'done');
      if (/^(?:upload|done)/.test(id)) cancelTwice(id);
    }
    await waitFor('all cancellations', () => results.size === ids.length);
    await awaitIdle();
    const endings = new Set<string>();
    for (const [id, result] of results) {
      const receipts = (await result).filter((receipt) => receipt !== null);
      const history = await readHistory(log, id);
      const ending = history.slice(history.findIndex((name) => /done|cancelled/.test(name))).join();
      assert.equal(ending, ['done', 'cancelled'][receipts.length], id);
      endings.add(ending);
    }
    assert.equal(endings.size, 2);
  });
});

describe('fan-out and join', { concurrency: true }, () => {
  const crashes = { 'after it has recorded the last page': 'merge-due', 'during the merge': '' };
  for (const [moment, CRASH_AFTER] of Object.entries(crashes)) {
    it(`merges once if a worker is killed ${moment}`, async (t) => {
      const { nodes, log, web, startCopies, load, awaitIdle } = await setUp(t);
      await web.upload('a', 12, 'bulk');
      const NODES = nodes.map(({ url }) => url).join();
      const { signal, errors } = await new CommandRun(t, [process.execPath, WORKER], {
        NODES,
        CRASH_AFTER,
      }).ended;
      assert.equal(signal, 'SIGKILL', errors);
      const merge = t.mock.fn(TOOLS.merge);
      startCopies({ merge });
      await awaitIdle();
      const history = (await readHistory(log, 'a')).filter((name) => name !== 'started');
      assert.deepEqual(history, ['uploaded', ...Array(12).fill('converted'), 'merge-due', 'done']);
      assert.equal(merge.mock.callCount(), 1);
      assert.equal(
        (await load('a'))?.result,
        range(1, 12)
          .map((page) => `p${page}`)
          .join(),
      );
    });
  }

  it('records a page once if its job runs again before the last page', async (t) => {
    const { log, web, startCopies, awaitIdle } = await setUp(t);
    const lastPage = Promise.withResolvers<string>();
    const convertPage = t.mock.fn(async (_id: string, page: number) =>
      page === 2 ? lastPage.promise : 'p1',
    );
    startCopies({ convertPage });
    await web.upload('a', 2, 'bulk');
    await waitFor('page 1', async () => (await readHistory(log, 'a')).includes('converted'));
    const [job = ''] = (await log.read({ tags: ['page-due'] })).messages;
    await log.append(job, { tags: ['to:bulk'] });
    await waitFor(
      'the repeat',
      async () =>
        convertPage.mock.callCount() === 3 && (await log.consumer('convert-bulk')).inFlight === 1,
    );
    lastPage.resolve('p2');
    await awaitIdle();
    const history = (await readHistory(log, 'a')).filter((name) => name !== 'started');
    assert.deepEqual(history, ['uploaded', 'converted', 'converted', 'merge-due', 'done']);
  });
});

describe('progress', { concurrency: true }, () => {
  function startViewer(converter: ReturnType<typeof openConverter>, signal: AbortSignal) {
    const statuses: string[] = [];
    const ended = (async () => {
      for await (const { status } of converter.watch('a', signal)) statuses.push(status);
    })();
    const awaitStatus = (status: string) => waitFor(status, () => statuses.at(-1) === status);
    return { statuses, ended, awaitStatus };
  }

  it('shows an expiry in an idle log, and ends without an error when its viewer leaves', async (t) => {
    const { log, web } = await setUp(t);
    await web.upload('a', 1, 'bulk');
    const left = new AbortController();
    const viewer = startViewer(web, AbortSignal.any([left.signal, t.signal]));
    await waitFor("the tail's first batch", () => viewer.statuses.length >= 2);
    await log.trim(2);
    await viewer.awaitStatus('unknown');
    left.abort();
    await viewer.ended;
  });

  it("shows a change that its tail's node lacks", async (t) => {
    const { nodes, lagging, web } = await setUp(t);
    await web.upload('a', 1, 'bulk');
    const log = clientOf(nodes, { signal: t.signal });
    const stuck = clientOf([lagging], { tailCheckMs: NEVER_MS, onRetry() {} });
    log.tailBatches = (options) => stuck.tailBatches(options);
    const viewer = startViewer(openConverter(log, TOOLS), t.signal);
    await waitFor("the tail's first batch", () => viewer.statuses.length >= 2);
    await setFaults(lagging, { errorRate: 1 });
    await web.cancel('a');
    await viewer.awaitStatus('cancelled');
  });
});

describe('priority', { concurrency: true }, () => {
  for (const [full, other] of [
    ['bulk', 'urgent'],
    ['urgent', 'bulk'],
  ] as const) {
    it(`a job in ${other} waits for none of 5,000 jobs in ${full}`, async (t) => {
      const { log, web, startCopies, awaitStatus } = await setUp(t);
      const unblocked = Promise.withResolvers<string>();
      let blocked = 0;
      await Promise.all(range(1, 52).map((number) => web.upload(`${number}`, 99, full)));
      startCopies({
        async convertPage(id) {
          if (id === 'other') return id;
          blocked += 1;
          return unblocked.promise;
        },
      });
      await waitFor(
        'a full queue',
        async () => blocked === HANDLERS && (await log.consumer(`convert-${full}`)).backlog >= 5000,
      );
      await web.upload('other', 10, other);
      await awaitStatus('other', 'done');
      assert.equal(blocked, HANDLERS);
      unblocked.resolve('text');
    });
  }
});
