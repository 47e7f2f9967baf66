import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  ADDRESSES_MAX,
  identifyFixedMaster,
} from '../../../../src/lib/server/runtime/fixed-master-identity.ts';

const MASTER = { nodeId: 'master', bootId: 'M' };
const S1 = { id: 's1', url: 'http://one:8081' };
const S2 = { id: 's2', url: 'http://two:8081' };
const { secondaries, addresses } = identifyFixedMaster(MASTER, [S1, S2]);

describe('identifyFixedMaster', () => {
  it('gives the same secondaries one digest, in any order and scheme', () => {
    const list = [{ ...S2, url: 'https://two:8081' }, S1];
    const other = identifyFixedMaster({ nodeId: 'other', bootId: 'O' }, list);
    assert.deepEqual(other, { id: 'other', bootId: 'O', secondaries, addresses });
  });

  it('gives other secondaries another digest', () => {
    for (const list of [[S2], [S1, { ...S2, id: 's3' }], [S1, { ...S2, url: 'http://two:8082' }]])
      assert.notEqual(identifyFixedMaster(MASTER, list).secondaries, secondaries);
  });

  it('identifies an address by its host and port, under any id', () => {
    const isListed = (secondary: typeof S1) =>
      identifyFixedMaster(MASTER, [secondary]).addresses?.every((one) => addresses?.includes(one));
    assert.equal(isListed({ ...S2, id: 's3' }), true);
    assert.equal(isListed({ ...S2, url: 'http://two:8082' }), false);
  });

  it('omits the addresses of more than 400 secondaries', () => {
    const identify = (length: number) => identifyFixedMaster(MASTER, Array(length).fill(S1));
    assert.equal(identify(ADDRESSES_MAX).addresses?.length, 400);
    assert.equal(identify(ADDRESSES_MAX + 1).addresses, undefined);
  });
});
