/** When a gateway renews the streams by itself, with which lifetime, and what waits for that. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { apply, create } from '../../../harness/streams/support.ts';
import type { Command, Create } from '../../../src/lib/streams/commands.ts';
import { Sweeper } from '../../../src/lib/streams/expiry.ts';
import { Renewal } from '../../../src/lib/streams/renewal.ts';
import { StateMachine } from '../../../src/lib/streams/state-machine.ts';
import { Warnings } from '../../../src/lib/streams/warnings.ts';

const DAY_MS = 86_400_000;
const WAIT_MS = 60_000;
const ignore = () => {};
const log = { debug: ignore, info: ignore, warn: ignore, error: ignore };

/** All times are in days. A lifetime of 0 means never. */
interface Start {
  /** The lifetime or the terms of each stored stream. */
  readonly stored: readonly (number | Partial<Create>)[];
  readonly age: number;
  readonly lifetime: number;
  readonly logId?: string;
  readonly renewsLifetimes?: boolean;
}

function load({ stored, age, lifetime, logId = 'L', renewsLifetimes = false }: Start) {
  const machine = new StateMachine();
  for (const [index, one] of stored.entries()) {
    const terms = typeof one === 'number' ? { lifetimeMs: one * DAY_MS } : one;
    apply(machine, create(`/${index}`, terms), '', Date.now() - age * DAY_MS);
  }
  const written: Command[] = [];
  const write = async (command: Command) => {
    written.push(command);
    apply(machine, command, '', Date.now());
  };
  const replayed = { logId, machine, write };
  const options = { lifetimeMs: lifetime * DAY_MS, renewsLifetimes, log };
  return { replayed, options, written, renewal: new Renewal(replayed, new Warnings(log), options) };
}

describe('a starting gateway', () => {
  const logId = 'restored-1';
  // biome-ignore format: one row for each case
  const cases: [what: string, start: Start, renewedTo: number | null][] = [
    ['overdue streams', { stored: [7], age: 8, lifetime: 7 }, 7],
    ['overdue and permanent streams with --renew-lifetimes', { stored: [0, 7], age: 8, lifetime: 0, renewsLifetimes: true }, 0],
    ['a backup that is about to expire', { stored: [7], age: 7.6, lifetime: 7, logId }, 7],
    ['longer streams with --renew-lifetimes', { stored: [0, 30], age: 0, lifetime: 7, renewsLifetimes: true }, 7],
    ['an empty log', { stored: [], age: 0, lifetime: 0 }, null],
    ['streams with its own lifetime', { stored: [7], age: 6, lifetime: 7 }, null],
    ['streams that expired a minute ago', { stored: [7], age: 7.7 + 1 / 1440, lifetime: 7 }, null],
    ['a restored log that is in use', { stored: [7], age: 0.5, lifetime: 7, logId }, null],
    ['an old backup of permanent streams', { stored: [0], age: 8, lifetime: 0, logId }, null],
    ['streams with their own expiry', { stored: [{ ttl: 1 }, { expiresAt: 1 }], age: 8, lifetime: 0, logId }, null],
  ];
  for (const [what, start, days] of cases) {
    it(days === null ? `does not renew ${what}` : `renews ${what}, to ${days} days`, async () => {
      const { renewal, written } = load(start);
      await renewal.complete(WAIT_MS);
      assert.deepEqual(written, days === null ? [] : [{ op: 'renew', lifetimeMs: days * DAY_MS }]);
      assert.equal(renewal.isDue, false);
    });
  }

  it('rejects streams with another lifetime than its own', () => {
    for (const [lifetime, ...stored] of [
      [0, 7],
      [30, 7],
      [1, 7],
      [7, 0],
      [0, 0, 7],
      [7, 0, 7],
    ] as const) {
      const expected = { stored: stored.map((days) => days * DAY_MS) };
      assert.throws(() => load({ stored, age: 0, lifetime }), expected);
    }
  });
});

describe('a renewal', () => {
  const OVERDUE = { stored: [7], age: 8, lifetime: 7 };

  it('stays due if the log rejects it, and is retried', async (t) => {
    const { renewal, replayed, written } = load(OVERDUE);
    const write = t.mock.method(replayed, 'write');
    write.mock.mockImplementationOnce(() => Promise.reject(new Error('the log is full')));
    await assert.rejects(renewal.complete(WAIT_MS), /the log is full/);
    assert.equal(renewal.isDue, true);
    await renewal.complete(WAIT_MS);
    assert.deepEqual([written.length, renewal.isDue], [1, false]);
  });

  it('that the cluster delays gives its waiters 503, and is sent once', async (t) => {
    const { renewal, replayed } = load(OVERDUE);
    const write = t.mock.method(replayed, 'write', () => new Promise(ignore));
    await assert.rejects(renewal.complete(1), { status: 503 });
    await assert.rejects(renewal.complete(1), { status: 503 });
    assert.deepEqual([write.mock.callCount(), renewal.isDue], [1, true]);
  });

  it('is not written by a running gateway', () => {
    const { renewal, replayed } = load({ stored: [], age: 0, lifetime: 0 });
    apply(replayed.machine, create('/a', { lifetimeMs: DAY_MS }));
    assert.equal(renewal.isDue, false);
  });
});

it('a gateway sends no sweep while it cannot confirm that the cluster has its log', async (t) => {
  const { replayed, options } = load({ stored: [{ ttl: 1 }], age: 1, lifetime: 0 });
  const write = t.mock.fn<() => never>();
  const tailer = { renewal: null, write, current: () => Promise.reject(new Error('no master')) };
  const sweeper = new Sweeper(tailer, replayed.machine, new Warnings(log), options);
  await assert.rejects(sweeper.step(), /no master/);
  assert.equal(write.mock.callCount(), 0);
});
