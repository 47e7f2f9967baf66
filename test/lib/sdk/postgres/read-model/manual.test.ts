/** Runs the read models of docs/build/events.md and of the shop through failures and deploys. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { createRequire, isBuiltin } from 'node:module';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { transformSync } from 'esbuild';
import { z } from 'zod';
import { writeAtomically } from '../../../../../examples/shop/src/files.ts';
import { findExcerpt, runCode } from '../../../../../harness/manual/excerpts.ts';
import { textOf } from '../../../../../harness/manual/pages.ts';
import { setUp } from '../../../../../harness/sdk/events/support.ts';
import { newDirectory } from '../../../../../harness/support/directory.ts';
import { waitFor } from '../../../../../harness/support/wait.ts';
import { LogResetError } from '../../../../../src/client.ts';
import { EventLog, event } from '../../../../../src/events.ts';

const skip = !isBuiltin('node:sqlite') && 'this Node has no node:sqlite';

describe("the manual's read model in SQLite", { skip }, () => {
  async function setUpModel(t: TestContext, file = ':memory:') {
    const { DatabaseSync } = createRequire(import.meta.url)('node:sqlite');
    const db = new DatabaseSync(file);
    const { log } = await setUp(t);
    const events = new EventLog(log, { 'seat-booked': event<{ seat: string; cents: number }>() });
    const readSeats = () => db.prepare('SELECT group_concat(seat) AS seats FROM sales').get().seats;
    const follow = () =>
      runCode(findExcerpt('docs/build/events.md', 'Read models', 'tailBatches'), { db, events });
    return {
      db,
      follow,
      readSeats,
      start: () => void follow().catch((error: Error) => assert(t.signal.aborted, error)),
      book: (seat: string) => events.append({ type: 'seat-booked', seat, cents: 450 }),
      waitForSeat: (seat: string) => waitFor(`seat ${seat}`, () => readSeats()?.includes(seat)),
    };
  }

  it('applies each event once while two copies run', async (t) => {
    const { start, book, waitForSeat, readSeats } = await setUpModel(t);
    start();
    start();
    for (const seat of 'abcde') await book(seat).then(() => waitForSeat(seat));
    assert.equal(readSeats(), 'a,b,c,d,e');
  });

  it('repeats a whole batch after one of its statements has failed', async (t) => {
    const { db, follow, start, book, waitForSeat, readSeats } = await setUpModel(t);
    db.exec("CREATE TABLE sales (seat TEXT CHECK (seat <> 'b'), cents INTEGER)");
    for (const seat of 'abc') await book(seat);
    await assert.rejects(follow(), /CHECK constraint/);
    db.exec('PRAGMA ignore_check_constraints = true');
    start();
    await waitForSeat('c');
    assert.equal(readSeats(), 'a,b,c');
  });

  it('throws on a replaced log and keeps its rows, until both tables are dropped', async (t) => {
    const file = join(newDirectory(t), 'sales.db');
    await t.test('on the old log', async (t) => {
      const { start, book, waitForSeat } = await setUpModel(t, file);
      start();
      await book('a').then(() => waitForSeat('a'));
    });
    const { db, follow, start, book, waitForSeat, readSeats } = await setUpModel(t, file);
    await book('b');
    await assert.rejects(follow(), LogResetError);
    assert.equal(readSeats(), 'a');
    db.exec('DROP TABLE sales; DROP TABLE progress');
    start();
    await waitForSeat('b');
    assert.equal(readSeats(), 'b');
  });
});

describe("the shop's read model", () => {
  const SOURCE = textOf('examples/shop/src/read-model.ts').replace('export class', 'class');
  const order = event(z.object({ order: z.string(), cents: z.int() }));

  async function setUpShop(t: TestContext) {
    const { log } = await setUp(t);
    const file = join(newDirectory(t), 'orders.json');
    const events = new EventLog(log, {
      'order-placed': order,
      'order-paid': order,
      'order-cancelled': order,
      'mail-sent': order,
    });
    const append = (type: string, order: string, cents = 450) =>
      log.append(JSON.stringify({ type, order, cents }), { tags: [type] });
    await append('order-placed', 'o1');
    await append('order-paid', 'o1');

    /** Places an order, follows the log up to it, and returns the revenue. */
    async function followUntil(id: string, source = SOURCE): Promise<number> {
      await append('order-placed', id);
      const scope = { existsSync, readFileSync, LogResetError, writeAtomically };
      const ReadModel = await runCode(
        transformSync(source, { loader: 'ts' }).code,
        scope,
        'ReadModel',
      );
      const model = new ReadModel(file);
      const stop = new AbortController();
      const isDone = () => stop.signal.aborted || model.view().orders[0]?.id === id;
      const tasks = [model.follow(events, stop.signal), waitFor(`order ${id}`, isDone)];
      await Promise.race(tasks).finally(() => stop.abort());
      return model.view().revenueCents;
    }
    return { append, followUntil };
  }

  it('gets the earlier events of an added type', async (t) => {
    const { followUntil } = await setUpShop(t);
    assert.equal(await followUntil('o2', SOURCE.replace("'order-paid', ", '')), 0);
    assert.equal(await followUntil('o3'), 450);
  });

  it('stops at an event of a wider schema, instead of skipping it for good', async (t) => {
    const { append, followUntil } = await setUpShop(t);
    await append('order-placed', 'o2', 0.5);
    await assert.rejects(followUntil('o3'), { name: 'InvalidEventError', seq: 3 });
  });
});
