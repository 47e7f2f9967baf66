/** Durations in flags and in snoozes. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseCall } from '../../../src/lib/cli/command.ts';
import { consume } from '../../../src/lib/cli/commands/consume.ts';
import { formatDuration, parseDuration } from '../../../src/lib/cli/duration.ts';

const DAY_MS = 86_400_000;

describe('a duration', () => {
  it('is in seconds or has units, and is rounded up to ms', () => {
    const expected = {
      '0': 0,
      '90': 90_000,
      '2.007': 2007,
      '0.0001': 1,
      '500ms': 500,
      '1h30m': 5_400_000,
      '1m1ms': 60_001,
      '1.5d': 1.5 * DAY_MS,
      '30min': 1_800_000,
      '2 hours 1 sec': 7_201_000,
      '1w': 7 * DAY_MS,
    };
    for (const [text, ms] of Object.entries(expected)) assert.equal(parseDuration(text), ms, text);
  });

  it('is null for any other text', () => {
    for (const text of ['', 'm', '-1', '1h30', '1M', '1y', '1e3', '1h ago', 'x1h', '1hx', '1,5s'])
      assert.equal(parseDuration(text), null, text);
  });

  it('is formatted as it is parsed', () => {
    for (const text of ['0s', '1ms', '1m30s', '20d20h', '366d', '1d1h1m1s1ms'])
      assert.equal(formatDuration(parseDuration(text) as number), text);
  });

  it('has the same forms in a timeout, up to the limit of a timer', () => {
    const parse = (text: string) =>
      parseCall(consume, ['--ack-timeout', text]).seconds('ack-timeout');
    assert.deepEqual(
      ['30', '30s', '0.5 min', '999999'].map(parse),
      [30_000, 30_000, 30_000, 999_999_000],
    );
    assert.throws(() => parse('25d'), /must be at most 24d/);
  });

  it('in a flag is rejected with its forms, or with its limit', () => {
    const parse = (text: string) => parseCall(consume, ['--delay', text]).duration('delay', DAY_MS);
    assert.equal(parse('24h'), DAY_MS);
    assert.throws(() => parse('1d1ms'), /--delay must be at most 1d; got '1d1ms'/);
    assert.throws(() => parse('soon'), /--delay must be a duration, such as 90 \(seconds\)/);
  });
});
