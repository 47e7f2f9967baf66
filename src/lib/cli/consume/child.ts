/** Starts the program that processes one message. */
import { type ChildProcess, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { closeSync, constants, openSync, unlinkSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { HAS_DEV_STDIN, HAS_JOB_CONTROL } from '../../platform/os.ts';

/** Starts a program with `input` on its stdin. The child emits `error` if it cannot be started. */
export function startChild(
  line: readonly string[],
  env: NodeJS.ProcessEnv,
  input: string,
): ChildProcess {
  const [program, ...args] = line as [string, ...string[]];
  const bytes = Buffer.from(input);
  // A container with a read-only file system can still write to /dev/shm.
  const file = HAS_DEV_STDIN
    ? (createInput(tmpdir(), bytes) ?? createInput('/dev/shm', bytes))
    : null;
  try {
    const child = spawn(program, args, {
      env,
      stdio: [file ?? 'pipe', 'inherit', 'inherit'],
      // In a session of its own, a program does not get the terminal's Ctrl-C. Windows would open a console for it.
      detached: HAS_JOB_CONTROL,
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
