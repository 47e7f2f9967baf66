/** The results of JavaScript workers, and the ticks of schedules. */

import { NEVER_MS } from '../../../harness/support/time.ts';
import { PermanentError, type ReplicatedLogClient } from '../../../src/client.ts';
import {
  type Cell,
  interruptBy,
  keepWaiting,
  limitBy,
  POSITIVE_TIMES_MS,
  type Report,
  type Row,
} from '../table.ts';
import { connect, createEvents, runJob } from './support.ts';

const WORKER_COLUMNS = [
  ...interruptBy('client signal'),
  ...keepWaiting([...interruptBy('signal'), ...limitBy('handlerTimeoutMs', POSITIVE_TIMES_MS)]),
];

type Work = (
  log: ReplicatedLogClient,
  cell: Cell,
  options: ReturnType<typeof buildOptions>,
) => Promise<void>;

export const JOB_ROWS: readonly Row[] = [
  buildWorkerRow('consume', (log, { id, text }, options) =>
    log.consume(id, options, () => ({ message: text, tags: [] })),
  ),
  buildWorkerRow('work', (log, cell, options) =>
    createEvents(log).work(cell.id, options, { job: ({ emit }) => emit(buildEvent(cell)) }),
  ),
  buildWorkerRow('onFinalFailure', (log, cell, options) =>
    createEvents(log).work(
      cell.id,
      { ...options, onError: () => {}, onFinalFailure: ({ emit }) => emit(buildEvent(cell)) },
      { job: () => Promise.reject(new PermanentError('the job has failed')) },
    ),
  ),
  { name: 'schedule', columns: interruptBy('signal', 'client signal'), run: runSchedule },
];

function buildWorkerRow(name: string, work: Work): Row {
  const startWorker = (cell: Cell) => {
    // A partitioned master delivers no job, so the partition must begin between the handler and its append.
    const log = connect(cell);
    const append = log.append.bind(log);
    log.append = (...args) => cell.waitForTurn().then(() => append(...args));
    const controller = new AbortController();
    const stop = () => controller.abort();
    cell.signal('signal').addEventListener('abort', stop);
    return { ended: work(log, cell, buildOptions(cell, controller.signal)), stop };
  };
  return {
    name: `result of ${name}`,
    columns: WORKER_COLUMNS,
    run: (cell) => runJob(cell, () => startWorker(cell)),
  };
}

function buildOptions(cell: Cell, signal: AbortSignal) {
  const handlerTimeoutMs = cell.limitMs('handlerTimeoutMs');
  return { tags: [cell.id], ackTimeoutMs: NEVER_MS, handlerTimeoutMs, signal };
}

function buildEvent({ text }: Cell) {
  return { type: 'written' as const, text, tags: [] };
}

/** A schedule with one missed tick. It reports success by asking for the tick after that. */
async function runSchedule(cell: Cell): Promise<Report> {
  const tick = new Date(Date.now() - 1000);
  let report: Report = 'pending';
  const next = (after: Date) => {
    if (after < tick) return tick;
    report = 'success';
    return null;
  };
  const signal = cell.signal('signal');
  await createEvents(connect(cell)).schedule(
    cell.id,
    { next, since: new Date(0), missed: 'all', signal, onWarning: () => {} },
    () => cell.waitForTurn().then(() => buildEvent(cell)),
  );
  return report;
}
