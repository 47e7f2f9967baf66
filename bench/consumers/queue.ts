/** The operations of the `consumers` scenario that all compared systems implement, and one slice of them. */
import type { Contender } from '../measure/compare.ts';

export const WORKERS = 4;
/** How many messages each worker handles at a time. */
export const CONCURRENCY = 100;

/** The shared handler of all workers. `id` identifies the message. */
export type OnMessage = (id: number | string) => void;

export interface Workers {
  /** Rejects if a worker fails. */
  readonly running: Promise<unknown>;
  /** Stops the workers, and waits until the servers have their acks. */
  stop(): Promise<void>;
}

/** Runs `work` until `stop` aborts its signal. */
export function runUntilStopped(work: (signal: AbortSignal) => Promise<unknown>): Workers {
  const stopping = new AbortController();
  const running = work(stopping.signal);
  const stop = async () => {
    stopping.abort();
    await running;
  };
  return { running, stop };
}

/** Servers with a log and one consumer of it. */
export interface Queue {
  readonly pids: readonly number[];
  /** Appends messages that the consumer will deliver. */
  add(count: number): Promise<void>;
  startWorkers(onMessage: OnMessage): Workers;
}

/**
 * Runs workers until they have handled `count` messages. The returned function stops them, and
 * rejects unless exactly `count` messages were delivered, each once.
 */
export async function drain(
  queue: Pick<Queue, 'startWorkers'>,
  count: number,
): Promise<() => Promise<void>> {
  const ids: (number | string)[] = [];
  let onDrained = () => {};
  const drained = new Promise<void>((resolve) => {
    onDrained = resolve;
  });
  const workers = queue.startWorkers((id) => {
    if (ids.push(id) === count) onDrained();
  });
  await Promise.race([drained, workers.running]);
  return async () => {
    await workers.stop();
    const distinct = new Set(ids).size;
    if (ids.length === count && distinct === count) return;
    throw new Error(`expected ${count} messages; got ${distinct} in ${ids.length} deliveries`);
  };
}

/** Each slice appends `count` messages unmeasured; its one step consumes them. */
export function draining(name: string, queue: Queue, count: number): Required<Contender> {
  let finish = async () => {};
  return {
    name,
    pid: queue.pids,
    async prepare() {
      await queue.add(count);
      return () => finish();
    },
    async step() {
      finish = await drain(queue, count);
    },
  };
}
