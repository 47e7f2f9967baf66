/**
 * `make model`: model-checks the rules of recovery, elections and membership (see README.md). Exits
 * with 1 if any check has an unexpected verdict, and prints its counterexample if there is one.
 *   ONLY=promise   only the checks whose name contains this text; also prints the shortest
 *                  counterexample of each check that is expected to break
 *   FULL=1         adds the long checks
 */
import { isOn, stop } from '../support/settings.ts';
import {
  type Check,
  formatExpectation,
  formatResult,
  isAsExpected,
  runCheck,
} from './checker/check.ts';
import { formatTrace } from './checker/trace.ts';
import { MEMBERSHIP_CHECKS } from './membership/checks.ts';
import { RECOVERY_CHECKS } from './recovery/checks.ts';

const { ONLY = '' } = process.env;
const IS_FULL = isOn('FULL');

function selectChecks(): Check[] {
  const all = [...RECOVERY_CHECKS, ...MEMBERSHIP_CHECKS];
  const matching = all.filter(({ name }) => name.includes(ONLY));
  if (matching.length === 0)
    stop(`no check has '${ONLY}' in its name; see harness/model/*/checks.ts`);
  const selected = matching.filter(({ isLong }) => IS_FULL || !isLong);
  if (selected.length === 0) stop(`only long checks have '${ONLY}' in their name; add FULL=1`);
  return selected;
}

/** Runs the check and prints its result. Returns whether the verdict is the expected one. */
function runAndReport(check: Check): boolean {
  const startedAt = performance.now();
  const result = runCheck(check);
  const isOk = isAsExpected(result, check.expected);
  console.log(`${isOk ? 'ok  ' : 'FAIL'}  ${check.name}`);
  console.log(`      ${formatResult(result)}, ${formatTimeSince(startedAt)}`);
  if (!isOk) console.log(`      expected: ${formatExpectation(check.expected)}`);
  if (result.verdict === 'breaks' && (!isOk || ONLY !== '')) {
    console.log(`\n${formatTrace(check.createModel(), result.path).join('\n')}\n`);
  }
  return isOk;
}

function formatTimeSince(startedAt: number): string {
  return `${((performance.now() - startedAt) / 1000).toFixed(1)} s`;
}

const checks = selectChecks();
const startedAt = performance.now();
const passed = checks.filter(runAndReport).length;
console.log(`${passed} of ${checks.length} verdicts as expected, ${formatTimeSince(startedAt)}`);
process.exitCode = passed === checks.length ? 0 : 1;
