/** Controls the load generator, a child process that runs slices. */
import { type ChildProcess, fork } from 'node:child_process';
import type { SliceCount, SliceSpec, WorkerReport } from '../load/worker.ts';
import { killOnExit } from './cleanup.ts';
import { machineCpuMs, readCpuMs } from './usage.ts';

/** The counts of a slice, with the CPU time of the servers and the load generator. */
export interface Slice extends SliceCount {
  /** CPU time of each watched process and of the load generator during the measurement, in ms. */
  readonly cpuMsBy: Readonly<Record<string, number>>;
  /** CPU time of the whole machine during the measurement, in ms. */
  readonly machineMs: number;
}

export class LoadGenerator {
  readonly #child: ChildProcess;
  #onReport: (report: WorkerReport) => void = () => {};

  constructor() {
    this.#child = fork(new URL('../load/worker.ts', import.meta.url), { stdio: 'inherit' });
    killOnExit(this.#child);
    this.#child.on('message', (report: WorkerReport) => this.#onReport(report));
    this.#child.on('exit', () => {
      this.#onReport({ kind: 'failed', reason: 'the load generator has exited' });
    });
  }

  /** Runs one slice. Rejects on any error response. */
  run(spec: SliceSpec, pids: Readonly<Record<string, number>>): Promise<Slice> {
    const usage = () => ({
      machineMs: machineCpuMs(),
      by: Object.entries(pids).map(([name, pid]) => [name, readCpuMs(pid)] as const),
    });
    let before = usage();
    let after = before;
    return new Promise((resolve, reject) => {
      this.#onReport = (report) => {
        if (report.kind === 'measuring') before = usage();
        else if (report.kind === 'measured') after = usage();
        else if (report.kind === 'failed') reject(new Error(report.reason));
        else {
          const used = after.by.map(([name, ms], i) => [name, ms - (before.by[i]?.[1] ?? 0)]);
          const cpuMsBy = { load: report.count.cpuMs, ...Object.fromEntries(used) };
          const machineMs = after.machineMs - before.machineMs;
          resolve({ ...report.count, cpuMsBy, machineMs });
        }
      };
      if (this.#child.connected) this.#child.send(spec);
      else reject(new Error('the load generator has exited'));
    });
  }
}
