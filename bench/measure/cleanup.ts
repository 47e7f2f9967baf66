/** Cleans up the processes and directories of a scenario. */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { killAllServers } from '../../src/lib/launcher/server-process.ts';

/** A client whose server has failed may never finish closing. */
const CLOSE_TIMEOUT_MS = 5000;

const closers: (() => unknown)[] = [];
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

/** Closes a client before its server is killed. */
export function closeAfterScenario(close: () => unknown): void {
  closers.push(close);
}

/** Closes all clients, kills all processes and removes all directories. */
export async function endAll(): Promise<void> {
  const closing = Promise.allSettled(closers.splice(0).map(async (close) => close()));
  await Promise.race([closing, sleep(CLOSE_TIMEOUT_MS)]);
  const exits = [...running].map((child) => once(child, 'exit'));
  for (const child of running) child.kill('SIGKILL');
  await Promise.all([...exits, killAllServers()]);
  removeDirectories();
}

function removeDirectories(): void {
  for (const directory of directories)
    rmSync(directory, { recursive: true, force: true, maxRetries: 3 });
  directories.clear();
}
