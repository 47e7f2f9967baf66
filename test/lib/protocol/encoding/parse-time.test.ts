import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { withinDeadline } from '../../../../harness/support/time.ts';
import { parseTime } from '../../../../src/lib/protocol/encoding/parse-time.js';

const NOW = Date.parse('2026-12-24T18:00:00Z');

describe('parseTime', () => {
  for (const [text, time, isUnambiguous] of [
    ['10m', '2026-12-24T17:50:00Z', true],
    ['1h30m', '2026-12-24T16:30:00Z', true],
    ['-1.5h', '2026-12-24T16:30:00Z', true],
    ['2 days ago', '2026-12-22T18:00:00Z', true],
    ['999999999999w', '1970-01-01T00:00:00Z', true],
    ['1 week', '2026-12-17T18:00:00Z', true],
    ['1798135200', '2026-12-24T18:00:00Z', true],
    ['@1798135200.5', '2026-12-24T18:00:00.500Z', true],
    ['1798135200000', '2026-12-24T18:00:00Z', true],
    ['today', '2026-12-24T00:00:00Z', false],
    ['Yesterday', '2026-12-23T00:00:00Z', false],
    ['yesterday 9:05', '2026-12-23T09:05:00Z', false],
    ['10:00', '2026-12-24T10:00:00Z', false],
    ['22:00', '2026-12-23T22:00:00Z', false],
    ['22:00+05:30', '2026-12-24T16:30:00Z', true],
    ['today +07:00', '2026-12-24T17:00:00Z', true],
    ['2026-12', '2026-12-01T00:00:00Z', false],
    ['2026-12-22', '2026-12-22T00:00:00Z', false],
    ['2026-12-22 10:00', '2026-12-22T10:00:00Z', false],
    ['2026-12-22T10:00Z', '2026-12-22T10:00:00Z', true],
    ['2026-12-22 10:00:00 UTC', '2026-12-22T10:00:00Z', true],
    ['2026-12-22T10:00:00 01:00', '2026-12-22T09:00:00Z', true],
    ['2026-12-22T10:00:00-0130', '2026-12-22T11:30:00Z', true],
  ] as const) {
    it(`parses '${text}' as ${time}`, () => {
      assert.deepEqual(parseTime(text, 'Z', NOW), { time: Date.parse(time), isUnambiguous });
    });
  }

  for (const text of [
    '',
    'Z',
    'ago',
    '10',
    '5x',
    '1M',
    '1month',
    '2026',
    '20261224',
    '25:00',
    '10:60',
    '10:00 +99:99',
  ]) {
    it(`returns null for '${text}'`, () => assert.equal(parseTime(text, 'Z', NOW), null));
  }

  it('returns null for a very long input, without backtracking', () => {
    const digits = '1'.repeat(10_000_000);
    assert.equal(
      withinDeadline(() => parseTime(digits, 'Z', NOW)),
      null,
    );
  });

  it('uses local time if no zone is given', () => {
    const now = new Date(2026, 2, 1, 9).getTime();
    const parse = (text: string) => parseTime(text, '', now)?.time;
    assert.equal(parse('yesterday'), new Date(2026, 1, 28).getTime());
    assert.equal(parse('08:30'), new Date(2026, 2, 1, 8, 30).getTime());
    assert.equal(parse('22:00'), new Date(2026, 1, 28, 22).getTime());
    assert.equal(parse('2026-07-01 10:00'), new Date(2026, 6, 1, 10).getTime());
  });
});
