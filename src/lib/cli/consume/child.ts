/** Starts and signals the program that processes one message. */
import { type ChildProcess, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { closeSync, constants, openSync, unlinkSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { listProcesses, readProcessStatus } from '../processes.ts';

/** In a session of its own, a program does not get the terminal's Ctrl-C. Windows would open a console for it. */
const HAS_GROUPS = process.platform !== 'win32';

/** Starts a program with `input` on its stdin. The child emits `error` if it cannot be started. */
export function startChild(
  line: readonly string[],
  env: NodeJS.ProcessEnv,
  input: string,
): ChildProcess {
  const [program, ...args] = line as [string, ...string[]];
  const bytes = Buffer.from(input);
  // A container with a read-only file system can still write to /dev/shm.
  const file = HAS_GROUPS ? (createInput(tmpdir(), bytes) ?? createInput('/dev/shm', bytes)) : null;
  try {
    const child = spawn(program, args, {
      env,
      stdio: [file ?? 'pipe', 'inherit', 'inherit'],
      detached: HAS_GROUPS,
    });
    // The program need not read its input.
    child.stdin?.on('error', () => {}).end(bytes);
    return child;
  } finally {
    if (file !== null) closeSync(file);
  }
}

/**
 * Opens a deleted file with these bytes; null if the directory cannot store them. Node's pipes are sockets, which a program
 * cannot open as `/dev/stdin`.
 */
function createInput(directory: string, bytes: Buffer): number | null {
  const path = join(directory, `replicated-log-${randomUUID()}`);
  let file: number | null = null;
  try {
    file = openSync(path, constants.O_RDWR | constants.O_CREAT | constants.O_EXCL, 0o600);
    unlinkSync(path);
    // A write at a position leaves the offset at 0, where the program begins to read.
    if (writeSync(file, bytes, 0, bytes.length, 0) === bytes.length) return file;
  } catch {
    // The directory is missing, read-only or full.
  }
  if (file !== null) closeSync(file);
  return null;
}

/** Sends a signal to a child and its descendants. */
export function signalTree({ pid }: ChildProcess, signal: NodeJS.Signals): void {
  if (pid === undefined) return;
  for (const target of HAS_GROUPS ? [...findGroups(pid)].map((group) => -group) : [pid]) {
    try {
      process.kill(target, signal);
    } catch {
      // It has just exited.
    }
  }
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
