/** A new `commandId` needs no lookup, and a repeat is never missed. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { change, charge, openWallets, setUp } from '../../../../../harness/sdk/entities/support.ts';
import { range } from '../../../../../harness/support/range.ts';
import type { ReplicatedLogClient } from '../../../../../src/client.ts';
import { buildIdTag } from '../../../../../src/lib/sdk/events/entities/command-tags.ts';
import {
  SEEN_IDS_BYTES_MAX,
  SeenIds,
} from '../../../../../src/lib/sdk/events/entities/seen-ids.ts';

const DUPLICATE = { seq: 2, count: 1, isDuplicate: true };
const buildTag = (id: unknown) => buildIdTag(['wallet:a'], `${id}`) as string;

/** Stores a command as another process would. Each test needs its own id, because a process remembers those that it has sent. */
function storeElsewhere(log: ReplicatedLogClient, id: string, message = JSON.stringify(change(1))) {
  return log.append(message, { tags: ['changed', 'wallet:a', buildTag(id)] });
}

it('a new commandId of a cached entity needs no read', async (t) => {
  const { log, wallets } = await setUp(t);
  const { mock } = t.mock.method(log, 'readCurrent');
  for (const id of range(1, 10)) await wallets.decide('a', charge(1), { commandId: `new ${id}` });
  assert.equal(mock.callCount(), 0);
});

describe("the repeat of another process's command", () => {
  for (const [name, decider] of Object.entries<() => ReturnType<typeof change> | null>({
    'returns an event': () => change(1),
    'returns null': () => null,
    throws: () => assert.fail('outdated'),
    'returns too large an event': () => ({ ...change(1), note: 'x'.repeat(2000) }),
  })) {
    it(`is a duplicate if its decider ${name} on an outdated state`, async (t) => {
      const { log, wallets } = await setUp(t, {}, { MAX_MESSAGE_BYTES: 1000 });
      await storeElsewhere(log, t.name);
      assert.deepEqual(await wallets.decide('a', decider, { commandId: t.name }), DUPLICATE);
    });
  }

  for (const [name, options, message] of [
    ['cached', {}, undefined],
    ['evicted', { maxCached: 1 }, undefined],
    ['skipped', { onInvalid() {} }, 'invalid'],
  ] as const) {
    it(`runs no decider once its event is ${name}`, async (t) => {
      const { log, wallets } = await setUp(t, options);
      await storeElsewhere(log, t.name, message);
      for (const id of 'aab') await wallets.load(id);
      const decider = t.mock.fn(() => change(1));
      assert.deepEqual(
        await wallets.decideAcross(['b', 'a'], decider, { commandId: t.name }),
        DUPLICATE,
      );
      assert.equal(decider.mock.callCount(), 0);
    });
  }

  it('is a new command if its event precedes from', async (t) => {
    const { log } = await setUp(t);
    await storeElsewhere(log, t.name);
    const wallets = openWallets(log, { from: 3 });
    await wallets.load('a');
    assert.equal((await wallets.decide('a', () => change(1), { commandId: t.name }))?.seq, 3);
  });
});

it('a repeat is a duplicate after a lost response', async (t) => {
  const { log, wallets } = await setUp(t);
  const append = log.append.bind(log);
  t.mock.method(log, 'append', (...args: Parameters<typeof append>) =>
    append(...args).then(() => assert.fail('lost')),
  );
  const send = () => wallets.decide('a', charge(1), { commandId: t.name });
  await assert.rejects(send(), /lost/);
  for (const _ of range(1, 3)) assert.deepEqual(await send(), DUPLICATE);
});

it('a repeat is a duplicate after 21,000 other commands', async (t) => {
  const { wallets } = await setUp(t);
  const send = (id: number) => wallets.decide('a', () => change(1), { commandId: `many ${id}` });
  await Promise.all(range(0, 21_000).map(send));
  assert.deepEqual(await send(0), DUPLICATE);
});

it('an evicted entity clears its filter', async (t) => {
  const { wallets } = await setUp(t, { maxCached: 1 });
  const added = t.mock.method(SeenIds.prototype, 'add').mock;
  await wallets.decide('a', charge(1), { commandId: t.name });
  for (const id of 'bc') await wallets.load(id);
  const filter = added.calls[0]?.this as SeenIds;
  assert.equal(filter.mayHave(buildTag(t.name)), false);
});

describe('the filter', () => {
  const TAGS = range(1, 10_000).map(buildTag);

  it('has under 5 % of false hits with its share of the memory for 100 million ids', () => {
    const filter = new SeenIds({ bytes: Math.floor((SEEN_IDS_BYTES_MAX * TAGS.length) / 100e6) });
    filter.add(TAGS);
    assert(range(1, 10_000).filter((id) => filter.mayHave(buildTag(-id))).length < 500);
  });

  for (const bytes of [0, 1001, 100_000]) {
    it(`misses no id, and stays within a budget of ${bytes} bytes, which it returns`, () => {
      const budget = { bytes };
      const filter = new SeenIds(budget);
      filter.add(TAGS);
      assert(TAGS.every((tag) => filter.mayHave(tag)));
      assert(budget.bytes >= 0);
      filter.clear();
      assert.equal(budget.bytes, bytes);
    });
  }
});
