/** Measures the resident memory of a process. */
import { setTimeout as sleep } from 'node:timers/promises';
import { readResidentBytes } from './usage.ts';

const EVERY_MS = 5;

/** The resident memory before `work`, and its peak during `work`. */
export async function memoryDuring(
  pid: number,
  work: () => Promise<unknown>,
): Promise<{ readonly beforeBytes: number; readonly mostBytes: number }> {
  const beforeBytes = readResidentBytes(pid);
  let mostBytes = beforeBytes;
  const sample = () => {
    mostBytes = Math.max(mostBytes, readResidentBytes(pid));
  };
  const timer = setInterval(sample, EVERY_MS);
  try {
    await work();
    sample();
    return { beforeBytes, mostBytes };
  } finally {
    clearInterval(timer);
  }
}

/** The resident memory of an idle process: the minimum over `forMs`. */
export async function restingBytes(pid: number, forMs: number): Promise<number> {
  let least = readResidentBytes(pid);
  for (let waited = 0; waited < forMs; waited += 100) {
    await sleep(100);
    least = Math.min(least, readResidentBytes(pid));
  }
  return least;
}
