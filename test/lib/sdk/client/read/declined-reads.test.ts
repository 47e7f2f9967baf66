import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { range } from '../../../../../harness/support/range.ts';
import { DeclinedReads } from '../../../../../src/lib/sdk/client/read/declined-reads.ts';

/** The number of other reads that become requests before the next line. */
function countSkipped(declined: DeclinedReads): number {
  let count = 0;
  while (declined.skips('/other')) count += 1;
  return count;
}

describe('DeclinedReads', () => {
  it('skips more reads after each decline in a row, up to 256, and few after a served line', () => {
    const declined = new DeclinedReads();
    const decline = () => {
      declined.noteDeclined('/a', 'overloaded');
      return countSkipped(declined);
    };
    assert.deepEqual(range(1, 7).map(decline), [8, 16, 32, 64, 128, 256, 256]);
    declined.noteServed('/a', 16_384);
    assert.equal(decline(), 8);
    assert.equal(declined.skips('/a'), false);
  });

  it('treats a result above 16,384 characters as too large', () => {
    const declined = new DeclinedReads();
    declined.noteServed('/a', 16_385);
    assert.deepEqual([countSkipped(declined), declined.skips('/a')], [8, true]);
  });

  it('remembers the last 256 paths that were too large', () => {
    const declined = new DeclinedReads();
    for (const n of range(1, 257)) declined.noteDeclined(`/${n}`, 'too-large');
    countSkipped(declined);
    assert.deepEqual(
      ['/1', '/2', '/257'].map((path) => declined.skips(path)),
      [false, true, true],
    );
  });
});
