/** Cancel scopes that share an outer signal. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { CancelScope } from '../../../src/lib/client/cancel-scope.ts';

describe('a cancel scope', () => {
  it('shares a signal with 19 others without a MaxListeners warning', async (t) => {
    const warnings: Error[] = [];
    const keep = (warning: Error) => warnings.push(warning);
    process.on('warning', keep);
    t.after(() => process.off('warning', keep));
    const controller = new AbortController();
    const scopes = Array.from({ length: 20 }, () => new CancelScope([controller.signal]));
    await nextTurn();
    assert.deepEqual(warnings, []);
    controller.abort();
    assert(scopes.every(({ signal }) => signal.aborted));
  });
});
