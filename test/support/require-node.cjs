/**
 * Makes every npm script reject an old Node version, unless the tests were copied without
 * `deploy/`.
 */
try {
  require('../../deploy/require-node.cjs');
} catch {}
