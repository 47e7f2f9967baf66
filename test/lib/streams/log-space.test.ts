import assert from 'node:assert/strict';
import { it } from 'node:test';
import { type Command, NO_DATA } from '../../../src/lib/streams/commands.ts';
import { LogSpace } from '../../../src/lib/streams/log-space.ts';
import { StateMachine } from '../../../src/lib/streams/state-machine.ts';

const MIB = 1024 * 1024;
const LIMITS = [10 * MIB, 10 * MIB] as const;
const APPEND = { op: 'append', path: '/a', limits: LIMITS } as const;

/** 8 MiB of streams in a log of 20 MiB, which leaves no room for a write and a snapshot within 31 MiB. */
function crowdedSpace(limits = {}) {
  const machine = new StateMachine();
  const written: string[] = [];
  [machine.size, machine.metadata.logBytes] = [8 * MIB, 20 * MIB];
  const write = async ({ op }: Command) => {
    written.push(op);
    return { result: 'done' } as const;
  };
  const space = new LogSpace({ limits, write }, machine, { limits: LIMITS, garbageBytes: MIB });
  return { machine, space, written };
}

it('holds writes in order until the log is trimmed', async () => {
  const { machine, space, written } = crowdedSpace();
  const writes = [
    space.write(APPEND, Buffer.alloc(MIB)),
    space.write({ op: 'delete', path: '/a' }, NO_DATA),
  ];
  [machine.untrimmedBytes, machine.metadata.logBytes] = [12 * MIB, 8 * MIB];
  space.admitWaiters();
  assert.deepEqual([...written], []);
  machine.untrimmedBytes = 0;
  space.admitWaiters();
  await Promise.all(writes);
  assert.deepEqual(written, ['append', 'delete']);
});

it('returns 503 for a write that has waited for 10 s', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const writing = crowdedSpace().space.write(APPEND, Buffer.alloc(MIB));
  t.mock.timers.tick(10_000);
  await assert.rejects(writing, { status: 503, problem: 'overloaded' });
});

it('keeps the room for a snapshot with 507 while it cannot compact, and still accepts a delete', async () => {
  const { space, written } = crowdedSpace({ maxLogBytes: 36 * MIB });
  space.isCompactable = false;
  await assert.rejects(space.write(APPEND, Buffer.alloc(MIB)), { status: 507 });
  await space.write({ op: 'delete', path: '/a' }, NO_DATA);
  assert.deepEqual([written, space.fitsSnapshot], [['delete'], true]);
  assert.equal(crowdedSpace({ maxLogBytes: 25 * MIB }).space.fitsSnapshot, false);
});

for (const [streams, sizeMib, overheadMib, maxLogMib, expected] of [
  ['below 90% of --max-bytes', 89.9, 0, undefined, false],
  ['at 90% of --max-bytes', 90, 0, undefined, true],
  ['of text, below 90% of what MAX_LOG_BYTES allows', 27, 0, 64, false],
  ['of text, above 90% of what MAX_LOG_BYTES allows', 28, 0, 64, true],
  ['of binary data, above 90% of what MAX_LOG_BYTES allows', 21, 7, 64, true],
  ['far below a third of a small MAX_LOG_BYTES', 0.01, 0, 1, false],
] as const) {
  it(`reports streams ${streams} as ${expected ? '' : 'not '}nearly full`, () => {
    const machine = new StateMachine();
    [machine.size, machine.overhead.bytes] = [sizeMib * MIB, overheadMib * MIB];
    const limits = maxLogMib === undefined ? {} : { maxLogBytes: maxLogMib * MIB };
    const options = { limits: [MIB, 100 * MIB], garbageBytes: MIB } as const;
    const space = new LogSpace({ limits, write: () => assert.fail() }, machine, options);
    assert.equal(space.isNearlyFull, expected);
  });
}
