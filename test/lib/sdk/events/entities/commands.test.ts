/** The outcomes of commands: beside other writers, and beside other commands of their cycle. */
import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { describe, it } from 'node:test';
import * as openTelemetry from '@opentelemetry/api';
import { z } from 'zod';
import { MASTER_KINDS, startWithLag } from '../../../../../harness/sdk/client/layouts.ts';
import { clientOf, fakeNode } from '../../../../../harness/sdk/client/support.ts';
import {
  change,
  charge,
  DEFINITIONS,
  listOutcomes,
  move,
  openWallets,
  setUp,
  WALLET,
} from '../../../../../harness/sdk/entities/support.ts';
import { listAncestors, recordSpans } from '../../../../../harness/sdk/events/spans.ts';
import { setFaults } from '../../../../../harness/support/http/client.ts';
import { range } from '../../../../../harness/support/range.ts';
import { NEVER_MS } from '../../../../../harness/support/time.ts';
import { waitFor } from '../../../../../harness/support/wait.ts';
import { EventLog, event } from '../../../../../src/events.ts';

describe('a command', () => {
  it('gets the state and the version, and resolves with its seqs', async (t) => {
    const { wallets } = await setUp(t);
    const receipt = await wallets.decide('a', ({ cents }, version) => [
      change(cents),
      change(version),
    ]);
    assert.deepEqual(receipt, { seq: 2, count: 2, isDuplicate: false });
    assert.deepEqual(await wallets.load('a'), { state: { cents: 201 }, version: 3 });
  });

  it('appends nothing on an outdated state', async (t) => {
    const { events, wallets } = await setUp(t);
    await events.append(change(-50));
    await assert.rejects(wallets.decide('a', charge(80)), /no funds/);
  });

  for (const [name, reject] of Object.entries({
    null: () => null,
    'empty array': () => [],
    throw: assert.fail,
  })) {
    it(`reports no ${name} from an outdated state`, async (t) => {
      const { events, wallets } = await setUp(t);
      await events.append(change(50));
      const receipt = await wallets.decide('a', ({ cents }) =>
        cents < 150 ? reject() : change(-150),
      );
      assert.equal(receipt?.seq, 3);
    });
  }

  for (const kind of MASTER_KINDS) {
    it(`sees another client's event although the first node lags behind the ${kind} master`, async (t) => {
      const { nodes } = await startWithLag(t, kind, NEVER_MS);
      await openWallets(clientOf(nodes)).decide('a', () => change(100));
      assert.equal((await openWallets(clientOf(nodes)).decide('a', charge(100)))?.seq, 2);
    });
  }

  it('waits for the newest events if its only node is a member that lags', async (t) => {
    const { master, lagging } = await startWithLag(t, 'elected', 500);
    await openWallets(clientOf([master])).decide('a', () => change(100));
    assert.equal((await openWallets(clientOf([lagging])).decide('a', charge(100)))?.seq, 2);
  });

  it('waits for a majority, whatever DEFAULT_W is', async (t) => {
    const { master, inSync } = await startWithLag(t, 'fixed', NEVER_MS, { DEFAULT_W: 1 });
    await setFaults(inSync, { delayMs: 300 });
    await openWallets(clientOf([master])).decide('a', () => change(1));
    assert.equal((await clientOf([inSync]).read({ readConcern: 'local' })).length, 1);
  });

  it('throws and names the missing tag if an event matches none of its entities', async (t) => {
    const { log, wallets } = await setUp(t);
    await assert.rejects(
      wallets.decide('a', () => [change(-1), change(1, 'b')]),
      /^TypeError: the event 'changed' .* lacks the tag 'wallet:a'/,
    );
    assert.equal(log.lastWritten, 1);
  });

  it("evolves with the output of the event's schema, which may be asynchronous", async (t) => {
    const { log } = await setUp(t);
    const schema = z.object({ cents: z.number().transform(async (cents) => 2 * cents) });
    const events = new EventLog(log, { doubled: event(schema) });
    const open = () =>
      events.entity({
        tags: () => ['doubled'],
        initial: () => 0,
        evolve: (sum, { cents }) => sum + cents,
      });
    const sums = open();
    await sums.decide('x', () => ({ type: 'doubled', cents: 1 }));
    assert.deepEqual([(await sums.load('x')).state, (await open().load('x')).state], [2, 2]);
  });

  it('closes its request when its signal aborts, and the next command starts', async (t) => {
    let closed = 0;
    const node = await fakeNode(t, (res) => res.on('close', () => closed++), {
      timeoutMs: NEVER_MS,
    });
    const wallets = openWallets(node.client, { maxWaiting: 1 });
    for (const count of [1, 2]) {
      const end = new AbortController();
      const deciding = wallets.decide('a', charge(1), { signal: end.signal });
      await waitFor('a request', () => node.seen.length === count);
      end.abort(new Error('enough'));
      await assert.rejects(deciding, /enough/);
      await waitFor('its end', () => closed === count);
    }
  });
});

