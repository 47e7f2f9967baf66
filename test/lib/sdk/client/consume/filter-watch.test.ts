/** A worker suspects a new filter only if a message does not match the known one. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { FilterWatch } from '../../../../../src/lib/sdk/client/consume/filter-watch.ts';

it("matches a filter's ~by: against the writer of a message", () => {
  const message = { seq: 1, message: 'm', tags: ['a'], id: '1', attempt: 1, idempotencyKey: 'k' };
  const isMismatch = (writer: object) =>
    new FilterWatch().hasNewMismatch(['a', '~by:shop'], [{ ...message, ...writer }]);
  assert.deepEqual([{ by: 'shop' }, { by: 'mail' }, {}].map(isMismatch), [false, true, true]);
});
