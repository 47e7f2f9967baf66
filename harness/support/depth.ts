/** Whether open-ended tests run in full, as in the release check, or only a sample, as in the gate. */
export const isInDepth = process.env.TEST_ALL === '1';
