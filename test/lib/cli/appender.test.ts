/** The deadline of the `append` command, when a retry is under way. */
import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import {
  type AppendOptions,
  NoAnswerError,
  type ReplicatedLogClient,
} from '../../../src/client.ts';
import { Appender } from '../../../src/lib/cli/appender.ts';
import type { StatusLine } from '../../../src/lib/cli/output.ts';

/** Starts an append with `--wait 3`, whose request ends only when the test says so. */
function startAppend(t: TestContext) {
  t.mock.timers.enable({ apis: ['setTimeout', 'Date'] });
  t.mock.method(performance, 'now', () => Date.now());
  let respond = () => {};
  const append = (_: unknown, { signal }: AppendOptions) =>
    new Promise((resolve, reject) => {
      respond = () => resolve({ status: 'pending' });
      signal?.addEventListener('abort', () => reject(signal.reason));
    });
  const terms = { w: 3, expectedLength: undefined, tags: undefined, unless: undefined };
  const client = { append } as unknown as ReplicatedLogClient;
  const appender = new Appender(client, {} as StatusLine, { ...terms, key: 'k', waitMs: 3000 });
  const error = new NoAnswerError('no master responds');
  return {
    result: appender.append(['a']),
    respond: () => respond(),
    fail: (pauseMs: number) =>
      appender.checkRetry({ nodes: ['a', 'b'], error, failures: 1, failingMs: 0, pauseMs }),
  };
}

it('reports a batch as pending if the master returns just before the deadline', async (t) => {
  const { result, respond, fail } = startAppend(t);
  fail(2900);
  t.mock.timers.tick(3900);
  respond();
  assert.equal((await result).status, 'pending');
});

it('gives up at the deadline during a backoff', async (t) => {
  const { result, fail } = startAppend(t);
  fail(3100);
  t.mock.timers.tick(3000);
  await assert.rejects(result, NoAnswerError);
});

it('gives up when the retry that has outlasted the deadline fails', async (t) => {
  const { result, fail } = startAppend(t);
  fail(2900);
  t.mock.timers.tick(3000);
  fail(50);
  await assert.rejects(result, NoAnswerError);
});

it('gives up 2 s after the deadline if that retry gets no response', async (t) => {
  const { result, fail } = startAppend(t);
  fail(2900);
  t.mock.timers.tick(3000);
  t.mock.timers.tick(2000);
  await assert.rejects(result, NoAnswerError);
});
