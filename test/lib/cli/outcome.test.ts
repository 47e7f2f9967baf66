/** The file through which a command of `consume` snoozes or fails permanently. */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { newDirectory } from '../../../harness/support/directory.ts';
import { NOT_TEXT } from '../../../harness/support/not-text.ts';
import { PermanentError, Snooze } from '../../../src/client.ts';
import { parseOutcome, takeOutcome } from '../../../src/lib/cli/consume/outcome.ts';

describe('the text of an outcome', () => {
  it('snoozes for 0 to 366 days', () => {
    const longestMs = 366 * 86_400_000;
    for (const [text, ms] of [
      ['snooze 30m\n', 1_800_000],
      ['\uFEFF snooze\t1.5\r\n', 1500],
      ['snooze 2 hours', 7_200_000],
      ['snooze -7', 0],
      ['snooze 400d', longestMs],
    ] as const)
      assert.deepEqual(parseOutcome(text), new Snooze(ms), text);
  });

  it('is an ordinary failure if it snoozes for a Unix time', () => {
    const error = parseOutcome('snooze 1798501552');
    assert.equal(error?.constructor, Error);
    assert.match(error.message, /takes a wait, not a time/);
  });

  it('fails permanently, with an optional reason', () => {
    for (const [text, reason] of [
      ['permanent\n', 'permanent failure'],
      ['permanent no such user\n', 'no such user'],
      ['permanent: two\nlines', 'two\nlines'],
    ] as const)
      assert.deepEqual(parseOutcome(text), new PermanentError(reason), text);
  });

  it('is an ordinary failure if it is invalid', () => {
    for (const text of ['snooze', 'snooze soon', 'snooze 5 5', 'snoze 5', 'permanently']) {
      const error = parseOutcome(text);
      assert.equal(error?.constructor, Error);
      assert.match(error.message, new RegExp(`must contain 'snooze DURATION'.*; got '${text}'$`));
    }
  });
});

describe('an outcome file', () => {
  it('leaves the decision to the exit code if it is missing or empty', (t) => {
    const path = join(newDirectory(t), 'outcome');
    assert.equal(takeOutcome(path), null);
    writeFileSync(path, '\n');
    assert.equal(takeOutcome(path), null);
  });

  it('is read up to 4096 bytes, and deleted', (t) => {
    const path = join(newDirectory(t), 'outcome');
    writeFileSync(path, `permanent ${'x'.repeat(10_000)}`);
    assert.equal(takeOutcome(path)?.message.length, 4096 - 'permanent '.length);
    assert.equal(existsSync(path), false);
  });

  it('is cut before a character that its first 4096 bytes split', (t) => {
    const path = join(newDirectory(t), 'outcome');
    writeFileSync(path, `permanent xxx${'🎉'.repeat(2000)}`);
    assert.deepEqual(takeOutcome(path), new PermanentError(`xxx${'🎉'.repeat(1020)}`));
  });

  for (const [name, encode] of Object.entries(NOT_TEXT)) {
    it(`is an ordinary failure if it is ${name}`, (t) => {
      const path = join(newDirectory(t), 'outcome');
      writeFileSync(path, encode('permanent a'));
      const error = takeOutcome(path);
      assert.equal(error?.constructor, Error);
      assert.match(error.message, /^cannot read \$REPLICATED_LOG_OUTCOME: .*; save it as UTF-8$/);
    });
  }

  it('is a failure if it cannot be read', (t) => {
    const path = join(newDirectory(t), 'outcome');
    mkdirSync(path);
    assert.match(takeOutcome(path)?.message ?? '', /cannot read \$REPLICATED_LOG_OUTCOME: EISDIR/);
  });
});
