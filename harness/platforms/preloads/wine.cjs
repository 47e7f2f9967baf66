/** Removes the differences between Wine and Windows that the suite meets. */
const childProcess = require('node:child_process');
const fs = require('node:fs');

require('./hide-proc.cjs');

// Wine rejects the TCP keep-alive option that every `fetch` sets.
process.binding('tcp_wrap').TCP.prototype.setKeepAlive = () => 0;

const { spawnSync } = childProcess;

/** Wine occasionally cannot start a process: "failed to map the shared user data". */
function spawnWithRetry(...args) {
  const result = spawnSync(...args);
  return result.error?.code === 'UNKNOWN' ? spawnSync(...args) : result;
}

/** Uses a file, because with pipes `spawnSync` can block after wmic has exited. */
function listProcesses(timeout) {
  const path = `processes-${process.pid}.txt`;
  const fd = fs.openSync(path, 'w');
  const args = ['process', 'get', 'Name,ParentProcessId,ProcessId'];
  spawnWithRetry('wmic', args, { stdio: ['ignore', fd, 'ignore'], timeout });
  fs.closeSync(fd);
  const table = fs.readFileSync(path, 'utf16le');
  fs.rmSync(path);
  return table;
}

// Wine's taskkill lacks /t, so name the Node processes that the target has started.
childProcess.spawnSync = (program, args, options) => {
  if (!program.endsWith('taskkill.exe') || !args.includes('/t'))
    return spawnSync(program, args, options);
  const target = args[args.indexOf('/pid') + 1];
  const rows = listProcesses(options.timeout).matchAll(/^node\.exe +(\d+) +(\d+)/gm);
  const children = [...rows].flatMap(([, parent, pid]) => (parent === target ? ['/pid', pid] : []));
  return spawnWithRetry(program, [...children, ...args.filter((arg) => arg !== '/t')], options);
};
require('node:module').syncBuiltinESMExports();

require('./inherit.cjs')(__filename);
