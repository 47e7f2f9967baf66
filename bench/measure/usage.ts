/** The CPU time and resident memory of a process, as Linux reports them. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';

/** Linux reports CPU time in hundredths of a second on all current platforms. */
const TICK_MS = 10;

/** User and system time of a process so far, in ms. */
export function readCpuMs(pid: number): number {
  const stat = readFileSync(`/proc/${pid}/stat`, 'latin1');
  // The command name in parentheses may contain spaces, so count the fields after it.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return (Number(fields[11]) + Number(fields[12])) * TICK_MS;
}

/**
 * As `readCpuMs`, but not rounded to ticks if the kernel has scheduler statistics. It omits threads
 * that have exited, so it suits differences over short periods.
 */
export function readPreciseCpuMs(pid: number): number {
  if (!existsSync(`/proc/${pid}/schedstat`)) return readCpuMs(pid);
  let ns = 0;
  for (const thread of readdirSync(`/proc/${pid}/task`)) {
    try {
      ns += Number.parseInt(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'latin1'), 10);
    } catch {
      // The thread has exited since the listing.
    }
  }
  return ns / 1e6;
}

/** Resident memory of a process now, in bytes. */
export function readResidentBytes(pid: number): number {
  return statusBytes(pid, 'VmRSS');
}

/** The peak resident memory of a process since its start, in bytes. */
export function readPeakResidentBytes(pid: number): number {
  return statusBytes(pid, 'VmHWM');
}

function statusBytes(pid: number, field: string): number {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8');
  return 1024 * Number(new RegExp(`^${field}:\\s+(\\d+) kB`, 'm').exec(status)?.[1]);
}

/** The CPU time of all cores together so far, in ms. */
export function machineCpuMs(): number {
  const line = readFileSync('/proc/stat', 'latin1').split('\n', 1)[0] as string;
  const [user = 0, nice = 0, system = 0, , , irq = 0, softIrq = 0] = line
    .split(/\s+/)
    .slice(1)
    .map(Number);
  return (user + nice + system + irq + softIrq) * TICK_MS;
}
