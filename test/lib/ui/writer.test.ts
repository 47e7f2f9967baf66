/** How the web UI describes filters, which may name a writer. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { openPage } from '../../../harness/ui/page.ts';

describe("the web UI's description of a consumer's filter", () => {
  const CASES: [string[] | string[][] | null, string][] = [
    [null, 'All messages'],
    [[['a', 'b'], ['c']], 'Tagged a and b, or c'],
    [['~by:billing'], 'Written by billing'],
    [['~by:billing', 'a', 'b'], 'Tagged a and b and written by billing'],
    [[['~by:billing'], ['a']], 'Written by billing, or tagged a'],
    [['x~by:billing'], 'Tagged x~by:billing'],
  ];
  for (const [tags, text] of CASES) {
    it(`is "${text}"`, async () => {
      const { describeSelection } = await openPage({})('views/consumers/consumer-status.js');
      assert.equal(describeSelection({ tags, orderBy: null }), text);
    });
  }
});
