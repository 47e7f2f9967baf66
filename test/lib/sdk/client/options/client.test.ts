/** The signals of all calls, the client's default times, the options of `trim`, and the default warning of `schedule`. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { mockPauses } from '../../../../../harness/sdk/client/consume/support.ts';
import { createEvents, DEADLINE } from '../../../../../harness/sdk/client/options/support.ts';
import {
  clientOf,
  fakeNode,
  inTurn,
  json,
  RECEIPT,
  RecordedTail,
  rejectWith,
} from '../../../../../harness/sdk/client/support.ts';
import { HOURLY } from '../../../../../harness/sdk/events/schedule-support.ts';
import { PAID, setUp } from '../../../../../harness/sdk/events/support.ts';
import { holdTimers, NEVER_MS } from '../../../../../harness/support/time.ts';
import { waitFor } from '../../../../../harness/support/wait.ts';
import { type CallOptions, ReplicatedLogClient, type Retry } from '../../../../../src/client.ts';
import type { Method } from '../../../../../src/lib/sdk/client/option-names.ts';

type Call = (log: ReplicatedLogClient, options: CallOptions) => Promise<unknown>;

/** Does not compile if a new method is missing. Workers and decisions have their own tests. */
const METHODS: Record<Exclude<Method, 'ReplicatedLogClient' | 'consume' | 'decide'>, Call> = {
  append: (log, options) => log.append('a', options),
  readCurrent: (log, options) => log.readCurrent({ tags: ['a'], ...options }).next(),
  read: (log, options) => log.read(options),
  readAll: (log, options) => log.readAll(options).next(),
  get: (log, options) => log.get(1, options),
  tail: (log, options) => log.tail(options).next(),
  tailBatches: (log, options) => log.tailBatches(options).next(),
  createConsumer: (log, options) => log.createConsumer('c', options),
  consumers: (log, options) => log.consumers(options),
  consumer: (log, options) => log.consumer('c', options),
  deadLetters: (log, options) => log.deadLetters('c', options),
  retryDeadLetters: (log, options) => log.retryDeadLetters('c', options),
  discardDeadLetters: (log, options) => log.discardDeadLetters('c', [{ id: 'c.1.1' }], options),
  pendingMessages: (log, options) => log.pendingMessages('c', options),
  messageStatus: (log, options) => log.messageStatus('c', 1, options),
  retryMessages: (log, options) => log.retryMessages('c', options),
  discardMessages: (log, options) => log.discardMessages('c', [{ id: 'c.1.1' }], options),
  setConsumerFilter: (log, options) => log.setConsumerFilter('c', { tags: ['a'], ...options }),
  replayConsumer: (log, options) => log.replayConsumer('c', { from: 1, ...options }),
  previewConsumerReplay: (log, options) => log.previewConsumerReplay('c', { from: 1, ...options }),
  pauseConsumer: (log, options) => log.pauseConsumer('c', options),
  resumeConsumer: (log, options) => log.resumeConsumer('c', options),
  resetConsumer: (log, options) => log.resetConsumer('c', { since: '1h', ...options }),
  previewConsumerReset: (log, options) =>
    log.previewConsumerReset('c', { since: '1h', ...options }),
  deleteConsumer: (log, options) => log.deleteConsumer('c', options),
  trim: (log, options) => log.trim(1, options),
  health: (log, options) => log.health(undefined, options),
  handOver: (log, options) => log.handOver(options),
  members: (log, options) => log.members(options),
  addMember: (log, options) => log.addMember('d', options),
  removeMember: (log, options) => log.removeMember('d', options),
};

const CALLS = {
  ...METHODS,
  'get with w': (log, options) => log.get(1, { w: 2, ...options }),
  'health of a node': (log, options) => log.health(log.nodes[0], options),
  'retryMessages with a list': (log, options) => log.retryMessages('c', [1], options),
  'setConsumerFilter with a bare filter': (log, options) =>
    log.setConsumerFilter('c', ['a'], options),
  'events.append': (log, options) => createEvents(log).append(PAID, options),
  'events.readAll': (log, options) => createEvents(log).readAll(options).next(),
  'events.tail': (log, options) => createEvents(log).tail(options).next(),
  'events.tailBatches': (log, options) => createEvents(log).tailBatches(options).next(),
} satisfies Record<string, Call>;

