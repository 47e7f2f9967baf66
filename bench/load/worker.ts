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
import { protocolOf } from './protocols.ts';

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
export type WorkerOrder = SliceSpec | 'end';

export type WorkerAnswer =
  | { readonly kind: 'measuring' }
  | { readonly kind: 'measured' }
  | { readonly kind: 'done'; readonly count: SliceCount }
  | { readonly kind: 'failed'; readonly reason: string };

function say(answer: WorkerAnswer): void {
  process.send?.(answer);
}

let onEnd = () => {};

async function play(spec: SliceSpec): Promise<SliceCount> {
  const ended = new Promise<void>((resolve) => {
    onEnd = resolve;
  });
  const { warmUpMs, measureMs, request, ...options } = spec;
  const loop =
    'library' in request
      ? new ProgramLoop(request.library, spec.port, spec.connections)
      : new ClosedLoop({ ...options, newProtocol: () => protocolOf(request) });
  await Promise.race([loop.over, loop.begun]);
  await Promise.race([loop.over, sleep(warmUpMs)]);
  const latencies = new Latencies();
  const cpu = process.cpuUsage();
  const start = performance.now();
  say({ kind: 'measuring' });
  loop.recordIn(latencies);
  await Promise.race([loop.over, ended, ...(measureMs === null ? [] : [sleep(measureMs)])]);
  loop.recordIn(null);
  const elapsedMs = performance.now() - start;
  const { user, system } = process.cpuUsage(cpu);
  say({ kind: 'measured' });
  loop.end();
  await loop.over;
  const requests = latencies.count;
  return { requests, elapsedMs, cpuMs: (user + system) / 1000, ...latencies.percentiles() };
}

process.on('message', (order: WorkerOrder) => {
  if (order === 'end') {
    onEnd();
    return;
  }
  play(order).then(
    (count) => say({ kind: 'done', count }),
    (error: Error) => say({ kind: 'failed', reason: error.message }),
  );
});
process.on('disconnect', () => process.exit());
