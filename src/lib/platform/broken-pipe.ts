/**
 * Detects that the reader of stdout exits, as in `replicated-log tail | head -3`. The next write
 * would fail with EPIPE, but it may be hours away, and no runtime reports a closed pipe otherwise.
 * On Linux, /proc shows which processes have the pipe open. Other platforms rely on EPIPE.
 */
import { fstatSync, lstatSync, readdirSync, readlinkSync } from 'node:fs';
import { listProcesses, orNull, readProcessStatus } from './processes.ts';

const STDOUT = 1;
/** The polling interval, in ms. */
const POLL_MS = 200;
/**
 * The owner-read bit. On a link in /proc/PID/fd, it means that the descriptor is open for reading.
 */
const READABLE = 0o400;

/** Starts polling, if stdout is a pipe whose reader is visible in /proc. */
export function watchPipeReader(onGone: () => void): void {
  const pipe = readLinkTarget(`/proc/self/fd/${STDOUT}`);
  if (pipe === null || !fstatSync(STDOUT).isFIFO()) return;
  let reader = findPipeReader(pipe);
  const check = () => {
    if (reader !== null && readLinkTarget(reader) === pipe) return;
    reader = findPipeReader(pipe);
    if (reader !== null) return;
    clearInterval(timer);
    // The pipe may have been passed to another user's process, as with sudo.
    if (!isAnyHidden()) onGone();
  };
  // A reader that was never visible may be in another container.
  const timer = reader === null ? undefined : setInterval(check, POLL_MS).unref();
}

/**
 * The descriptor through which another process reads the pipe, such as `/proc/42/fd/0`; null if
 * none is visible.
 */
function findPipeReader(pipe: string): string | null {
  for (const pid of otherProcesses()) {
    const folder = `/proc/${pid}/fd`;
    const found = listFolder(folder)?.find((fd) => {
      return readLinkTarget(`${folder}/${fd}`) === pipe && isReadable(`${folder}/${fd}`);
    });
    if (found !== undefined) return `${folder}/${found}`;
  }
  return null;
}

/** Whether the pipeline has a process whose descriptors we may not inspect. */
function isAnyHidden(): boolean {
  const ownGroup = readProcessStatus(process.pid)?.group;
  return otherProcesses().some((pid) => {
    return listFolder(`/proc/${pid}/fd`) === null && readProcessStatus(pid)?.group === ownGroup;
  });
}

/**
 * All other pids, nearest first, because the reader was started at about the same time as this
 * process.
 */
function otherProcesses(): number[] {
  const distance = (pid: number) => Math.abs(pid - process.pid);
  return listProcesses()
    .filter((pid) => pid !== process.pid)
    .sort((a, b) => distance(a) - distance(b));
}

const listFolder = (folder: string) => orNull(() => readdirSync(folder));
const readLinkTarget = (link: string) => orNull(() => readlinkSync(link));
const isReadable = (link: string) => Boolean((orNull(() => lstatSync(link).mode) ?? 0) & READABLE);
