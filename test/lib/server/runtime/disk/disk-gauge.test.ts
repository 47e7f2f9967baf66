/** Measuring a disk that changes, hangs or fails. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { DiskGauge } from '../../../../../src/lib/server/runtime/disk/disk-gauge.ts';

const stats = (bavail: number, blocks = 12, reserved = 2) =>
  Promise.resolve({ bavail, bfree: bavail + reserved, blocks, bsize: 100 });

describe('DiskGauge', () => {
  it('returns the current space without reserved blocks, from the first read on', async () => {
    let free = 7;
    const gauge = new DiskGauge('data', () => stats(free));
    assert.deepEqual(await gauge.read(), { freeBytes: 700, sizeBytes: 1000 });
    free = 3;
    assert.equal((await gauge.read())?.freeBytes, 300);
  });

  it('counts blocks in frsize, where Node reports it', async () => {
    const gauge = new DiskGauge('data', async () => ({ ...(await stats(7)), frsize: 10 }));
    assert.deepEqual(await gauge.read(), { freeBytes: 70, sizeBytes: 100 });
  });

  it('returns the last space of a hanging disk, and starts no second call', async (t) => {
    let result = stats(7);
    const measure = t.mock.fn(() => result);
    const gauge = new DiskGauge('data', measure);
    await gauge.read();
    let resume = () => {};
    result = new Promise((resolve) => {
      resume = () => resolve(stats(2));
    });
    for (let i = 0; i < 3; i += 1) assert.equal((await gauge.read())?.freeBytes, 700);
    assert.deepEqual([measure.mock.callCount(), gauge.isMeasuring], [2, true]);
    resume();
    await new Promise(setImmediate);
    assert.deepEqual([(await gauge.read())?.freeBytes, gauge.isMeasuring], [200, false]);
  });

  it('returns null after an error, and for a file system without a size', async () => {
    for (const measure of [() => Promise.reject(new Error('EIO')), () => stats(0, 0, 0)])
      assert.equal(await new DiskGauge('data', measure).read(), null);
  });
});
