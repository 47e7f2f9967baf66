/** Tests and `startLog` give their children a clean environment, which would end a simulation. */
const { ChildProcess } = require('node:child_process');

/** Makes every child of `spawn`, `exec` and `execFile` preload the file at this path. */
module.exports = function preloadInChildren(path) {
  const option = `--require ${JSON.stringify(path)}`;
  const { spawn } = ChildProcess.prototype;
  ChildProcess.prototype.spawn = function (options) {
    const own = options.envPairs.find((pair) => pair.startsWith('NODE_OPTIONS='));
    if (own?.includes(option)) return spawn.call(this, options);
    const others = options.envPairs.filter((pair) => pair !== own);
    const envPairs = [...others, `${own ?? 'NODE_OPTIONS='} ${option}`];
    return spawn.call(this, { ...options, envPairs });
  };
};