describe('concurrent commands', () => {
  it('run in call order, with one append and no read', async (t) => {
    const { log, wallets } = await setUp(t);
    const calls = [t.mock.method(log, 'append'), t.mock.method(log, 'readCurrent')];
    const outcomes = await listOutcomes(
      [60, 60, 30].map((cents) => wallets.decide('a', charge(cents))),
    );
    assert.deepEqual(outcomes, [2, 'no funds', 3]);
    assert.deepEqual(
      calls.map(({ mock }) => mock.callCount()),
      [1, 0],
    );
  });

  it('report no outcome that depends on a command which is not stored', async (t) => {
    const { log, wallets } = await setUp(t);
    t.mock.method(log, 'append', () => Promise.reject(new Error('failed')), { times: 1 });
    const outcomes = await listOutcomes(
      [60, 60].map((cents) => wallets.decide('a', charge(cents))),
    );
    assert.deepEqual(outcomes, ['failed', 2]);
  });

  const FAILURES: Record<string, [RegExp, (end: AbortController) => unknown]> = {
    throws: [/mine/, () => assert.fail('mine')],
    aborts: [/mine/, (end) => [end.abort(new Error('mine'))].map(() => change(-90))],
    'returns nothing': [/a decision must be/, () => {}],
    'is asynchronous': [/must be synchronous/, async () => assert.fail()],
    'fails its schema': [/fails its schema/, () => [change(-90), change(0.5)]],
    'has an invalid tag': [/"wallet:b c" .* is invalid/, () => move(90, 'a', 'b c')],
    'is too large': [/content-too-large/, () => ({ ...change(-90), note: 'x'.repeat(30_000) })],
    'does not fit into the log': [/log-full/, () => ({ ...change(-90), note: 'x'.repeat(15_000) })],
    'has too many events': [/10000/, () => range(0, 10_000).map(() => change(-1))],
  };
  for (const [name, [error, decider]] of Object.entries(FAILURES)) {
    it(`succeed beside one that ${name}`, async (t) => {
      const { wallets } = await setUp(t, {}, { MAX_MESSAGE_BYTES: 20_000, MAX_LOG_BYTES: 10_000 });
      const end = new AbortController();
      const [first, failed, last] = await listOutcomes([
        wallets.decide('a', charge(10)),
        wallets.decide('a', () => decider(end) as never, { signal: end.signal }),
        wallets.decide('a', charge(90)),
      ]);
      assert.deepEqual([first, last], [2, 3]);
      assert.match(`${failed}`, error);
    });
  }

  it('keep their order across cycles of limited size', async (t) => {
    const { wallets } = await setUp(t);
    const calls = range(0, 299).map(() =>
      wallets.decide('a', () => range(1, 10).map(() => change(1))),
    );
    assert.deepEqual(
      await listOutcomes(calls),
      range(0, 299).map((at) => 2 + 10 * at),
    );
  });

  it('run in the async context of their calls', async (t) => {
    const { wallets } = await setUp(t);
    const storage = new AsyncLocalStorage<number>();
    const decide = () => wallets.decide('a', () => change(storage.getStore() ?? 0));
    await Promise.all([1, 20].map((cents) => storage.run(cents, decide)));
    assert.equal((await wallets.load('a')).state.cents, 121);
  });

  it('each store their own trace', async (t) => {
    const listSpans = recordSpans(t);
    const { log } = await setUp(t);
    const wallets = new EventLog(log, DEFINITIONS, { openTelemetry }).entity(WALLET);
    const tracer = openTelemetry.trace.getTracer('test');
    await Promise.all(
      [2, 3].map((seq) =>
        tracer.startActiveSpan(`request ${seq}`, (span) =>
          wallets.decide('a', charge(1)).finally(() => span.end()),
        ),
      ),
    );
    for (const seq of [2, 3]) {
      const { message } = await log.get(seq);
      const span = listSpans().find((one) => message.includes(one.spanContext().spanId));
      assert.equal(span?.attributes['messaging.message.id'], `${seq}`);
      assert.deepEqual(listAncestors(listSpans(), span), [`request ${seq}`, 'send changed']);
    }
  });
});

