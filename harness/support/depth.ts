/** How many cases the open-ended tests run. `make test` runs the fewest. */

/** Whether large tables run every row, and random tests their most seeds, as in the release check. */
export const isInDepth = process.env.TEST_ALL === '1';

/** Whether the models and properties of the quick tests run whole, as in CI, or only a sample. */
export const isWhole = isInDepth || process.env.TEST_WHOLE === '1';
