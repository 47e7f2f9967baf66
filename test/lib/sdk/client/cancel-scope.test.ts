/** The deadlines and the outer signals of cancel scopes. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { CancelScope } from '../../../../src/lib/sdk/client/cancel-scope.ts';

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

  it("ends with a signal that is not Node's EventTarget, as in jsdom", () => {
    const listeners = new Set<() => void>();
    const signal = {
      aborted: false,
      reason: new Error('stop'),
      addEventListener: (_: string, listener: () => void) => listeners.add(listener),
    };
    const scope = new CancelScope([signal as unknown as AbortSignal]);
    assert.equal(scope.isOver, false);
    signal.aborted = true;
    for (const listener of listeners) listener();
    assert.throws(() => scope.throwIfOver(), signal.reason);
  });

  for (const [name, blockedMs, expected] of [
    ['ends at its deadline', 0, [true, true]],
    ['restarts its time once if the process was blocked past the deadline', 7000, [false, true]],
  ] as const) {
    it(name, (t) => {
      let now = 0;
      t.mock.method(performance, 'now', () => now);
      t.mock.timers.enable({ apis: ['setTimeout'] });
      const scope = new CancelScope([]);
      scope.expireIn(5000);
      const passDeadline = () => {
        now += 5000 + blockedMs;
        t.mock.timers.tick(5000);
        return scope.isOver;
      };
      assert.deepEqual([passDeadline(), passDeadline()], expected);
    });
  }
});
