import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { textOf } from '../../harness/manual/pages.ts';
import {
  type Check,
  DIFFERENCES,
  type ExpectedFailure,
} from '../../harness/releases/differences.ts';
import {
  missingHistory,
  RELEASES,
  type Release,
  releasedPaths,
} from '../../harness/releases/history.ts';
import { type Broken, expectedOf, mismatches } from './guard.ts';

it('the changelog or the upgrade guide mentions every difference that a user can notice', () => {
  const changes = [
    'CHANGELOG.md',
    'docs/operate/upgrading.md',
    'docs/operate/upgrading-older-releases.md',
  ]
    .map(textOf)
    .join('\n')
    .replaceAll(/\s+/g, ' ');
  const unmentioned = DIFFERENCES.filter(
    ({ changelog }) => changelog !== null && !changes.includes(changelog),
  );
  assert.deepEqual(unmentioned, []);
});

describe('an expected failure', () => {
  const release = '0.1.0-b';
  const check = 'command';
  const known = { what: 'an append > retries', how: 'line 12: expected 1, got 2' };
  const report = (found: Broken[], how: ExpectedFailure['how'] = known.how) =>
    mismatches(release, check, found, [{ release, check, what: known.what, how }]);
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

  it('applies only to its own release and check', () => {
    const found = [{ what: 'readMessage', how: 'the new field time' }];
    const isReported = (...place: [release: Release, check: Check]) =>
      kindsIn(mismatches(...place, found)).includes('unexpected failure');
    assert.equal(isReported('0.1.0-a', 'description'), false);
    assert.equal(isReported('0.1.0-b', 'description'), true);
    assert.equal(isReported('0.1.0-a', 'types'), true);
  });

  // Most examples of the releases run only in `make promises`, which would be the first to notice a typo.
  it('of an example names a page of its release', { skip: missingHistory }, () => {
    for (const release of RELEASES) {
      const paths = releasedPaths(release, '');
      for (const { check } of expectedOf(release)) {
        const [path] = /^\S+\.md/.exec(check) ?? [];
        assert(path === undefined || paths.includes(path), `${release} has no ${path}`);
      }
    }
  });
});