describe('decideAcross', () => {
  it('gets states and versions in the order of its ids', async (t) => {
    const { wallets } = await setUp(t);
    await wallets.decideAcross(['b', 'a'], ([b, a], versions) => {
      assert.deepEqual([b.cents, a.cents, versions], [0, 100, [0, 1]]);
      return move(30, 'a', 'b');
    });
    assert.deepEqual((await wallets.load('b')).state, { cents: 30 });
  });

  it('appends nothing if an entity that it has only read is outdated', async (t) => {
    const { events, wallets } = await setUp(t);
    await wallets.load('b');
    await events.append(change(1, 'b'));
    assert.equal(
      await wallets.decideAcross(['a', 'b'], ([, b]) => (b.cents > 0 ? null : change(1))),
      null,
    );
  });

  for (const length of [1, 240]) {
    it(`finishes transfers in both directions around a ring of 50 ids of length ${length}`, async (t) => {
      const { log, wallets } = await setUp(t);
      const idAt = (at: number) => `${at % 50}`.padEnd(length, '%');
      const pairs = range(0, 49).flatMap(
        (at) =>
          [
            [idAt(at), idAt(at + 1)],
            [idAt(at + 1), idAt(at)],
          ] as const,
      );
      await Promise.all(pairs.map((ids) => wallets.decideAcross(ids, () => move(1, ...ids))));
      assert.equal(log.lastWritten, 101);
      assert.deepEqual(await wallets.load(idAt(7)), { state: { cents: 0 }, version: 4 });
    });
  }

  it('fails no other command if its filter is too long for a request', async (t) => {
    const { wallets } = await setUp(t);
    const ids = ['a', ...range(1, 31).map((at) => `${at}`.padEnd(240, '%'))];
    const outcomes = await listOutcomes([
      wallets.decideAcross(ids, () => null),
      wallets.decide('a', charge(1)),
    ]);
    assert.match(outcomes.join(), /^431 .*,2$/);
  });

  it('is overtaken by no later command of its entities', async (t) => {
    const { wallets } = await setUp(t);
    const outcomes = await listOutcomes([
      wallets.decide('b', () => change(1, 'b')),
      wallets.decideAcross(['a', 'b'], () => move(100, 'a', 'b')),
      wallets.decide('a', charge(1)),
    ]);
    assert.deepEqual(outcomes, [2, 3, 'no funds']);
  });

  it('fails no command of another entity if one of its own has an invalid event', async (t) => {
    const { log, wallets } = await setUp(t);
    await log.append('text', { tags: ['wallet:b'] });
    const outcomes = await listOutcomes([
      wallets.decideAcross(['a', 'b'], () => null),
      wallets.decide('a', charge(1)),
    ]);
    assert.deepEqual(outcomes, ['the event at seq 2 is not JSON', 3]);
  });
});
