/** What the operating system supports. Code outside this folder uses these facts, and never the OS's name. */
import { constants, readFileSync } from 'node:fs';

export const IS_WINDOWS = process.platform === 'win32';

/** Whether paths have drive letters and backslashes, as in `C:\data`. */
export const HAS_DRIVE_LETTERS = IS_WINDOWS;
/** Whether a directory can be synced, which makes the names of its files durable. */
export const CAN_SYNC_DIRECTORY = !IS_WINDOWS;
/** Whether a rename can replace a file that is open. */
export const CAN_REPLACE_OPEN_FILE = !IS_WINDOWS;
/** Whether there are sessions, process groups, SIGSTOP and SIGCONT. */
export const HAS_JOB_CONTROL = !IS_WINDOWS;

/** The flag of `open` that bypasses the page cache; null if the OS has none. Only Linux has one. */
export const DIRECT_IO_FLAG: number | null = constants.O_DIRECT ?? null;

/** An id that changes whenever the machine boots; null if the OS has none. Only Linux has one. */
export function readBootId(path = '/proc/sys/kernel/random/boot_id'): string | null {
  try {
    return readFileSync(path, 'utf8').trim() || null;
  } catch {
    return null;
  }
}

/** Whether a program can open its stdin as `/dev/stdin`. */
export const HAS_DEV_STDIN = !IS_WINDOWS;
