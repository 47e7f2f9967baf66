import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { textOf } from '../../harness/manual/pages.ts';
import { DIFFERENCES, type ExpectedFailure } from '../../harness/releases/differences.ts';
import { BASELINE, missingHistory, releasedPaths } from '../../harness/releases/history.ts';
import { type Broken, EXPECTED, mismatches } from './guard.ts';

it('the changelog announces every intended break', () => {
  const changes = textOf('CHANGELOG.md').replaceAll(/\s+/g, ' ');
  const quotes = DIFFERENCES.map(({ changelog }) => changelog);
  assert.deepEqual(
    quotes.filter((quote) => !changes.includes(quote)),
    [],
  );
});

describe('an expected failure', () => {
  const check = 'command';
  const known = { what: 'an append > retries', how: 'line 12: expected 1, got 2' };
  const report = (found: Broken[], how: ExpectedFailure['how'] = known.how) =>
    mismatches(check, found, [{ check, what: known.what, how }]);
  const kindsIn = (lines: string[]) => lines.map((line) => line.split(':')[0]);

  it('excuses exactly that failure', () => {
    assert.deepEqual(report([known, { ...known, detail: 'a warning' }]), []);
    assert.deepEqual(report([known], /line 12: expected 1, got \d/), []);
  });

  it('does not excuse a break with the same prefix, or another failure of the same test', () => {
    const planted = [
      { ...known, what: `${known.what} after a 503` },
      { ...known, how: `${known.how}0` },
      { ...known, how: 'line 10: expected 1, got 2' },
      { ...known, how: `before ${known.how}` },
    ];
    for (const how of [known.how, /line 12: expected 1, got \d/]) {
      for (const broken of planted) {
        assert.deepEqual(kindsIn(report([known, broken], how)), ['unexpected failure']);
      }
    }
  });

  it('is reported as stale when it does not occur', () => {
    assert.deepEqual(kindsIn(report([])), ['stale entry in differences.ts']);
  });

  it('applies only to its own check', () => {
    const lines = mismatches('types', [known], [{ check, ...known }]);
    assert.deepEqual(kindsIn(lines), ['unexpected failure']);
  });

  // No check would run for a misspelled page, and so none would report the entry as stale.
  it('of an example names a page of the baseline', { skip: missingHistory }, () => {
    const pages = releasedPaths(BASELINE, '.md');
    for (const { check } of EXPECTED) {
      const [page] = /^\S+\.md/.exec(check) ?? [];
      assert(page === undefined || pages.includes(page), `the baseline has no ${page}`);
    }
  });
});
