/** Load targets: the port, the request, and the processes that serve it. */
import type { LibraryName, ProgramSpec } from '../load/programs.ts';
import type { RequestSpec } from '../load/protocol.ts';
import type { SliceTimes } from '../settings.ts';
import type { LoadGenerator, Slice } from './load.ts';
import { interleave } from './repetitions.ts';
import { appendRequest } from './requests.ts';

export interface Target {
  /** `floor`, `w=3`, `redis` ... */
  readonly kind: string;
  /**
   * What distinguishes it from other targets of its kind, such as `1024 connections`; may be empty.
   */
  readonly variant: string;
  readonly port: number;
  /** Whether to use HTTPS. */
  readonly isTls?: boolean;
  readonly request: RequestSpec | ProgramSpec;
  readonly connections: number;
  /** Messages in one request. */
  readonly messages: number;
  /** Processes whose CPU is measured, by name. */
  readonly pids: Readonly<Record<string, number>>;
}

/** The slices of each target, in the order of the repetitions. */
export type Repetitions = ReadonlyMap<Target, readonly Slice[]>;

export interface AppendOptions {
  readonly w?: number;
  readonly variant?: string;
  readonly bytes?: number;
  readonly messages?: number;
  readonly connections?: number;
  readonly isTls?: boolean;
}

/** Creates a target that appends to a master or the baseline server. */
export function appending(
  kind: string,
  { port, pids }: Pick<Target, 'port' | 'pids'>,
  {
    w = 1,
    variant = '',
    bytes = 100,
    messages = 1,
    connections = 64,
    isTls = false,
  }: AppendOptions = {},
): Target {
  const request = appendRequest(bytes, messages, w);
  return { kind, variant, port, isTls, request, connections, messages, pids };
}

/** Creates a target for a program that appends through this client library. */
export function throughLibrary(
  library: LibraryName,
  { port, pids }: Pick<Target, 'port' | 'pids'>,
  { variant, connections, w }: { variant: string; connections: number; w: number },
): Target {
  return { kind: library, variant, port, request: { library, w }, connections, messages: 1, pids };
}

/** Runs one short slice per target and repetition. */
export function alternate(
  load: LoadGenerator,
  targets: readonly Target[],
  times: SliceTimes,
): Promise<Repetitions> {
  return interleave(targets, times.repetitions, (target, isWarmUp) => {
    const { port, isTls = false, request, connections, pids } = target;
    const { warmUpMs } = times;
    const sharing = targets.filter((other) => other.port === port).length;
    const measureMs = isWarmUp ? times.firstMs / sharing : times.measureMs;
    return load.run({ port, isTls, request, connections, warmUpMs, measureMs }, pids);
  });
}
