/**
 * Exits with an error if Node is older than package.json requires. Uses old syntax, so that any
 * Node version can run it:
 *   node tools/require-node.cjs, or node --require ./tools/require-node.cjs FILE
 */
var needed = require('../package.json').engines.node.replace('>=', '');
var minimum = needed.split('.').map(Number);
var current = process.versions.node.split('.').map(Number);
if (current[0] < minimum[0] || (current[0] === minimum[0] && current[1] < minimum[1])) {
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
