/** Hides /proc and /sys, which only Linux has. */
const fs = require('node:fs');

const hide = (path) => (/^\/(proc|sys)(\/|$)/.test(path) ? `/absent${path}` : path);
for (const name of ['existsSync', 'openSync', 'readFileSync', 'readdirSync', 'readlinkSync']) {
  const real = fs[name];
  fs[name] = (path, ...rest) => real(hide(path), ...rest);
}
require('node:module').syncBuiltinESMExports();
