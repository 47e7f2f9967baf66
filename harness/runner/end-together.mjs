/**
 * Ties all processes of a test run together, so that stopping the run leaves none of them behind.
 */
import { spawn } from 'node:child_process';
import { constants } from 'node:os';

const IS_INSIDE = 'TEST_RUN_INSIDE';

function endGroup(leader) {
  try {
    process.kill(-leader, 'SIGKILL');
  } catch {
    // The group is already empty.
  }
}

/**
 * Re-executes this program in its own process group, which is killed when the original process
 * exits for any reason. Returns only in the new process.
 */
export async function endTogether() {
  if (process.env[IS_INSIDE] !== undefined) {
    delete process.env[IS_INSIDE];
    process.stdin.resume().on('close', () => endGroup(process.pid));
    process.stdin.unref();
    return;
  }
  const child = spawn(process.execPath, [...process.execArgv, ...process.argv.slice(1)], {
    env: { ...process.env, [IS_INSIDE]: '1' },
    // Nothing is written to the pipe: the child sees it close when this process exits.
    stdio: ['pipe', 'inherit', 'inherit'],
    // Windows has no process groups, but ends the children of a Node process together with it.
    detached: process.platform !== 'win32',
  });
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) {
    process.on(signal, () => process.exit(128 + constants.signals[signal]));
  }
  await new Promise((resolve) => {
    child.on('exit', (code, signal) => {
      process.exitCode = code ?? 128 + constants.signals[signal];
      endGroup(child.pid);
      resolve();
    });
  });
  process.exit();
}
