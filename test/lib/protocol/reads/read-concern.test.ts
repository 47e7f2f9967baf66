import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { visibleLengthFor } from '../../../../src/lib/protocol/reads/read-concern.ts';

describe('visibleLengthFor', () => {
  it('shows uncommitted entries to a local read, but not to a majority read', () => {
    assert.equal(visibleLengthFor({ length: 3, committed: 2 }, 'local'), 3);
    assert.equal(visibleLengthFor({ length: 3, committed: 2 }, 'majority'), 2);
  });
});
