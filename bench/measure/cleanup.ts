/** Cleans up the processes and directories of a scenario. */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { killAllServers } from '../../src/lib/launcher/server-process.ts';

const running = new Set<ChildProcess>();
const directories = new Set<string>();

// The launcher's exit handler, which was registered first, has killed the servers.
process.on('exit', () => {
  for (const child of running) child.kill('SIGKILL');
  removeDirectories();
});
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => process.exit(1));

/** Ensures that a child that is not a server is killed when this process exits. */
export function killOnExit(child: ChildProcess): void {
  running.add(child);
  child.once('exit', () => running.delete(child));
  child.once('error', () => running.delete(child));
}

/** Creates a directory in `parent` that is removed after the scenario. */
export function temporaryDirectory(parent: string): string {
  const directory = mkdtempSync(join(parent, 'replicated-log-bench-'));
  directories.add(directory);
  return directory;
}

/** Kills all processes and removes all directories. */
export async function endAll(): Promise<void> {
  const exits = [...running].map((child) => once(child, 'exit'));
  for (const child of running) child.kill('SIGKILL');
  await Promise.all([...exits, killAllServers()]);
  removeDirectories();
}

function removeDirectories(): void {
  for (const directory of directories) rmSync(directory, { recursive: true, force: true });
  directories.clear();
}
