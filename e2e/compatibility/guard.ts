/** Compares the failures that a check finds with those that `differences.ts` expects. */
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import {
  type Check,
  DIFFERENCES,
  type ExpectedFailure,
} from '../../harness/releases/differences.ts';
import type { Release } from '../../harness/releases/history.ts';

/** Something that worked in a release and fails with the current version. */
export interface Broken {
  /** The subject: an example, a type, a request, a setting. */
  readonly what: string;
  /** The failure. It must be the same in every run, because it is compared too. */
  readonly how: string;
  /** Context for the report; not compared. */
  readonly detail?: string;
}

export function expectedOf(release: Release): ExpectedFailure[] {
  return DIFFERENCES.flatMap(({ failures = [] }) => failures).filter(
    (one) => one.release === release,
  );
}

function matches(expected: ExpectedFailure, { what, how }: Broken): boolean {
  if (expected.what !== what) return false;
  return expected.how instanceof RegExp
    ? expected.how.exec(how)?.[0] === how
    : expected.how === how;
}

/**
 * Describes each failure that is not expected, and each expected failure that did not occur.
 * @param found all failures of one complete run of the check
 */
export function mismatches(
  release: Release,
  check: Check,
  found: readonly Broken[],
  expectedOfRelease: readonly ExpectedFailure[] = expectedOf(release),
): string[] {
  const expected = expectedOfRelease.filter((one) => one.check === check);
  const unexpected = found.filter((broken) => !expected.some((one) => matches(one, broken)));
  const stale = expected.filter((one) => !found.some((broken) => matches(one, broken)));
  const format = ({ what, how }: Broken | ExpectedFailure) =>
    `${release}, ${check}\n  ${JSON.stringify(what)}: ${how instanceof RegExp ? how : JSON.stringify(how)}`;
  // Many requests can show the same failure.
  const details = new Map(unexpected.map((broken) => [format(broken), broken.detail ?? '']));
  return [
    ...[...details].map(([failure, detail]) =>
      `unexpected failure: ${failure}\n  ${detail}`.trim(),
    ),
    ...stale.map((one) => `stale entry in differences.ts: ${format(one)}`),
  ];
}

export function assertNoMismatches(lines: readonly string[]): void {
  assert(lines.length === 0, lines.join('\n'));
}

/** Asserts that a check found exactly the expected failures. */
export function assertCompatible(release: Release, check: Check, found: readonly Broken[]): void {
  assertNoMismatches(mismatches(release, check, found));
}

/** Reports a file of a release that failed and then passed alone. The runner lists it in its summary. */
export function reportFlaky(t: TestContext, release: Release, file: string, failure: string): void {
  t.diagnostic(`flaky: ${release}:${file}`);
  t.diagnostic(failure);
}
