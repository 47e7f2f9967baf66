/** The setup that the tests of `onFinalFailure` share. */
import type { TestContext } from 'node:test';
import {
  type DEFINITIONS,
  drain,
  listEvents,
  PAID,
  setUp,
} from '../../../harness/sdk/events/support.ts';
import type { ConsumeOptions } from '../../../src/client.ts';
import type { EventLogOptions, FailedJob, JobHandlers } from '../../../src/events.ts';

export type Handlers = JobHandlers<typeof DEFINITIONS>;
export type Failed = FailedJob<typeof DEFINITIONS>;
type Options = Omit<ConsumeOptions, 'tags'> & {
  onFinalFailure?: ((job: Failed) => unknown) | undefined;
};

export const QUEUE = { tags: ['order:o1'], orderBy: 'order:', retryMs: 1, maxAttempts: 2 };
export const FAILED = { type: 'mailed', order: 'failed' } as const;
export const UNREPORTED =
  'the last attempt did not report to this worker, for example because its process crashed, or was stopped during onFinalFailure';

export function decline(): never {
  throw new Error('declined');
}

/** Starts a node whose log has one job. By default, `onFinalFailure` emits `FAILED`. */
export async function setUpJob(t: TestContext, logOptions?: EventLogOptions) {
  const { log, events } = await setUp(t, logOptions);
  await events.append(PAID);
  const failed: Failed[] = [];
  const errors: unknown[] = [];
  const warnings: string[] = [];
  const emitFailed = (job: Failed) => job.emit(FAILED);

  /** Runs a worker until its signal aborts. */
  const start = (handlers: Handlers, options: Options) => {
    const onFinalFailure = (job: Failed) => {
      failed.push(job);
      return (options.onFinalFailure ?? emitFailed)(job);
    };
    const onError = (error: unknown) => void errors.push(error);
    const onWarning = (text: string) => void warnings.push(text);
    const all = { ...QUEUE, onError, onWarning, ...options, onFinalFailure };
    return events.work('jobs', all, handlers);
  };
  return {
    log,
    events,
    failed,
    errors,
    warnings,
    start,
    /** Runs a worker until the consumer is idle. */
    work: (handlers: Handlers, options: Options = {}) =>
      drain(log, (signal) => start(handlers, { ...options, signal })),
    listFailed: () => failed.map(({ attempt, error }) => `${attempt}: ${error.message}`),
    listResults: () => listEvents(events.readAll({ types: ['mailed'] })),
    listDead: async () =>
      (await log.deadLetters('jobs')).map(({ attempt, error }) => `${attempt}: ${error}`),
  };
}
