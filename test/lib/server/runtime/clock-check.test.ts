import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import type { Node } from '../../../../src/lib/server/core/node.ts';
import { keepCheckingClock } from '../../../../src/lib/server/runtime/clock-check.ts';
import type { Logger } from '../../../../src/lib/server/runtime/logging/logger.ts';

const MINUTE_MS = 60_000;

/** Returns the warnings of a node in the given minutes, with a clock that starts in 1970. */
function listWarnings(t: TestContext, aheadMs: number, minutes: number, isMaster = true) {
  t.mock.timers.enable({ apis: ['setInterval', 'Date'] });
  const warnings: Record<string, unknown>[] = [];
  const logger = { warn: (event: string, fields: object) => warnings.push({ event, ...fields }) };
  const core = { activeMaster: isMaster ? {} : null, log: { newestTime: aheadMs } };
  keepCheckingClock({ core: core as Node, stopping: t.signal }, logger as unknown as Logger);
  for (let second = 0; second < 60 * minutes; second += 1) t.mock.timers.tick(1000);
  return warnings;
}

describe("a log whose time is ahead of the master's clock", () => {
  it('causes a warning at once and every ten minutes, until the clock has caught up', (t) => {
    const warnings = listWarnings(t, 25 * MINUTE_MS, 60);
    assert.deepEqual(
      warnings.map(({ event, aheadMs, logTime }) => [event, aheadMs, logTime]),
      [25, 15, 5].map((left) => [
        'log-time-ahead',
        left * MINUTE_MS - 1000,
        '1970-01-01T00:25:00.000Z',
      ]),
    );
  });

  it('causes no warning for up to a minute', (t) => {
    assert.deepEqual(listWarnings(t, MINUTE_MS, 2), []);
  });

  it('causes no warning on a secondary', (t) => {
    assert.deepEqual(listWarnings(t, 25 * MINUTE_MS, 2, false), []);
  });
});
