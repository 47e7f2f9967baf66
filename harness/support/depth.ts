/** Whether models, properties and large tables run whole, or only a sample. */
export const isInDepth = process.env.TEST_ALL === '1';
