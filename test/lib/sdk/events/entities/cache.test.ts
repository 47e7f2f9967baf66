/** The cached state: what it saves, and when it must not be used. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { listReadStarts } from '../../../../../harness/sdk/client/decide/support.ts';
import { clientOf, collected, rejectWith } from '../../../../../harness/sdk/client/support.ts';
import {
  change,
  charge,
  DEFINITIONS,
  listOutcomes,
  openWallets,
  setUp,
  WALLET,
} from '../../../../../harness/sdk/entities/support.ts';
import { drain } from '../../../../../harness/sdk/events/support.ts';
import { copyDirectory, newDirectory } from '../../../../../harness/support/directory.ts';
import { startProxy } from '../../../../../harness/support/http/http-proxy.ts';
import {
  newDiskCluster,
  startElected,
  startRecovered,
} from '../../../../../harness/support/nodes/local.ts';
import { range } from '../../../../../harness/support/range.ts';
import { NEVER_MS } from '../../../../../harness/support/time.ts';
import { DEADLINE_MS } from '../../../../../harness/support/wait.ts';
import { EventLog } from '../../../../../src/events.ts';

const LONG_HISTORY = range(1, 2500).map(() => change(1));

describe('the cache', () => {
  it('keeps the maxCached most recently used entities', async (t) => {
    const initial = t.mock.fn(WALLET.initial);
    const { wallets } = await setUp(t, { initial, maxCached: 2 });
    for (const id of 'bacab') await wallets.load(id);
    assert.equal(initial.mock.calls.map((call) => call.arguments[0]).join(''), 'abcb');
  });

  it('reads a long history once, also for a command across it and a new entity', async (t) => {
    const { events, nodes } = await setUp(t);
    await events.append(LONG_HISTORY);
    const proxy = await startProxy(t, (path) => nodes[0]?.url + path);
    const wallets = openWallets(clientOf([proxy]));
    await wallets.load('a');
    await wallets.decideAcross(['a', 'b'], () => null);
    const reads = proxy.reads.filter((path) => path.includes('wallet%3Aa'));
    assert.deepEqual(listReadStarts({ reads }), [1, 2502, 2502]);
  });

  it('keeps the progress of an aborted first load', async (t) => {
    const { log, events } = await setUp(t);
    await events.append(LONG_HISTORY);
    const end = new AbortController();
    let count = 0;
    const wallets = openWallets(log, {
      evolve(...args) {
        if (++count === 10) end.abort();
        return WALLET.evolve(...args);
      },
    });
    await assert.rejects(wallets.load('a', { signal: end.signal }), { name: 'AbortError' });
    await wallets.decide('a', ({ cents }) => change(-cents));
    assert.deepEqual([(await wallets.load('a')).state.cents, count], [0, 2502]);
  });

  it('survives a failover, through which a command waits', async (t) => {
    const [members, master] = await startElected(t);
    const initial = t.mock.fn(WALLET.initial);
    const wallets = openWallets(clientOf(members.nodes), { initial });
    for (const cents of [1, 2]) await wallets.decide('a', () => change(cents));
    await master.kill();
    await wallets.decide('a', charge(3), { commandId: 'c' });
    assert.deepEqual(await wallets.load('a'), { state: { cents: 0 }, version: 3 });
    assert.equal(initial.mock.callCount(), 1);
  });

  for (const restore of ['a copy', 'a new log']) {
    for (const count of [0, 1, 5]) {
      it(`is dropped after a restore to ${restore} that has grown by ${count} messages`, async (t) => {
        const cluster = newDiskCluster(t);
        const log = clientOf([await cluster.startRecovered()], { signal: t.signal });
        const master = cluster.node('master');
        const [writer, reader] = [openWallets(log), openWallets(log)];
        await log.append('kept');
        const backup = newDirectory(t);
        copyDirectory(master.directory, backup);
        await writer.decide('a', () => change(100));
        await reader.load('a');
        await master.stop();
        master.wipe();
        if (restore === 'a copy') copyDirectory(backup, master.directory);
        await cluster.startRecovered();
        for (const _ of range(1, count)) await log.append('other');
        assert.deepEqual(await reader.load('a'), { state: { cents: 0 }, version: 0 });
        await assert.rejects(writer.decide('a', charge(100)), /no funds/);
      });
    }
  }
});

describe('a trimmed log', () => {
  it('throws with and without a cached state, and names the option', async (t) => {
    const { log, wallets } = await setUp(t);
    await log.trim(2);
    const error = { name: 'TrimmedError', start: 2, message: /option beginsWith.*option from: 2/ };
    await assert.rejects(wallets.load('a'), error);
    await assert.rejects(
      openWallets(log).decide('a', () => change(1)),
      error,
    );
  });

  it('gives the same state with from, until the trim passes it', async (t) => {
    const { log, events } = await setUp(t);
    await events.append([change(20), change(3)]);
    const load = () => openWallets(log, { from: 3 }).load('a');
    for (const before of [2, 3]) {
      await log.trim(before);
      assert.deepEqual(await load(), { state: { cents: 3 }, version: 1 });
    }
    await log.trim(4);
    await assert.rejects(load(), { name: 'TrimmedError' });
  });
});

it('a from beyond the end of the log throws', async (t) => {
  const { log } = await setUp(t, { from: 2 });
  await assert.rejects(openWallets(log, { from: 3 }).load('a'), /^RangeError: from is 3/);
});

describe('a stored event of an unknown type', () => {
  const appendUnknown = ['{"type":"frozen"}', { tags: ['wallet:a'] }] as const;

  it('fails every later call', async (t) => {
    const { log, wallets } = await setUp(t);
    await log.append(...appendUnknown);
    for (const _ of [1, 2])
      await assert.rejects(wallets.decide('a', charge(1)), { name: 'InvalidEventError', seq: 2 });
  });

  it('costs a job one attempt, and makes no dead letter', async (t) => {
    const { log, events, wallets } = await setUp(t);
    await log.append(...appendUnknown);
    const upgraded = openWallets(log, { onInvalid() {} });
    const options = { types: ['changed'], retryMs: 1, onError() {} } as const;
    await drain(log, (signal) =>
      events.work(
        'jobs',
        { ...options, signal },
        { changed: ({ attempt }) => (attempt === 1 ? wallets : upgraded).load('a') },
      ),
    );
    assert.deepEqual(await log.deadLetters('jobs'), []);
  });

  it('is skipped by onInvalid, but counts in the version', async (t) => {
    const skipped: number[] = [];
    const { log, wallets } = await setUp(t, { onInvalid: (_, { seq }) => skipped.push(seq) });
    await log.append(...appendUnknown);
    await wallets.decide('a', charge(1));
    assert.deepEqual(
      [await wallets.load('a'), skipped],
      [{ state: { cents: 99 }, version: 3 }, [2]],
    );
  });
});

describe('the state', () => {
  it('is unaffected by changes in a decider or to a loaded copy', async (t) => {
    const { wallets } = await setUp(t);
    await wallets.decide('a', (state) => change(--state.cents));
    (await wallets.load('a')).state.cents = 0;
    assert.equal((await wallets.load('a')).state.cents, 199);
  });

  it('is not shared through the result of initial', async (t) => {
    const empty = { cents: 0 };
    const { wallets } = await setUp(t, { initial: () => empty });
    assert.equal((await wallets.load('b')).state.cents, 0);
  });

  it('is not shared if evolve returns the result of initial', async (t) => {
    const empty = { cents: 0 };
    const { events, wallets } = await setUp(t, {
      initial: () => empty,
      evolve: (state, event, id) => (event.cents === 0 ? empty : WALLET.evolve(state, event, id)),
    });
    await events.append([change(0), change(70)]);
    assert.deepEqual([(await wallets.load('a')).state.cents, empty.cents], [70, 0]);
  });

  it('is unaffected by an evolve that changes it and then throws', async (t) => {
    let failures = 2;
    const { events, wallets } = await setUp(t, {
      evolve(state, event, id) {
        WALLET.evolve(state, event, id);
        return event.cents === 13 && failures-- > 0 ? assert.fail('unlucky') : state;
      },
    });
    assert.deepEqual(
      await listOutcomes([13, 1].map((cents) => wallets.decide('a', () => change(cents)))),
      ['unlucky', 2],
    );
    assert.equal((await wallets.load('a')).state.cents, 101);
    await events.append(change(13));
    await assert.rejects(wallets.load('a'), /unlucky/);
    assert.equal((await wallets.load('a')).state.cents, 114);
  });

  for (const [result, error] of [
    [undefined, /returned undefined for 'changed'/],
    [Promise.resolve(), /must be synchronous/],
    [{ home: new URL('http://a') }, /instance of URL at home/],
  ] as const) {
    it(`is not stored if evolve causes ${error}`, async (t) => {
      const { log } = await setUp(t);
      const wallets = openWallets(log, { evolve: () => result as never });
      await assert.rejects(
        wallets.decide('b', () => change(1, 'b')),
        error,
      );
      assert.equal(log.lastWritten, 1);
    });
  }
});

describe('readCurrent', () => {
  it('yields the matches from a seq on, in batches of 1,000', async (t) => {
    const { log, events } = await setUp(t);
    await events.append([...LONG_HISTORY, change(1, 'b')]);
    const batches = await collected(log.readCurrent({ tags: ['wallet:a'], from: 2 }));
    assert.deepEqual(
      batches.map(({ entries }) => entries.length),
      [1000, 1000, 500],
    );
    assert.equal(batches[0]?.end, (await log.read({ last: 0 })).position);
  });

  it('begins at the start of a trimmed log with allowTrimmed, but throws for a trimmed from', async (t) => {
    const { log, events } = await setUp(t);
    await events.append(change(1));
    await log.trim(2);
    const tags = ['wallet:a'];
    const [batch] = await collected(log.readCurrent({ tags, allowTrimmed: true }));
    assert.deepEqual([batch?.start, batch?.entries.map(({ seq }) => seq)], [2, [2]]);
    await assert.rejects(collected(log.readCurrent({ tags, from: 1 })), { name: 'TrimmedError' });
  });

  it('starts over without waiting for the timeout of a node that hangs', async (t) => {
    const { nodes } = await setUp(t);
    let requests = 0;
    const proxy = await startProxy(t, (path) => (++requests === 1 ? null : nodes[0]?.url + path));
    const wallets = openWallets(clientOf([proxy], { timeoutMs: NEVER_MS }));
    assert.equal(
      (await wallets.load('a', { signal: AbortSignal.timeout(DEADLINE_MS) })).version,
      1,
    );
  });

  it('outlasts the wait of a linearizable read', async (t) => {
    const master = await startRecovered(t, []);
    await new EventLog(clientOf([master]), DEFINITIONS).append(change(1));
    const now = performance.now.bind(performance);
    let failures = 0;
    t.mock.method(performance, 'now', () => now() + failures * 6000);
    const proxy = await startProxy(t, (path, res) => {
      if (failures === 2) return master.url + path;
      failures += 1;
      rejectWith(503, 'not-linearizable')(res);
      return null;
    });
    assert.equal((await openWallets(clientOf([proxy])).load('a')).version, 1);
  });
});
