/** Signals a child process together with its descendants. */
import { type ChildProcess, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { IS_WINDOWS } from './os.ts';
import { listProcesses, readProcessStatus } from './processes.ts';

const TASKKILL_TIMEOUT_MS = 10_000;

/** The child must lead a session. Windows has neither sessions nor signals, and always kills. */
export function signalTree(child: ChildProcess, signal: NodeJS.Signals): void {
  if (child.pid === undefined) return;
  if (IS_WINDOWS) {
    killWindowsTree(child);
    return;
  }
  for (const group of findGroups(child.pid)) {
    try {
      process.kill(-group, signal);
    } catch {
      // It has just exited.
    }
  }
}

/** Synchronous, because the caller may exit next. */
function killWindowsTree(child: ChildProcess): void {
  // Without a path, Windows would search the working directory first.
  const taskkill = join(process.env.SystemRoot ?? 'C:\\Windows', 'System32', 'taskkill.exe');
  spawnSync(taskkill, ['/pid', String(child.pid), '/t', '/f'], {
    stdio: 'ignore',
    windowsHide: true,
    timeout: TASKKILL_TIMEOUT_MS,
  });
  // A policy may forbid taskkill.
  child.kill('SIGKILL');
}

/**
 * The process group of a session leader, and on Linux those that its descendants have created, as `timeout` and `setsid`
 * do. A daemon that has left both the session and its parent is not found.
 */
function findGroups(leader: number): Set<number> {
  const all = listProcesses().flatMap((pid) => readProcessStatus(pid) ?? []);
  const tree = new Set(all.filter(({ session }) => session === leader));
  // The loop also visits the processes that it adds.
  for (const { pid } of tree) for (const other of all) if (other.parent === pid) tree.add(other);
  return new Set([leader, ...[...tree].map(({ group }) => group)]);
}
