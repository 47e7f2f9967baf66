/**
 * Exits with an error if Node is older than package.json requires. Uses old syntax, so that any
 * Node version can run it:
 *   node deploy/require-node.cjs, or node --require ./deploy/require-node.cjs FILE
 */
var needed = require('../package.json').engines.node.replace('>=', '');
var least = needed.split('.').map(Number);
var own = process.versions.node.split('.').map(Number);
if (own[0] < least[0] || (own[0] === least[0] && own[1] < least[1])) {
  console.error(
    'replicated-log needs Node ' +
      needed +
      ' or later; this is Node ' +
      process.versions.node +
      ' (' +
      process.execPath +
      ')',
  );
  process.exit(1);
}
