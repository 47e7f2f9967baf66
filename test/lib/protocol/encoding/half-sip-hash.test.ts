import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { halfSipHash } from '../../../../src/lib/protocol/encoding/half-sip-hash.ts';

describe('halfSipHash', () => {
  it('matches the reference vectors: key 00..07, input 00, 00 01, ...', () => {
    const expected = ['a9359f5b', '27475ab8', 'fa62a603', '8afee704', '2a6e4689'];
    expected.push('c5fab669', '5863fc23', '8bcf63c5');
    for (const [length, hex] of expected.entries()) {
      // The input is surrounded by unrelated bytes.
      const input = Uint8Array.from({ length: 16 }, (_, i) => (i < 3 + length ? i - 3 : 99));
      const hash = halfSipHash(input, 3, 3 + length, [0x03020100, 0x07060504]);
      const bytes = Buffer.alloc(4);
      bytes.writeUInt32LE(hash);
      assert.equal(bytes.toString('hex'), hex);
    }
  });
});
