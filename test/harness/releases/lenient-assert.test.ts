import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import lenientAssert from '../../../harness/releases/lenient-assert.ts';

describe("`deepEqual` in a release's tests", () => {
  it('ignores an added field', () => {
    assert.doesNotThrow(() => lenientAssert.deepEqual({ seq: 1, time: 2 }, { seq: 1 }));
  });

  it('reports both values of a changed field', () => {
    assert.throws(() => lenientAssert.deepEqual({ seq: 2, time: 2 }, { seq: 1 }), {
      code: 'ERR_ASSERTION',
      actual: { seq: 2 },
      expected: { seq: 1 },
    });
  });
});
