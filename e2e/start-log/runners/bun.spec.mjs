/** The cases under `bun test`. */
import { it, jest } from 'bun:test';
import defineCases from './cases.cjs';

defineCases({
  it,
  useFakeTimers: () => jest.useFakeTimers(),
  useRealTimers: () => jest.useRealTimers(),
  load: async () => ({
    ...(await import('replicated-log/testing')),
    ...(await import('replicated-log/events')),
    ...(await import('replicated-log')),
  }),
});
