import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { packMessages } from '../../../../src/lib/server/core/log/messages.ts';
import type { MetaRecord } from '../../../../src/lib/server/storage/record.ts';
import { RecordBuffer } from '../../../../src/lib/server/storage/record-buffer.ts';
import { decodeRecord, endsWithRecord } from '../../../../src/lib/server/storage/startup/decode.ts';

function line(records: RecordBuffer): Buffer {
  const bytes = Buffer.from(records.bytes);
  assert.equal(bytes.at(-1), 0x0a);
  return bytes.subarray(0, -1);
}

describe('an entry record', () => {
  const numbers = [1, 9, 10, 99, 100, 2 ** 31 - 1, 2 ** 31, 2 ** 32, Number.MAX_SAFE_INTEGER];
  const texts = [
    '',
    'a',
    'x'.repeat(47),
    'x'.repeat(100_000),
    '"\\\n\u0000',
    'їжак',
    '\u007f\u2028🦔',
  ];
  const keys = [null, 'key', '"quoted"', 'back\\slash', '~', ' '.repeat(255)];

  it('round-trips through encoding and decoding', () => {
    const records = new RecordBuffer();
    for (const [i, seq] of numbers.entries()) {
      for (const [k, key] of keys.entries()) {
        for (const text of texts) {
          const { bytes } = packMessages([text]);
          const epoch = numbers[(i + k) % numbers.length] as number;
          const more = key !== null && k % 2 === 1;
          records.clear();
          records.addEntry({ seq, epoch, key, more }, bytes, 0, bytes.length - 1);
          const written = line(records);
          const decoded = decodeRecord(written, 0, written.length);
          assert.ok('entry' in decoded, written.toString());
          const { textStart, textEnd, ...entry } = decoded.entry;
          assert.deepEqual(entry, { seq, epoch, key, more });
          assert.equal(written.toString('utf8', textStart, textEnd), JSON.stringify(text));
          assert.equal(JSON.parse(written.toString()).message, text);
        }
      }
    }
  });

  it('is detected at the end of a line that starts with garbage', () => {
    const records = new RecordBuffer();
    const { bytes } = packMessages(['a']);
    records.addEntry({ seq: 1, epoch: 1, key: null, more: false }, bytes, 0, bytes.length - 1);
    const bad = Buffer.concat([Buffer.from('{"seq":1,{"x"'), line(records)]);
    assert.ok(endsWithRecord(bad, 0, bad.length));
    assert.ok(!endsWithRecord(bad, 0, bad.length - 1));
    assert.ok(!endsWithRecord(bad, 14, bad.length));
  });
});

describe('a metadata record', () => {
  const header = {
    format: 'replicated-log/2',
    ...{ logId: 'L', firstSeq: 5, start: 2, epochs: [{ epoch: 1, firstSeq: 1, writer: 'W' }] },
    ...{ ballot: { epoch: 1, writer: 'W' }, complete: true, machineRun: null, isCut: false },
  };
  const good: MetaRecord[] = [
    header,
    { ballot: { epoch: 2, writer: '' } },
    { epoch: 2, writer: 'Wörter', from: 3 },
    { complete: true, machineRun: 'R' },
    ...[{ cut: 3 }, { start: 3 }, { openMs: 3 }],
  ];
  const kindOf = (record: unknown) => {
    const records = new RecordBuffer();
    records.add(record as MetaRecord);
    const written = line(records);
    return decodeRecord(written, 0, written.length).kind;
  };

  it('is invalid with a wrong or extra field, even if its checksum is right', () => {
    for (const record of good) {
      assert.equal(kindOf(record), 'meta', JSON.stringify(record));
      for (const [name, value] of Object.entries(record)) {
        const wrong = typeof value === 'object' ? 7 : { not: value };
        for (const other of [
          { ...record, [name]: wrong },
          { ...record, another: 1 },
        ]) {
          assert.equal(kindOf(other), 'invalid', JSON.stringify(other));
        }
      }
    }
    const { epochs, ...rest } = header;
    assert.equal(kindOf({ ...rest, epochs: [{ ...epochs[0], firstSeq: -1 }] }), 'invalid');
  });
});

describe('RecordBuffer', () => {
  it('releases a large buffer on clear()', () => {
    const records = new RecordBuffer();
    const { bytes } = packMessages(['x'.repeat(9_000_000)]);
    records.addEntry({ seq: 1, epoch: 1, key: null, more: false }, bytes, 0, bytes.length - 1);
    assert.ok(records.bytes.buffer.byteLength >= records.length);
    records.clear();
    assert.equal(records.length, 0);
    assert.ok(records.bytes.buffer.byteLength < 1_000_000);
  });
});