for (const owner of ['call', 'client'])
  describe(`the signal of the ${owner} rejects a waiting call with its reason`, () => {
    for (const [name, call] of Object.entries(CALLS))
      it(name, DEADLINE, async (t) => {
        const stop = new AbortController();
        const node = await fakeNode(t, () => stop.abort(new Error('the reason')));
        const [ofCall, ofClient] = owner === 'call' ? [stop, t] : [t, stop];
        const log = clientOf([node], { signal: ofClient.signal, timeoutMs: NEVER_MS });
        await assert.rejects(call(log, { signal: ofCall.signal }), { message: 'the reason' });
      });
  });

for (const name of ['append', 'events.append', 'get with w', 'addMember', 'removeMember'] as const)
  it(`${name} keeps waiting for hours without waitMs`, async (t) => {
    t.mock.method(process, 'emitWarning', () => {});
    const pause = mockPauses(t);
    const body = { ...RECEIPT, message: 'a', members: [], readers: [] };
    const { client } = await fakeNode(t, (res, _, index) => {
      pause(NEVER_MS);
      json(res, index < 3 ? 202 : 200, body);
    });
    const { status } = (await CALLS[name](client, {})) as { status: string };
    assert.equal(status, 'acknowledged');
  });

for (const [options, bounds] of [
  [{}, [50, 100, 200, 400, 800, 1600, 2000]],
  [{ backoffBaseMs: 600 }, [600, 1200, 2000]],
  [{ backoffMaxMs: 150 }, [50, 100, 150]],
] as const)
  for (const name of ['append', 'tail', 'trim', 'createConsumer'] as const)
    it(`${name} backs off for up to ${bounds} ms with ${JSON.stringify(options)}`, async (t) => {
      const jitter = 1 / 1024;
      t.mock.method(Math, 'random', () => jitter);
      const { url } = await fakeNode(t, rejectWith(503, 'recovering'));
      const reported: number[] = [];
      const onRetry = ({ pauseMs }: Retry) => {
        if (reported.push(pauseMs / jitter) === bounds.length) throw new Error('enough');
      };
      const log = new ReplicatedLogClient({ nodes: [url], onRetry, ...options });
      await assert.rejects(CALLS[name](log, {}), /enough/);
      assert.deepEqual(reported, bounds);
    });

it('times out an attempt after 5 s by default', async (t) => {
  const fire = holdTimers(t, 5000);
  const { url, seen } = await fakeNode(t, () => {});
  const entry = new ReplicatedLogClient({ nodes: [url] }).get(1, { readConcern: 'local' });
  await waitFor('the request', () => seen.length > 0);
  assert.equal(fire(), 1);
  await assert.rejects(entry, { name: 'NoAnswerError' });
});

it('checks another node after a tail has been idle for 15 s by default', async (t) => {
  const { log } = await setUp(t);
  await log.append('a');
  const other = await fakeNode(t, rejectWith(503, 'recovering'));
  const fire = holdTimers(t, 15_000);
  await new RecordedTail(t, new ReplicatedLogClient({ nodes: [...log.nodes, other.url] })).until(1);
  const isChecked = () => other.seen.some(({ method }) => method === 'HEAD');
  assert.notEqual(fire(), 0);
  await waitFor('the check', () => {
    fire();
    return isChecked();
  });
});

describe('trim', () => {
  it('trims only the log of logId', async (t) => {
    const { log } = await setUp(t);
    await log.append(['a', 'b']);
    await assert.rejects(log.trim(2, { logId: 'other' }), { problem: 'precondition-failed' });
    const { start, logId } = await log.read();
    assert.deepEqual([start, await log.trim(2, { logId })], [1, 2]);
  });

  it('passes the holding consumers to onHeld, and warns only without it', async (t) => {
    const reports: unknown[] = [];
    const report = (value: unknown) => reports.push(value);
    t.mock.method(process, 'emitWarning', report);
    const respond = inTurn(
      (res) => json(res, 202, { start: 1, heldBy: ['jobs'] }),
      (res) => json(res, 200, { start: 2 }),
    );
    await (await fakeNode(t, respond)).client.trim(2, { onHeld: report });
    assert.deepEqual(reports.splice(0), [['jobs']]);
    await (await fakeNode(t, respond)).client.trim(2);
    assert.match(reports.join(), /consumer jobs \(holdRetention\)/);
  });
});

it('schedule emits a process warning without onWarning', DEADLINE, async (t) => {
  const stop = new AbortController();
  t.mock.method(process, 'emitWarning', (text: string) => stop.abort(text));
  const { client } = await fakeNode(t, rejectWith(429, 'busy'), { signal: t.signal });
  await createEvents(client).schedule('s', { ...HOURLY, signal: stop.signal }, () => PAID);
  assert.match(stop.signal.reason, /^schedule s: no tick can be appended/);
});
