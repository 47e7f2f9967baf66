/**
 * The vitest configuration for check.ts. An election can take longer than the default test timeout
 * of 5 s.
 */
export default { test: { include: ['e2e/streams/suite.mjs'], testTimeout: 60_000 } };
