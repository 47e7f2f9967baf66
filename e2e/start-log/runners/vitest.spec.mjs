/** The cases under Vitest. */
import { it, vi } from 'vitest';
import defineCases from './cases.cjs';

defineCases({
  it,
  useFakeTimers: () => vi.useFakeTimers(),
  useRealTimers: () => vi.useRealTimers(),
  load: async () => ({
    ...(await import('replicated-log/testing')),
    ...(await import('replicated-log/events')),
    ...(await import('replicated-log')),
  }),
});
