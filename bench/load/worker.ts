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
  readonly isTls?: boolean;
  readonly request: RequestSpec | ProgramSpec;
  readonly connections: number;
  /** Unmeasured load before the slice, in ms. */
  readonly warmUpMs: number;
  readonly measureMs: number;
}

/** The counts of a slice. */
export interface SliceCount extends Percentiles {
  readonly requests: number;
  readonly elapsedMs: number;
  /** CPU time of the load generator during the measurement, in ms. */
  readonly cpuMs: number;
}

export type WorkerReport =
  | { readonly kind: 'measuring' }
  | { readonly kind: 'measured' }
  | { readonly kind: 'done'; readonly count: SliceCount }
  | { readonly kind: 'failed'; readonly reason: string };

function sendToParent(report: WorkerReport): void {
  process.send?.(report);
}

async function runSlice(spec: SliceSpec): Promise<SliceCount> {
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
  await Promise.race([loop.finished, sleep(measureMs)]);
  loop.recordIn(null);
  const elapsedMs = performance.now() - start;
  const { user, system } = process.cpuUsage(cpu);
  sendToParent({ kind: 'measured' });
  loop.end();
  await loop.finished;
  const requests = latencies.count;
  return { requests, elapsedMs, cpuMs: (user + system) / 1000, ...latencies.percentiles() };
}

process.on('message', (spec: SliceSpec) => {
  runSlice(spec).then(
    (count) => sendToParent({ kind: 'done', count }),
    (error: Error) => sendToParent({ kind: 'failed', reason: error.message }),
  );
});
process.on('disconnect', () => process.exit());
