/** Whether open-ended tests run in full (`make test-all`) or only a sample (`make test`). */
export const isInDepth = process.env.TEST_ALL === '1';
