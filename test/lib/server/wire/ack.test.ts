import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { bytes, each, formatValue } from '../../../../harness/server/wire/rejection-tables.ts';
import { parseAck } from '../../../../src/lib/server/wire/ack.ts';

describe('parseAck', () => {
  const ack = { bootId: 'B', logId: 'L', epoch: 1, length: 6 };
  const parse = (value: unknown) => parseAck(bytes(JSON.stringify(value)));

  it('parses an ack, and drops unknown fields', () => {
    assert.deepEqual(parse({ ...ack, more: 1 }), ack);
    for (const good of [{ length: 0 }, { epoch: 2 ** 48 }]) {
      assert.deepEqual(parse({ ...ack, ...good }), { ...ack, ...good });
    }
    assert.deepEqual(parse({ ...ack, agreed: false }), { ...ack, isLogMatched: false });
  });

  const invalid = each({
    bootId: [''],
    logId: [null],
    epoch: ['1', 2 ** 48 + 1],
    agreed: [true, null],
    length: [-1, 1.5, undefined],
  });
  for (const changes of invalid) {
    it(`returns null for an ack with ${formatValue(changes)}`, () => {
      assert.equal(parse({ ...ack, ...changes }), null);
    });
  }

  it('returns null for invalid JSON, and for JSON that is not an ack', () => {
    for (const value of [null, [], 'ack', {}]) assert.equal(parse(value), null);
    for (const line of [bytes('<html>'), Uint8Array.of(0xff)]) assert.equal(parseAck(line), null);
  });
});
