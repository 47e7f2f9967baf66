/**
 * Makes every npm script reject an old Node version, unless the tests were copied without
 * `tools/`.
 */
try {
  require('../../tools/require-node.cjs');
} catch {}
