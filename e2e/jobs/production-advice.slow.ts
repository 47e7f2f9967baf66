/** Checks the manual's advice for workers in production. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { findExcerpt, runCode } from '../../harness/manual/excerpts.ts';
import { clientOf } from '../../harness/sdk/client/support.ts';
import { startMaster } from '../../harness/support/nodes/local.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { ReplicatedLogClient } from '../../src/client.ts';
import { EventLog, event } from '../../src/events.ts';
import { QUEUE, setUpJob } from './events/final-failure-support.ts';

it("the production page's idle worker reports an outage to its logger", async (t) => {
  const master = await startMaster(t, []);
  const lines: string[] = [];
  const record = (...values: unknown[]) => lines.push(values.join(' '));
  const signals = new Map<string, () => void>();
  // The page's variant without Postgres.
  const code = findExcerpt('docs/operate/production.md', 'A worker').replaceAll(
    /^.*\b(?:outbox|pool)\b.*$/gm,
    '',
  );
  const worker = runCode(code, {
    ReplicatedLogClient,
    EventLog,
    definitions: { sent: event() },
    handlers: { sent() {} },
    logger: { warn: record, error: record },
    process: {
      env: { REPLICATED_LOG_NODES: master.url },
      on: process.on.bind(process),
      once: signals.set.bind(signals),
    },
  });
  t.after(() => {
    signals.get('SIGTERM')?.();
    return worker;
  });
  await waitFor('the consumer', async () => (await clientOf([master]).consumers()).length > 0);
  await master.stop('SIGKILL');
  await waitFor('a report', () => lines.some((line) => line.includes('keeps retrying')));
});

describe('createConsumer beside a worker with onFinalFailure', () => {
  const CASES = [
    ["removes the reserved attempt with the worker's maxAttempts", QUEUE.maxAttempts, 1],
    ['keeps the reserved attempt with one attempt more', QUEUE.maxAttempts + 1, 0],
  ] as const;
  for (const [name, maxAttempts, removed] of CASES) {
    it(name, async (t) => {
      const { log, work } = await setUpJob(t);
      await work({ paid() {} });
      const before = await log.consumer('jobs');
      const after = await log.createConsumer('jobs', { ...QUEUE, maxAttempts });
      assert.equal(before.maxAttempts - after.maxAttempts, removed);
    });
  }
});
