/** What vitest runs for check.ts. An election may take longer than its usual 5 s for a test. */
export default { test: { include: ['test/streams/suite.mjs'], testTimeout: 60_000 } };
