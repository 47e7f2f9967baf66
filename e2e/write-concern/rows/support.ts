/** What several kinds of rows share: clients, signals for programs, and the outcome of a job. */

import type { CommandRun } from '../../../harness/support/command.ts';
import { DEADLINE_MS, waitFor } from '../../../harness/support/wait.ts';
import { ReplicatedLogClient } from '../../../src/client.ts';
import { EventLog, event } from '../../../src/events.ts';
import { type Cell, interruptBy, type Report } from '../table.ts';

const STOP_SIGNALS = ['SIGINT', 'SIGTERM'] as const;

export const SIGNAL_COLUMNS = interruptBy(...STOP_SIGNALS);

/** Sends the program the signal of the cell's column, when that is due. */
export function forwardSignals(cell: Cell, run: CommandRun): CommandRun {
  for (const name of STOP_SIGNALS)
    cell.signal(name).addEventListener('abort', () => run.child.kill(name));
  return run;
}

/** A client of all nodes, with the columns `client signal` and `timeoutMs`. */
export function connect(cell: Cell, signal = cell.signal('client signal')): ReplicatedLogClient {
  return new ReplicatedLogClient({
    nodes: cell.nodes.map(({ url }) => url),
    signal,
    timeoutMs: cell.limitMs('timeoutMs') ?? DEADLINE_MS,
    backoffMaxMs: 500,
    onRetry: () => {},
  });
}

export function createEvents(log: ReplicatedLogClient) {
  return new EventLog(log, {
    job: event<object>(),
    written: event<{ text: string; tags: string[] }>(({ tags }) => tags),
  });
}

export interface Worker {
  /** Resolves if the worker has stopped without an error. */
  readonly ended: Promise<unknown>;
  /** Stops the worker gracefully. */
  stop(): void;
}

/**
 * Gives a worker one job. `cell.id` is the job's tag, and must be the consumer's name. A worker reports success in two ways:
 * it stops without an error, or it acknowledges the job, which then never runs again.
 */
export async function runJob(cell: Cell, startWorker: () => Worker): Promise<Report> {
  const log = connect(cell, cell.t.signal);
  const { seq } = await log.append('{"type":"job"}', { tags: [cell.id, 'type:job'], w: 'all' });
  const readState = () =>
    log.messageStatus(cell.id, seq).then(
      ({ state }) => state,
      () => null,
    );
  const { ended, stop } = startWorker();
  const stopWhenDone = async () => {
    await cell.waitForFailover();
    await waitFor('the ack', async () => (await readState()) === 'finished');
    stop();
  };
  try {
    await Promise.all([ended, cell.column.kind !== 'interruption' && stopWhenDone()]);
  } catch (error) {
    await cell.waitForFailover();
    if ((await waitFor('the state of the job', readState)) !== 'finished') throw error;
  }
  return 'success';
}
