import assert from 'node:assert/strict';
import { describe, it, mock } from 'node:test';
import { retryUntilEffective } from './engine.ts';

/** A command that fails the first `failures` times. */
function flakyCommand(failures: number) {
  const command = mock.fn(async () => assert(calls() >= failures, `failed ${calls() + 1} times`));
  const calls = (): number => command.mock.callCount();
  return { command, calls };
}

describe('container engine commands', () => {
  mock.method(console, 'error', () => {});

  const table: [what: string, failures: number, effectAt: number, calls: number][] = [
    ['run once if they succeed', 0, 0, 1],
    ['are retried after a failure', 2, 0, 3],
    ['are not retried if they took effect despite failing', 10, 2, 2],
  ];
  for (const [what, failures, effectAt, expected] of table) {
    it(what, async () => {
      const { command, calls } = flakyCommand(failures);
      await retryUntilEffective(command, async () => calls() === effectAt);
      assert.equal(calls(), expected);
    });
  }

  it('reject with the last error if they never take effect', async () => {
    const { command, calls } = flakyCommand(1000);
    const error = await retryUntilEffective(command, async () => false, 150).catch(
      (thrown) => thrown,
    );
    assert.deepEqual([error.message, calls() > 1], [`failed ${calls()} times`, true]);
  });
});
