/** Replaces `node:assert/strict` in the tests of a release, so that `deepEqual` ignores added fields. */
import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';
import { dropAddedFields } from './added-fields.ts';

export default Object.assign((value: unknown, message?: string) => assert(value, message), assert, {
  // Node 26 rejects an `undefined` message with a TypeError, which hides the difference.
  deepEqual(actual: unknown, expected: unknown, ...message: [string?]): void {
    // `dropAddedFields` supports no circular references.
    if (isDeepStrictEqual(actual, expected)) return;
    assert.deepEqual(dropAddedFields(actual, expected), expected, ...message);
  },
});
