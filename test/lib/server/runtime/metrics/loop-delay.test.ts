import assert from 'node:assert/strict';
import { createHistogram } from 'node:perf_hooks';
import { it } from 'node:test';
import { LoopDelay } from '../../../../../src/lib/server/runtime/metrics/loop-delay.ts';

it('LoopDelay expires old samples from its quantiles, but not from its sum and count', () => {
  const monitor = Object.assign(createHistogram(), { enable: () => true });
  const delay = new LoopDelay(monitor);
  // Record one delay per minute, then read the 0.99 quantile, the sum and the count.
  const reported = [500, 0, 0, 0].map((delayMs, minute) => {
    monitor.record((20 + delayMs) * 1e6);
    const values = delay.samples(minute * 60_000).map(([value]) => Number(value.toFixed(2)));
    return values.slice(2).join(' ');
  });
  assert.deepEqual(reported, ['0.5 0.5 1', '0.5 0.5 2', '0.5 0.5 3', '0 0.5 4']);
});
