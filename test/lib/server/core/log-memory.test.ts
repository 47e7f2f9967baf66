/** A log whose retention keeps more than fits into its memory. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { MasterHarness } from '../../../../harness/server/core/master-harness.ts';
import { packMessages } from '../../../../src/lib/server/core/log/messages.ts';
import { Replica } from '../../../../src/lib/server/core/log/replica.ts';
import { LogLimit } from '../../../../src/lib/server/core/log-limit.ts';
import { KEEP_ALL, Retention } from '../../../../src/lib/server/core/retention.ts';

const MIB = 2 ** 20;
const HOUR_MS = 3_600_000;
const RETENTION = { ...KEEP_ALL, ms: HOUR_MS };
const DERIVED = { logBytesMax: 100, isLogLimitDerived: true };

function startMaster(logMemoryBytesMax: number): MasterHarness {
  return new MasterHarness({
    names: [],
    ...DERIVED,
    logMemoryBytesMax,
    retention: RETENTION,
  }).allUp();
}

/** Appends up to `countMax` messages, and returns how many were accepted before the first 507. */
function fill(
  harness: MasterHarness,
  length: number,
  countMax: number,
  optionsAt = (_: number) => ({}),
): number {
  const message = 'x'.repeat(length);
  for (let count = 0; count < countMax; count += 1)
    if (harness.tryAppend(message, optionsAt(count)).includes('log-full')) return count;
  return countMax;
}

describe('a derived limit that gives way to retention', () => {
  it('returns 507 when the memory is used up, until messages expire', () => {
    const harness = startMaster(10_500);
    assert.equal(fill(harness, 993, 20), 10);
    harness.tick(1000).tick(2 * HOUR_MS);
    assert.equal(fill(harness, 993, 5), 5);
  });

  it('counts the unused half of the chunk of a 1 MiB message', () => {
    assert.equal(fill(startMaster(10.5 * MIB), MIB, 20), 6);
  });

  it('counts timestamps', () => {
    const { master } = startMaster(2000);
    const request = { messages: packMessages(['']), w: 1, key: null, deadline: HOUR_MS };
    for (let time = 1; time <= 300; time += 1) master.append(request, 0, () => {}, time);
    const count = master.length;
    assert(count > 90 && count < 110, `${count}`);
  });

  it('counts the spare room in the index of keys', () => {
    const withKey = (index: number) => ({ key: `${index}`.padStart(72, 'k') });
    assert.equal(fill(startMaster(2600), 0, 50, withKey), 20);
  });

  it('lets results exceed the memory by the overflow, but by at most 16 MiB', () => {
    for (const [overflowBytesMax, room] of [
      [MIB, MIB],
      [100 * MIB, 16 * MIB],
    ] as const) {
      const replica = new Replica();
      const limits = { ...DERIVED, logMemoryBytesMax: 1000, overflowBytesMax };
      const limit = new LogLimit(
        limits,
        replica,
        new Retention(RETENTION, replica),
        () => true,
        () => {},
      );
      assert.equal(limit.check(1000 + room, 'result', 0), null);
      assert.equal(limit.check(1001 + room, 'result', 0)?.problem, 'log-full');
    }
  });
});
