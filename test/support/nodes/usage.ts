/** The memory and CPU time of a node's process; only on systems with `/proc`. */
import { readFile } from 'node:fs/promises';

/** /proc reports CPU time in USER_HZ, which is 100 regardless of the kernel's tick rate. */
const TICKS_PER_SECOND = 100;

/** Resident memory now, in MiB. */
export async function residentMebibytes(node: { readonly pid: number }): Promise<number> {
  const status = await readFile(`/proc/${node.pid}/status`, 'utf8');
  return Number(/VmRSS:\s+(\d+)/.exec(status)?.[1]) / 1024;
}

/** Peak resident memory, in MiB. */
export async function peakMebibytes(node: { readonly pid: number }): Promise<number> {
  const status = await readFile(`/proc/${node.pid}/status`, 'utf8');
  return Number(/VmHWM:\s+(\d+)/.exec(status)?.[1]) / 1024;
}

/** CPU time used so far, in seconds. It does not depend on other load on the machine. */
export async function cpuSeconds(node: { readonly pid: number }): Promise<number> {
  const stat = await readFile(`/proc/${node.pid}/stat`, 'utf8');
  // Skip the process name, which may contain spaces. State is field 3; utime and stime are 14 and
  // 15.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return (Number(fields[11]) + Number(fields[12])) / TICKS_PER_SECOND;
}
