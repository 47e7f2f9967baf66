/** What a worker sends when its handler throws a `Snooze` or a `PermanentError`, against fake nodes. */

import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import { runInNewContext } from 'node:vm';
import { build } from 'esbuild';
import { deliver, scriptedNode } from '../../../../../harness/sdk/client/consume/fake-node.ts';
import { gate, startWorker } from '../../../../../harness/sdk/client/consume/support.ts';
import { waitFor } from '../../../../../harness/support/wait.ts';
import { type Handler, PermanentError, Snooze } from '../../../../../src/client.ts';
import { DELAY_MS_MAX } from '../../../../../src/lib/protocol/consumers/limits.ts';

const SNOOZED = { snooze: [{ id: 'c.1.1', retryMs: 500 }], errors: [] };

/** Runs the handler for one message, and returns what the worker has sent and reported. */
async function settle(t: TestContext, handler: Handler) {
  const node = await scriptedNode(t, { fetches: [deliver([1])] });
  const errors: unknown[] = [];
  const onError = (error: unknown) => void errors.push(error);
  const worker = startWorker(t, node.client, { onError, onWarning: assert.fail }, handler);
  const lists = () =>
    ['ack', 'nack', 'snooze', 'release'].filter((list) => node.sent(list).length > 0);
  await waitFor('a settlement', () => lists().length > 0);
  await worker.stop();
  assert.ok(node.seen.every(({ url }) => url.startsWith('/consumers')));
  const sent = JSON.stringify(Object.fromEntries(lists().map((list) => [list, node.sent(list)])));
  return { ...JSON.parse(sent.replace(/; at [^"]+/, '')), errors };
}

const throwing = (error: unknown) => () => Promise.reject(error);

/** The classes of a browser bundle that runs in another realm. */
async function loadCopy(): Promise<{
  Snooze: typeof Snooze;
  PermanentError: typeof PermanentError;
}> {
  const path = new URL(
    '../../../../../src/lib/sdk/client/consume/handler-errors.ts',
    import.meta.url,
  );
  const { outputFiles } = await build({
    entryPoints: [fileURLToPath(path)],
    bundle: true,
    minify: true,
    globalName: 'copy',
    write: false,
  });
  return runInNewContext(`${outputFiles[0]?.text}; copy`);
}

describe('a Snooze', () => {
  it('rounds its wait up, and limits it to between 0 and 366 days', () => {
    const waits = [0.2, 7, -0.5, -1 / 0, DELAY_MS_MAX + 1, 1 / 0].map((ms) => new Snooze(ms).ms);
    assert.deepEqual(waits, [1, 7, 0, 0, DELAY_MS_MAX, DELAY_MS_MAX]);
  });

  it('throws a TypeError for a wait that is not a number', () => {
    const cases = [
      [Number.NaN, /got NaN/],
      ['5', /got string/],
      [undefined, /got undefined/],
      [null, /got null/],
      [new Date(), /not a Date; pass date.getTime\(\) - Date.now\(\)/],
    ] as const;
    for (const [ms, message] of cases)
      assert.throws(() => new Snooze(ms as never), { name: 'TypeError', message });
  });

  it("throws a RangeError for a time, whose first frame is the caller's", () => {
    const snoozeUntil = () => new Snooze(Date.now() + 1000);
    assert.throws(snoozeUntil, {
      name: 'RangeError',
      stack: /takes a wait, not a time.*\n +at snoozeUntil /,
    });
  });

  it('counts if it is returned, and is not appended as a result', async (t) => {
    assert.deepEqual(await settle(t, () => new Snooze(500)), SNOOZED);
  });

  it('counts as a subclass, and as the cause of a cause', async (t) => {
    class RateLimited extends Snooze {
      override readonly name = 'RateLimited';
    }
    const cause = new Error('in a transaction', { cause: new RateLimited(500) });
    assert.deepEqual(await settle(t, throwing(new Error('rolled back', { cause }))), SNOOZED);
  });

  it('is sent by a worker that is stopping', async (t) => {
    const node = await scriptedNode(t, { fetches: [deliver([1])] });
    const finish = gate();
    const worker = startWorker(t, node.client, {}, () => finish.opened.then(() => new Snooze(500)));
    await worker.until(1);
    const stopped = worker.stop();
    finish.open();
    await stopped;
    assert.deepEqual(node.sent('snooze'), SNOOZED.snooze);
  });
});

describe('a PermanentError', () => {
  const nacked = (error: string) => [{ id: 'c.1.1', error, permanent: true }];

  it('is sent as a permanent nack and passed to onError, whether thrown or returned', async (t) => {
    const error = new PermanentError('no such user', { cause: new Error('404') });
    const expected = { nack: nacked('no such user; cause: 404'), errors: [error] };
    assert.deepEqual(await settle(t, throwing(error)), expected);
    assert.deepEqual(await settle(t, () => error), expected);
  });

  it('counts as a subclass and as a cause, and overrides a Snooze that it wraps', async (t) => {
    class Invalid extends PermanentError {}
    const cause = new Invalid('too late', { cause: new Snooze(5) });
    const { nack } = await settle(t, throwing(new Error('failed', { cause })));
    assert.deepEqual(nack, nacked('failed; cause: too late; cause: snoozed for 5 ms'));
  });
});

describe('a worker', () => {
  it('recognizes both classes of another copy of the package', async (t) => {
    const copy = await loadCopy();
    assert.deepEqual(await settle(t, throwing(new copy.Snooze(500))), SNOOZED);
    const { nack } = await settle(t, () => new copy.PermanentError('no'));
    assert.equal(nack[0].permanent, true);
  });

  it('sends an ordinary nack for errors that only resemble them, or cannot be inspected', async (t) => {
    const cycle = new Error('cycle');
    cycle.cause = cycle;
    const errors = [
      Object.assign(new Error('a'), { name: 'Snooze', ms: 5 }),
      Object.assign(new Error('b'), { name: 'PermanentError', permanent: true }),
      Object.assign(new Snooze(5), { ms: 'soon' }),
      cycle,
      Object.defineProperty(new Error('c'), 'cause', { get: assert.fail }),
      Object.defineProperty(new Error('d'), 'retryMs', { get: assert.fail }),
    ];
    for (const error of errors) {
      const { nack, snooze } = await settle(t, throwing(error));
      assert.deepEqual([Object.keys(nack[0]), snooze], [['id', 'error'], undefined]);
    }
  });

  it('sends a nack if the handler returns or throws a class instead of an instance', async (t) => {
    for (const handler of [() => Snooze, () => class extends PermanentError {}, throwing(Snooze)]) {
      const { nack } = await settle(t, handler as Handler);
      assert.match(
        JSON.stringify(nack),
        /"the handler used a class instead of an instance[^"]*"}]$/,
      );
    }
  });

  it("warns once if an error's retryMs is not a number", async (t) => {
    const node = await scriptedNode(t, { fetches: [deliver([1, 2])] });
    const warnings: string[] = [];
    const options = { onError() {}, onWarning: (text: string) => warnings.push(text) };
    startWorker(
      t,
      node.client,
      { ...options, concurrency: 2 },
      throwing({ message: 'busy', retryMs: '5' }),
    );
    await waitFor('two nacks', () => node.sent('nack').length === 2);
    assert.deepEqual(warnings, [
      'the retryMs of the error of message 1 is ignored: it must be a number of ms; got string',
    ]);
  });

  it("limits an error's retryMs to a day", async (t) => {
    const { nack } = await settle(t, throwing({ message: 'busy', retryMs: DELAY_MS_MAX }));
    assert.equal(nack[0].retryMs, 86_400_000);
  });
});
