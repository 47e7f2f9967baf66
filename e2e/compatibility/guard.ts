/** Compares the failures that a check finds with those that `differences.ts` expects. */
import assert from 'node:assert/strict';
import {
  type Check,
  DIFFERENCES,
  type ExpectedFailure,
} from '../../harness/releases/differences.ts';

/** Something that worked in the baseline and fails with the current version. */
export interface Broken {
  /** The subject: an example, a type, a request, a setting. */
  readonly what: string;
  /** The failure. It must be the same in every run, because it is compared too. */
  readonly how: string;
  /** Context for the report; not compared. */
  readonly detail?: string;
}

export const EXPECTED = DIFFERENCES.flatMap(({ failures }) => failures);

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
  check: Check,
  found: readonly Broken[],
  allExpected: readonly ExpectedFailure[] = EXPECTED,
): string[] {
  const expected = allExpected.filter((one) => one.check === check);
  const unexpected = found.filter((broken) => !expected.some((one) => matches(one, broken)));
  const stale = expected.filter((one) => !found.some((broken) => matches(one, broken)));
  const format = ({ what, how }: Broken | ExpectedFailure) =>
    `${check}\n  ${JSON.stringify(what)}: ${how instanceof RegExp ? how : JSON.stringify(how)}`;
  // Many requests can show the same failure.
  const details = new Map(unexpected.map((broken) => [format(broken), broken.detail ?? '']));
  return [
    ...[...details].map(([failure, detail]) =>
      `unexpected failure: ${failure}\n  ${detail}`.trim(),
    ),
    ...stale.map((one) => `stale entry in differences.ts: ${format(one)}`),
  ];
}

/** Asserts that a check found exactly the expected failures. */
export function assertCompatible(check: Check, found: readonly Broken[]): void {
  const lines = mismatches(check, found);
  assert(lines.length === 0, lines.join('\n'));
}
