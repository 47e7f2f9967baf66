/** The cases under `node:test`. */
import { it, mock } from 'node:test';
import defineCases from './cases.cjs';

defineCases({
  it,
  useFakeTimers: () => mock.timers.enable(),
  useRealTimers: () => mock.timers.reset(),
  load: async () => ({
    ...(await import('replicated-log/testing')),
    ...(await import('replicated-log/events')),
    ...(await import('replicated-log')),
  }),
});
