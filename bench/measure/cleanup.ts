/** Cleans up the processes and directories of a scenario. */
import type { ChildProcess } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';

const running = new Set<ChildProcess>();
const directories = new Set<string>();

// The launcher's exit handler, which was registered first, has killed the servers.
process.on('exit', () => {
  for (const child of running) child.kill('SIGKILL');
  // An exiting server may still change its directory, and `rmSync` then stops early.
  for (const directory of directories)
    while (existsSync(directory))
      rmSync(directory, { recursive: true, force: true, maxRetries: 3 });
});
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => process.exit(1));

/** Ensures that a child that is not a server is killed when this process exits. */
export function killOnExit(child: ChildProcess): void {
  running.add(child);
  child.once('exit', () => running.delete(child));
  child.once('error', () => running.delete(child));
}

/** Creates a directory in `parent` that is removed when the scenario's process exits. */
export function temporaryDirectory(parent: string): string {
  const directory = mkdtempSync(join(parent, 'replicated-log-bench-'));
  directories.add(directory);
  return directory;
}
