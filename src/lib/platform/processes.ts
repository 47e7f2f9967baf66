/** Reads the processes of this machine from /proc. Platforms other than Linux seem to have none. */
import { readdirSync, readFileSync } from 'node:fs';

export interface ProcessStatus {
  readonly pid: number;
  readonly parent: number;
  readonly group: number;
  readonly session: number;
}

export function listProcesses(): number[] {
  return (orNull(() => readdirSync('/proc')) ?? []).map(Number).filter((pid) => pid > 0);
}

/** Null if the process has exited. */
export function readProcessStatus(pid: number): ProcessStatus | null {
  const stat = orNull(() => readFileSync(`/proc/${pid}/stat`, 'utf8'));
  if (stat === null) return null;
  // The command name may contain any character, and is followed by the state.
  const [, , parent, group, session] = stat.slice(stat.lastIndexOf(')')).split(' ');
  return { pid, parent: Number(parent), group: Number(group), session: Number(session) };
}

/** Returns null if the process has exited or access is denied. */
function orNull<Value>(read: () => Value): Value | null {
  try {
    return read();
  } catch {
    return null;
  }
}
