import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { waitFor } from '../../../src/lib/launcher/wait.ts';

describe('waitFor', () => {
  it('resolves with the first value other than undefined, null and false', async () => {
    const values = [undefined, null, false, 0, 1];
    assert.equal(await waitFor('a value', () => values.shift()), 0);
  });

  it('rejects after the deadline, and names the condition', async () => {
    await assert.rejects(
      waitFor('a value', () => false, 1),
      /waited 1 ms for a value/,
    );
  });
});
