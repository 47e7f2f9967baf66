/** The memory of a node's process; only on systems with `/proc`. */
import { readFile } from 'node:fs/promises';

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
