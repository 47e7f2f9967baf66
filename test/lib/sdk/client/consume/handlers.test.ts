/** The timeout and the signal of a handler, against fake nodes. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { describe, it, type TestContext } from 'node:test';
import {
  deliver,
  INFO,
  scriptedNode,
} from '../../../../../harness/sdk/client/consume/fake-node.ts';
import { gate, mockPauses } from '../../../../../harness/sdk/client/consume/support.ts';
import { json } from '../../../../../harness/sdk/client/support.ts';
import { NEVER_MS } from '../../../../../harness/support/time.ts';
import { waitFor } from '../../../../../harness/support/wait.ts';
import type {
  AbortableHandler,
  ConsumeOptions,
  Delivery,
  Handler,
  HandlerContext,
  ReplicatedLogClient,
} from '../../../../../src/client.ts';

const UNLIMITED = { handlerTimeoutMs: Number.POSITIVE_INFINITY };

/** Runs a worker that gets the messages 1 and 2, and records its errors and warnings. */
async function start(
  t: TestContext,
  options: ConsumeOptions,
  handler: AbortableHandler,
  script = {},
) {
  const client = new AbortController();
  const fetches = [deliver([1]), deliver([2])];
  const node = await scriptedNode(t, { fetches, ...script }, { signal: client.signal });
  const stop = new AbortController();
  const errors: unknown[] = [];
  const warnings: string[] = [];
  const callbacks = {
    onError: (error: unknown) => void errors.push(error),
    onWarning: (text: string) => void warnings.push(text),
  };
  const all = { ...callbacks, ...options, signal: stop.signal };
  const ended = node.client.consume('jobs', all, handler as Handler);
  ended.catch(() => {});
  t.after(() => client.abort());
  return { node, client, stop, ended, errors, warnings };
}

/** A handler that hangs on message 1 until `finish` opens, and records its signals. */
function createHanging() {
  const signals: AbortSignal[] = [];
  const finish = gate();
  const handler = async ({ seq }: Delivery, { signal }: HandlerContext) => {
    signals.push(signal);
    if (seq > 1) return null;
    await finish.opened;
    return { message: 'late', tags: [] };
  };
  return { signals, finish, handler, started: () => waitFor('the handler', () => signals[0]) };
}

/** A handler that throws the reason of its signal. */
function createObedient() {
  const started = gate();
  const handler = async (_: Delivery, { signal }: HandlerContext) => {
    started.open();
    await once(signal, 'abort');
    throw signal.reason;
  };
  return { handler, started: started.opened };
}

describe('handlerTimeoutMs', () => {
  it('nacks, aborts the signal and frees the slot; a late result is ignored', async (t) => {
    const { handler, signals, finish } = createHanging();
    const { node, errors, stop, ended } = await start(t, { handlerTimeoutMs: 20 }, handler);
    await waitFor('the next ack', () => node.sent('ack').length > 0);
    finish.open();
    stop.abort();
    await ended;
    assert.deepEqual(node.sent('nack'), [
      { id: 'c.1.1', error: 'the handler timed out after 20 ms' },
    ]);
    assert.deepEqual(node.sent('ack'), ['c.2.1']);
    assert.deepEqual([signals[0]?.reason.name, signals[1]?.aborted], ['TimeoutError', false]);
    assert.deepEqual(errors, [signals[0]?.reason]);
    assert.ok(node.seen.every(({ url }) => url.startsWith('/consumers')));
  });

  it('limits a stop, which leaves the signal alone until then', async (t) => {
    const pause = mockPauses(t);
    const { handler, started } = createHanging();
    const { node, stop, ended } = await start(t, { handlerTimeoutMs: NEVER_MS }, handler);
    const signal = await started();
    stop.abort();
    pause(INFO.ackTimeoutMs);
    await waitFor('an extension', () => node.sent('extend').length > 0);
    assert.equal(signal.aborted, false);
    pause(NEVER_MS);
    await ended;
    assert.equal(node.sent('nack').length, 1);
  });

  it('does not limit the append of a result', async (t) => {
    const pause = mockPauses(t);
    const options = { handlerTimeoutMs: NEVER_MS };
    const { node, errors } = await start(t, options, () => ({ message: 'result', tags: [] }));
    await waitFor('the append', () => node.seen.some(({ url }) => url.startsWith('/messages')));
    pause(NEVER_MS);
    await waitFor('an extension', () => node.sent('extend').length > 0);
    assert.deepEqual(errors, []);
  });

  it('passes a context whose signal can be read through a Proxy or a derived object', async (t) => {
    const signals = new Set<AbortSignal>();
    const { node, errors } = await start(t, UNLIMITED, ({ seq }, context) => {
      const views = [context, new Proxy(context, {}), Object.create(context)];
      if (seq === 1) for (const { signal } of views) signals.add(signal);
    });
    await waitFor('a settlement', () => node.sent('ack').length + errors.length > 0);
    assert.deepEqual([errors, signals.size], [[], 1]);
  });

  it('passes a context whose spread has only the signal', async (t) => {
    let keys: PropertyKey[] = [];
    const { node } = await start(t, UNLIMITED, (_, context) => {
      keys = Reflect.ownKeys({ ...context });
    });
    await waitFor('an ack', () => node.sent('ack').length > 0);
    assert.deepEqual(keys, ['signal']);
  });

  it('must be a number above 0', async (t) => {
    for (const handlerTimeoutMs of [0, -1, Number.NaN, '5' as never])
      await assert.rejects((await start(t, { handlerTimeoutMs }, () => {})).ended, RangeError);
  });
});

