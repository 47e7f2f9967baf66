/** The JavaScript libraries with named tokens: the writer of an entry, `reads`, and a revocation. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { startWithTokens } from '../../harness/sdk/client/named-tokens.ts';
import { clientOf, collected, RecordedTail } from '../../harness/sdk/client/support.ts';
import { range } from '../../harness/support/range.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { type Entry, PermanentError } from '../../src/client.ts';
import { EventLog, event } from '../../src/events.ts';

const tags = ['order'];
const EVENTS = { paid: event(() => tags) };
const pick = (entry: Partial<Entry> | undefined) => ({ tags: entry?.tags, by: entry?.by });

async function takeFirst<Item>(items: AsyncIterable<Item>): Promise<Item | undefined> {
  for await (const item of items) return item;
  return undefined;
}

describe('with named tokens', { concurrency: true }, () => {
  it('each kind of entry has its writer in by, and not among its tags', async (t) => {
    const { log, as } = await startWithTokens(t);
    const client = as('mail');
    const events = new EventLog(client, EVENTS);
    await new EventLog(as('shop'), EVENTS).append({ type: 'paid' });
    const seen: Record<string, Partial<Entry> | undefined> = {
      get: await client.get(1),
      'get with w': await client.get(1, { w: 1 }),
      readAll: await takeFirst(client.readAll()),
      readCurrent: (await takeFirst(client.readCurrent({ tags })))?.entries[0],
      tail: await takeFirst(client.tail({ from: 1 })),
      tailBatches: (await takeFirst(client.tailBatches({ from: 1 })))?.entries[0],
      'typed readAll': await takeFirst(events.readAll({ tags })),
      'typed tail': await takeFirst(events.tail({ tags: ['~by:shop'], from: 1 })),
    };
    await client.decide({ tags }, (entries) => {
      seen.decide = entries[0];
      return null;
    });
    const onInvalid = (_: unknown, entry: Entry) => Object.assign(seen, { onInvalid: entry });
    await collected(new EventLog(client, { other: event() }).readAll({ tags, onInvalid }));
    const stop = new AbortController();
    const options = { tags: ['~by:shop'], signal: stop.signal, onWarning() {} };
    const working = events.work('w', options, {
      paid(job) {
        seen.work = job;
        throw new PermanentError('no');
      },
    });
    seen.deadLetters = await waitFor(
      'a dead letter',
      async () => seen.work && (await client.deadLetters('w'))[0],
    );
    [seen.pendingMessages] = await client.pendingMessages('w');
    stop.abort();
    await working;
    assert.equal(Object.keys(seen).length, 13);
    for (const [name, entry] of Object.entries(seen))
      assert.deepEqual(pick(entry), { tags: ['paid', 'order'], by: 'shop' }, name);

    await log.client.append('m', { tags: ['~by:shop'] });
    assert.deepEqual(Object.keys(await client.get(2)), ['seq', 'message', 'time']);
  });

  it('a condition may select a writer, but a decision cannot match one, nor can an entity', async (t) => {
    const { as } = await startWithTokens(t);
    const client = as('mail');
    const byShop = ['order', '~by:shop'];
    const unless = { tags: byShop, after: 0 };
    await client.append('m', { tags: byShop, unless });
    await as('shop').append('m', { tags, unless });
    await assert.rejects(client.append('m', { unless }), { name: 'ConflictError', seq: 2 });

    const claim = () => ({ message: 'm', tags: byShop });
    await assert.rejects(client.decide({ tags: byShop }, claim), /alternative without ~by:/);
    const mail = (entries: Entry[]) => ({ message: `${entries.length}`, tags: ['mailed'] });
    const receipt = await client.decide({ tags: [byShop, ['mailed']] }, mail);
    assert.equal((await client.get(receipt?.seq ?? 0)).message, '1');

    const rules = { tags: () => byShop, initial: () => 0, evolve: () => 0 };
    const entities = new EventLog(client, EVENTS).entity(rules);
    await assert.rejects(entities.load('a'), /cannot name a writer/);
  });

  it('a command, a result and a tick with 16 tags fail with the limit of 15', async (t) => {
    const { as } = await startWithTokens(t);
    const client = as('shop');
    const list = (count: number) => ['order', ...range(2, count).map(String)];
    const events = new EventLog(client, {
      command: event(() => list(14)),
      tick: event(() => list(13)),
    });
    const limit = /at most 15 tags/;
    const entities = events.entity({ tags: () => tags, initial: () => 0, evolve: () => 0 });
    const decide = (options = {}) => entities.decide('a', () => ({ type: 'command' }), options);
    await assert.rejects(decide({ commandId: 'c' }), limit);
    assert.equal((await decide())?.seq, 1);

    const times = { everyMs: 1000, since: new Date(Date.now() - 1500), onWarning() {} };
    await assert.rejects(
      events.schedule('s', times, () => ({ type: 'tick' })),
      limit,
    );

    const stop = new AbortController();
    const options = { maxAttempts: 1, signal: stop.signal, onWarning() {} };
    await client.consume('w', options, () => {
      stop.abort();
      return { message: 'm', tags: list(16) };
    });
    assert.match((await client.deadLetters('w'))[0]?.error ?? '', limit);
  });

  it('a token with reads serves filtered reads, and gets 403 from all other calls', async (t) => {
    const { as } = await startWithTokens(t);
    await new EventLog(as('shop'), EVENTS).append({ type: 'paid' });
    await as('shop').append('secret');
    const client = as('kim');
    for (let round = 0; round < 10; round += 1) {
      const pages = await Promise.all(range(1, 20).map(() => client.read({ tags })));
      assert.deepEqual(
        new Set(pages.map(({ messages }) => messages.join())),
        new Set(['{"type":"paid"}']),
      );
    }
    const events = new EventLog(client, EVENTS);
    assert.equal((await collected(events.readAll({ tags, types: ['paid'] }))).length, 1);
    assert.equal((await takeFirst(client.tailBatches({ tags })))?.entries.length, 1);
    const entities = events.entity({
      tags: () => tags,
      initial: () => 0,
      evolve: (sum) => sum + 1,
    });
    assert.equal((await entities.load('a')).state, 1);
    for (const call of [
      () => client.read(),
      () => client.get(1),
      () => client.tail().next(),
      () => client.tail({ tags: [tags, ['other']] }).next(),
      () => collected(events.readAll({ types: ['paid'] })),
      () => client.consumers(),
      () => client.consume('w', { tags }, () => {}),
      () => client.decide({ tags }, () => ({ message: 'm', tags })),
    ])
      await assert.rejects(call, { status: 403 }, String(call));
  });

  it('a tail with reads reports that the log has lost its position', async (t) => {
    const { as } = await startWithTokens(t);
    await as('shop').append(['a', 'b'], { tags: [tags, []] });
    const { position = '' } = await as('kim').read({ tags });
    const tail = as('kim').tail({ tags, after: position.replace(/^2/, '9'), signal: t.signal });
    await assert.rejects(tail.next(), { name: 'LogResetError', reason: 'cut', from: 3 });
  });

  it('a tail with reads survives a failover, and a revocation ends it and a worker with 401', async (t) => {
    const { log, file, as } = await startWithTokens(t, 3);
    const master = await log.master();
    const client = clientOf([master, ...log.nodes.filter((node) => node !== master)], {
      token: 'kim',
    });
    const tail = new RecordedTail(t, client, { tags, from: 1 });
    const worker = as('mail')
      .consume('w', { signal: t.signal, onWarning() {} }, () => {})
      .catch((error) => error.status);
    await as('shop').append('a', { tags, w: 'majority' });
    await tail.until(1);
    await master.kill();
    await as('shop').append('b', { tags, w: 'majority' });
    await tail.until(2);
    assert.equal((await collected(client.readAll({ tags }))).length, 2);
    file.keepOnly('shop');
    assert.equal(await worker, 401);
    assert.match(
      String(await waitFor('the end of the tail', () => tail.error)),
      /401 unauthorized/,
    );
  });
});
