import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { identifyFixedMaster } from '../../../src/lib/runtime/fixed-master-identity.ts';

const S1 = { id: 's1', url: 'http://one:8081' };
const S2 = { id: 's2', url: 'http://two:8081' };
const { secondaries } = identifyFixedMaster('master', [S1, S2]);

describe('identifyFixedMaster', () => {
  it('gives the same secondaries one digest, in any order and scheme', () => {
    const other = identifyFixedMaster('other', [{ ...S2, url: 'https://two:8081' }, S1]);
    assert.deepEqual(other, { id: 'other', secondaries });
  });

  it('gives other secondaries another digest', () => {
    for (const list of [[S2], [S1, { ...S2, id: 's3' }], [S1, { ...S2, url: 'http://two:8082' }]])
      assert.notEqual(identifyFixedMaster('master', list).secondaries, secondaries);
  });
});
