import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as zlib from 'node:zlib';
import { crc32 } from '../../../../src/lib/server/storage/crc32.ts';

describe('crc32', () => {
  it('returns the standard check value for "123456789"', () => {
    assert.equal(crc32(Buffer.from('123456789'), 0, 9), 0xcbf43926);
  });

  it('matches zlib for every length below 700, at varying offsets', () => {
    const bytes = Uint8Array.from({ length: 2000 }, (_, i) => (i * 151 + (i >> 3)) & 255);
    for (let length = 0; length < 700; length += 1) {
      const start = (length * 7) % 1000;
      const expected = zlib.crc32(bytes.subarray(start, start + length));
      assert.equal(crc32(bytes, start, start + length), expected, `${length} bytes`);
    }
  });
});
