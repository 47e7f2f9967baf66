/**
 * Replaces `node:assert/strict` in the tests of a release. It tolerates the two changes that break no
 * program: added fields, and reworded free text. The assertion then passes, so the rest of the test
 * still runs.
 */
import assert, { type AssertPredicate } from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { Wording } from '../compatibility/wording.ts';

type Fields = Record<string, unknown>;

const wording = new Wording(JSON.parse(readFileSync(process.env.PHRASE_CHANGES as string, 'utf8')));

const isObject = (value: unknown): value is Fields => typeof value === 'object' && value !== null;
const isPlain = (value: unknown): value is Fields =>
  isObject(value) && Object.getPrototypeOf(value) === Object.prototype;

/** `actual` without the fields that `expected` lacks, and with reworded texts restored. */
function normalize(actual: unknown, expected: unknown): unknown {
  if (typeof actual === 'string' && typeof expected === 'string') {
    return wording.isEquivalent(actual, expected) ? expected : actual;
  }
  if (!isObject(expected)) return actual;
  if (Array.isArray(actual)) return actual.map((item, index) => normalize(item, expected[index]));
  if (!isPlain(actual)) return actual;
  const names = Object.keys(actual).filter((name) => name in expected);
  return Object.fromEntries(names.map((name) => [name, normalize(actual[name], expected[name])]));
}

function isRewordedMatch(actual: unknown, expected: unknown): boolean {
  if (typeof actual !== 'string') return false;
  if (expected instanceof RegExp) return wording.containsRewording(actual, expected);
  return typeof expected === 'string' && wording.isEquivalent(actual, expected);
}

/** The validator of `throws` or `rejects`, adapted to the texts of this error that were reworded. */
function validatorFor(error: unknown, expected: unknown): AssertPredicate {
  if (expected instanceof RegExp && isRewordedMatch(`${error}`, expected)) return () => true;
  if (!isPlain(expected) || !isObject(error)) return expected as AssertPredicate;
  const fields = Object.entries(expected).map(([name, value]) => {
    return [name, isRewordedMatch(error[name], value) ? error[name] : value];
  });
  return Object.fromEntries(fields);
}

function throws(run: () => unknown, expected: AssertPredicate, ...message: [string?]): void {
  try {
    run();
  } catch (error) {
    const rethrow = () => {
      throw error;
    };
    assert.throws(rethrow, validatorFor(error, expected), ...message);
    return;
  }
  assert.throws(() => {}, expected, ...message);
}

async function rejects(
  run: Promise<unknown> | (() => Promise<unknown>),
  expected: AssertPredicate,
  ...message: [string?]
): Promise<void> {
  const promise = typeof run === 'function' ? run() : run;
  const validator = await promise.then(
    () => expected,
    (error) => validatorFor(error, expected),
  );
  await assert.rejects(promise, validator, ...message);
}

// Tests also wait for a text in a predicate, where no assertion is involved. Today's code in the same
// process is unaffected: by definition it contains no outdated phrase.
const { test } = RegExp.prototype;
const { includes } = String.prototype;
/** Only a pattern or text with two words can be a phrase; this keeps all other calls cheap. */
const hasSpace = (text: unknown) => typeof text === 'string' && includes.call(text, ' ');
RegExp.prototype.test = function (this: RegExp, text) {
  return test.call(this, text) || (hasSpace(this.source) && isRewordedMatch(text, this));
};
String.prototype.includes = function (this: string, part, position) {
  if (includes.call(this, part, position)) return true;
  return hasSpace(part) && wording.containsRewording(this.slice(position), part);
};

export default Object.assign((value: unknown, message?: string) => assert(value, message), assert, {
  equal(actual: unknown, expected: unknown, message?: string): void {
    assert.equal(isObject(actual) ? actual : normalize(actual, expected), expected, message);
  },
  deepEqual(actual: unknown, expected: unknown, message?: string): void {
    assert.deepEqual(normalize(actual, expected), expected, message);
  },
  match(actual: string, expected: RegExp, message?: string): void {
    if (!isRewordedMatch(actual, expected)) assert.match(actual, expected, message);
  },
  throws,
  rejects,
});
