/** Removes the differences between Wine 8 and Windows that the suite meets. */
const childProcess = require('node:child_process');

require('./hide-proc.cjs');

// Wine rejects the TCP keep-alive option that every `fetch` sets.
process.binding('tcp_wrap').TCP.prototype.setKeepAlive = () => 0;

// Wine's taskkill lacks /t, so name the Node processes that the target has started.
const { spawnSync } = childProcess;
childProcess.spawnSync = (program, args, options) => {
  if (!program.endsWith('taskkill.exe') || !args.includes('/t'))
    return spawnSync(program, args, options);
  const target = args[args.indexOf('/pid') + 1];
  const { stdout } = spawnSync('wmic', ['process', 'get', 'Name,ParentProcessId,ProcessId']);
  const rows = stdout.toString('utf16le').matchAll(/^node\.exe +(\d+) +(\d+)/gm);
  const children = [...rows].flatMap(([, parent, pid]) => (parent === target ? ['/pid', pid] : []));
  return spawnSync(program, [...children, ...args.filter((arg) => arg !== '/t')], options);
};
require('node:module').syncBuiltinESMExports();

require('./inherit.cjs')(__filename);
