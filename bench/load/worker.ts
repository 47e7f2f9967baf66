/**
 * The load generator process. It runs one slice (a short period of load on one target) at a time
 * for its parent, and reports the counts. It is a separate process so that its CPU time can be
 * measured.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { ClosedLoop } from './closed-loop.ts';
import { Latencies, type Percentiles } from './latencies.ts';
import { ProgramLoop, type ProgramSpec } from './programs.ts';
import type { RequestSpec } from './protocol.ts';
import { createProtocol } from './protocols.ts';

export interface SliceSpec {
  readonly port: number;
  /** Ports to distribute the connections over, round-robin; defaults to `port`. */
  readonly ports?: readonly number[];
  readonly isTls?: boolean;
  readonly request: RequestSpec | ProgramSpec;
  readonly connections: number;
  /** The minimum interval between requests on a connection; default 0. */
  readonly everyMs?: number;
  /** Unmeasured load before the slice, in ms. */
  readonly warmUpMs: number;
  /** Null to run until the `end` command. */
  readonly measureMs: number | null;
}

/** The counts of a slice. */
export interface SliceCount extends Percentiles {
  readonly requests: number;
  readonly elapsedMs: number;
  /** CPU time of the load generator during the measurement, in ms. */
  readonly cpuMs: number;
}

/** A command from the parent: run this slice, or end the current one. */
export type WorkerCommand = SliceSpec | 'end';

export type WorkerReport =
  | { readonly kind: 'measuring' }
  | { readonly kind: 'measured' }
  | { readonly kind: 'done'; readonly count: SliceCount }
  | { readonly kind: 'failed'; readonly reason: string };

function sendToParent(report: WorkerReport): void {
  process.send?.(report);
}

let onEnd = () => {};

async function runSlice(spec: SliceSpec): Promise<SliceCount> {
  const ended = new Promise<void>((resolve) => {
    onEnd = resolve;
  });
  const { warmUpMs, measureMs, request, ...options } = spec;
  const loop =
    'library' in request
      ? new ProgramLoop(request, spec.port, spec.connections)
      : new ClosedLoop({ ...options, newProtocol: () => createProtocol(request) });
  await Promise.race([loop.finished, loop.started]);
  await Promise.race([loop.finished, sleep(warmUpMs)]);
  const latencies = new Latencies();
  const cpu = process.cpuUsage();
  const start = performance.now();
  sendToParent({ kind: 'measuring' });
  loop.recordIn(latencies);
  await Promise.race([loop.finished, ended, ...(measureMs === null ? [] : [sleep(measureMs)])]);
  loop.recordIn(null);
  const elapsedMs = performance.now() - start;
  const { user, system } = process.cpuUsage(cpu);
  sendToParent({ kind: 'measured' });
  loop.end();
  await loop.finished;
  const requests = latencies.count;
  return { requests, elapsedMs, cpuMs: (user + system) / 1000, ...latencies.percentiles() };
}

process.on('message', (command: WorkerCommand) => {
  if (command === 'end') {
    onEnd();
    return;
  }
  runSlice(command).then(
    (count) => sendToParent({ kind: 'done', count }),
    (error: Error) => sendToParent({ kind: 'failed', reason: error.message }),
  );
});
process.on('disconnect', () => process.exit());