describe('a handler without a timeout', () => {
  it('gets one warning after ackTimeoutMs, and is still extended', async (t) => {
    const pause = mockPauses(t);
    const started = gate();
    const { node, warnings } = await start(t, {}, () => new Promise(() => started.open()));
    await started.opened;
    for (const count of [1, 2]) {
      pause(INFO.ackTimeoutMs);
      await waitFor('an extension', () => node.pulls.filter(({ max }) => !max).length >= count);
    }
    assert.equal(warnings.length, 1);
    assert.match(warnings[0] ?? '', /message 1 is still running.*handlerTimeoutMs/);
  });

  it('has its signal aborted 5 s into a stop; throwing the reason releases the message', async (t) => {
    const pause = mockPauses(t);
    const { handler, started } = createObedient();
    const { node, stop, ended, errors, warnings } = await start(t, UNLIMITED, handler);
    await started;
    stop.abort();
    pause(5000);
    await ended;
    assert.deepEqual([node.sent('release'), errors, warnings.length], [['c.1.1'], [], 1]);
  });
});

describe('a running handler', () => {
  it('is extended by an ack timeout that another worker has lowered', async (t) => {
    const other = (res: never) => json(res, 200, { ...INFO, ackTimeoutMs: 300 });
    const { node } = await start(t, {}, () => new Promise(() => {}), { other });
    await waitFor('an extension', () => node.sent('extend').length > 0);
  });
});

describe('a handler whose work would be dropped', () => {
  it('is rejected if it is a generator', async (t) => {
    for (const handler of [function* () {}, async function* () {}])
      await assert.rejects((await start(t, {}, handler as never)).ended, /not be a generator/);
  });
});

describe("a handler's signal", () => {
  it('aborts when an extension finds the delivery expired, which is no failure', async (t) => {
    const pause = mockPauses(t);
    const { handler, started } = createObedient();
    const settle = (res: never) => json(res, 200, { messages: [], expired: ['c.1.1'] });
    const { node, errors } = await start(t, UNLIMITED, handler, { settle });
    await started;
    pause(INFO.ackTimeoutMs / 2);
    await waitFor('the release', () => node.sent('release').length > 0);
    assert.deepEqual(errors, []);
  });

  it("aborts with the reason of the client's signal", async (t) => {
    const { handler, started } = createHanging();
    const { client } = await start(t, UNLIMITED, handler);
    const signal = await started();
    client.abort('closed');
    assert.equal(signal.reason, 'closed');
  });

  it('is not passed without handlerTimeoutMs, because a second parameter may have another purpose', async (t) => {
    const seen: unknown[] = [];
    await start(t, {}, (_, isDry) => void seen.push(isDry ?? 'absent'));
    assert.equal(await waitFor('the handler', () => seen[0]), 'absent');
  });

  it('reaches a handler with rest parameters if there is a timeout', async (t) => {
    const seen: HandlerContext[] = [];
    await start(t, { handlerTimeoutMs: NEVER_MS }, (...args) => void seen.push({ ...args[1] }));
    assert.ok((await waitFor('the handler', () => seen[0])).signal instanceof AbortSignal);
  });
});

/** Only compiled: the type of `consume` accepts handlers with and without a signal. */
void ((client: ReplicatedLogClient) => {
  void client.consume('a', {}, (_, retries = 3) => void retries.toFixed());
  void client.consume('a', {}, (_: Delivery, isDry?: boolean) => void isDry);
  void client.consume('a', UNLIMITED, ({ seq }, { signal }) => void [seq, signal]);
  // @ts-expect-error with a timeout, the second argument is a HandlerContext
  void client.consume('a', { handlerTimeoutMs: 1 }, (_, { signal }) => void signal.missing);
});
