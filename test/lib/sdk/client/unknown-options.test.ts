/** Misspelled options throw, and other unknown options get one warning. So do values that no request can carry. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { fakeNode, rejectWith } from '../../../../harness/sdk/client/support.ts';
import { ReplicatedLogClient } from '../../../../src/client.ts';

type Call = (client: ReplicatedLogClient, options: object) => Promise<unknown>;

/** The compiler checks that no method with options is missing. */
const CALLS: Record<Exclude<keyof ReplicatedLogClient, 'nodes' | 'lastWritten' | 'drain'>, Call> = {
  append: (client, options) => client.append('a', options),
  decide: (client, options) => client.decide({ tags: ['a'], ...options }, () => null),
  read: (client, options) => client.read(options),
  readAll: (client, options) => client.readAll(options).next(),
  get: (client, options) => client.get(1, options),
  readCurrent: (client, options) => client.readCurrent({ tags: ['a'], ...options }).next(),
  tailBatches: (client, options) => client.tailBatches(options).next(),
  tail: (client, options) => client.tail(options).next(),
  consume: (client, options) => client.consume('jobs', options, () => {}),
  createConsumer: (client, options) => client.createConsumer('jobs', options),
  consumers: (client, options) => client.consumers(options),
  consumer: (client, options) => client.consumer('jobs', options),
  deadLetters: (client, options) => client.deadLetters('jobs', options),
  retryDeadLetters: (client, options) => client.retryDeadLetters('jobs', options),
  discardDeadLetters: (client, options) => client.discardDeadLetters('jobs', [], options),
  pauseConsumer: (client, options) => client.pauseConsumer('jobs', options),
  resumeConsumer: (client, options) => client.resumeConsumer('jobs', options),
  resetConsumer: (client, options) => client.resetConsumer('jobs', { from: 1, ...options }),
  previewConsumerReset: (client, options) =>
    client.previewConsumerReset('jobs', { from: 1, ...options }),
  replayConsumer: (client, options) => client.replayConsumer('jobs', { from: 1, ...options }),
  previewConsumerReplay: (client, options) =>
    client.previewConsumerReplay('jobs', { from: 1, ...options }),
  pendingMessages: (client, options) => client.pendingMessages('jobs', options),
  messageStatus: (client, options) => client.messageStatus('jobs', 1, options),
  retryMessages: (client, options) => client.retryMessages('jobs', options),
  discardMessages: (client, options) => client.discardMessages('jobs', [], options),
  setConsumerFilter: (client, options) =>
    client.setConsumerFilter('jobs', { tags: null, ...options }),
  deleteConsumer: (client, options) => client.deleteConsumer('jobs', options),
  trim: (client, options) => client.trim(3, options),
  health: (client, options) => client.health(undefined, options),
  handOver: (client, options) => client.handOver(options),
  members: (client, options) => client.members(options),
  addMember: (client, options) => client.addMember('d', options),
  removeMember: (client, options) => client.removeMember('d', options),
};

const {
  resetConsumer,
  previewConsumerReset,
  replayConsumer,
  previewConsumerReplay,
  retryMessages,
  discardMessages,
  setConsumerFilter,
  ...LENIENT_CALLS
} = CALLS;

/** A client whose node rejects every request, which shows that a call has got past its options. */
async function start(t: TestContext) {
  const { client, seen } = await fakeNode(t, rejectWith(400, 'bad-request'));
  const warnings: string[] = [];
  t.mock.method(process, 'emitWarning', (text: string) => {
    if (text.includes('unknown option')) warnings.push(text.replace(/;.*/, ''));
  });
  const accepts = async (call: Call, options: object) => {
    const before = seen.length;
    await assert.rejects(call(client, options), (error) => !(error instanceof TypeError));
    assert.ok(seen.length > before);
  };
  return { client, seen, warnings, accepts };
}

describe('a value of the wrong kind', () => {
  const makeValue = () => 'k';

  for (const method of ['append', 'decide', 'replayConsumer', 'previewConsumerReplay'] as const) {
    it(`throws for a function as the key of ${method}, before any request`, async (t) => {
      const { client, seen } = await start(t);
      await assert.rejects(CALLS[method](client, { key: makeValue, signal: t.signal }), {
        name: 'TypeError',
        message: /got a function as its option 'key'/,
      });
      assert.equal(seen.length, 0);
    });
  }

  it('throws for an array or a buffer as the key of an append', async (t) => {
    const { client } = await start(t);
    for (const key of [['k'], Buffer.from('k')])
      await assert.rejects(CALLS.append(client, { key }), /key must be a string/);
  });

  it('warns once of a function as any other option, except a callback', async (t) => {
    const { accepts } = await start(t);
    const { mock } = t.mock.method(process, 'emitWarning', () => {});
    for (const _ of [1, 2]) {
      await accepts(CALLS.append, { expectedLength: makeValue, onSent: makeValue });
      await accepts(CALLS.createConsumer, { orderBy: makeValue });
    }
    assert.deepEqual(
      mock.calls.map(({ arguments: [text] }) => String(text).replace(/,.*/, '')),
      [
        "append() got a function as its option 'expectedLength'",
        "createConsumer() got a function as its option 'orderBy'",
      ],
    );
  });
});

describe('unknown options', () => {
  it('throw if they are misspelled, before any request is sent', async (t) => {
    const { client, seen } = await start(t);
    const cases = [
      ...Object.keys(CALLS).map((method) => [method, 'singal', 'signal']),
      ['append', 'unles', 'unless'],
      ['append', 'keys', 'key'],
      ['append', 'W', 'w'],
      ['append', 'expected_length', 'expectedLength'],
      ['read', 'form', 'from'],
      ['tail', 'tag', 'tags'],
      ['consume', 'tag', 'tags'],
      ['consume', 'ackTimeout', 'ackTimeoutMs'],
      ['createConsumer', 'holdRetension', 'holdRetention'],
      ['resetConsumer', 'newKey', 'newKeys'],
      ['retryDeadLetters', 'seq', 'seqs'],
    ] as [keyof typeof CALLS, string, string][];
    for (const [method, name, meant] of [...cases, ...cases]) {
      const message = `${method}() has no option '${name}'; did you mean '${meant}'?`;
      await assert.rejects(CALLS[method](client, { [name]: 1 }), new TypeError(message));
    }
    assert.equal(seen.length, 0);
    const options = { nodes: ['8080'], tokn: 'secret' };
    assert.throws(() => new ReplicatedLogClient(options), /did you mean 'token'/);
  });

  it('only get a warning if they resemble an option that 0.3.0 lacked', async (t) => {
    const { accepts } = await start(t);
    const { mock } = t.mock.method(process, 'emitWarning', () => {});
    for (const [method, name, meant] of [
      ['consume', 'handlerTimeout', 'handlerTimeoutMs'],
      ['consume', 'delays', 'delayMs'],
      ['consume', 'onWarnings', 'onWarning'],
      ['createConsumer', 'retry_ms', 'retryMs'],
      ['deadLetters', 'tag', 'tags'],
      ['retryDeadLetters', 'tag', 'tags'],
      ['trim', 'onHold', 'onHeld'],
    ] as const) {
      mock.resetCalls();
      for (const _ of [1, 2]) await accepts(CALLS[method], { [name]: 1 });
      assert.equal(mock.callCount(), 1);
      assert.ok(
        String(mock.calls[0]?.arguments[0]).includes(`'${name}'; did you mean '${meant}'?`),
      );
    }
  });

  it('throw for a filter on trim', async (t) => {
    const { client, seen } = await start(t);
    for (const name of ['tags', 'tag', 'filter'])
      await assert.rejects(CALLS.trim(client, { [name]: ['a'] }), /deletes all messages before/);
    assert.equal(seen.length, 0);
  });

  it('always throw for a reset', async (t) => {
    const { client, seen } = await start(t);
    for (const call of [resetConsumer, previewConsumerReset])
      for (const options of [
        { tags: ['a'] },
        { until: new Date() },
        { dry_run: true },
        { to: 5 },
        { label: 'a' },
      ])
        await assert.rejects(
          call(client, options),
          /^TypeError.*previewConsumerReset\(\) only counts/,
        );
    assert.equal(seen.length, 0);
  });

  it('always throw for a replay, a retry, a discard and a new filter', async (t) => {
    const { client, seen } = await start(t);
    for (const call of [
      replayConsumer,
      previewConsumerReplay,
      retryMessages,
      discardMessages,
      setConsumerFilter,
    ])
      for (const options of [{ dryRun: true }, { state: 'dead' }])
        await assert.rejects(call(client, options), /^TypeError.*has no option/);
    assert.equal(seen.length, 0);
  });

  it('otherwise get one warning for each method', async (t) => {
    const { warnings, accepts } = await start(t);
    const options = { nodes: ['8080'], label: 'a' };
    for (const _ of [1, 2]) new ReplicatedLogClient(options);
    for (const call of Object.values(LENIENT_CALLS))
      for (const _ of [1, 2]) await accepts(call, { label: 'a' });
    const methods = ['ReplicatedLogClient', ...Object.keys(LENIENT_CALLS)];
    assert.deepEqual(
      warnings,
      methods.map((name) => `${name}() ignores the unknown option 'label'`),
    );
  });

  it('do not throw for options of other methods, other words, or a name beside the real option', async (t) => {
    const { warnings, accepts } = await start(t);
    const shared = { w: 1, waitMs: 0, timeoutMs: 1, onRetry() {}, maxAttempts: 1, concurrency: 1 };
    const own = { id: 1, x: 1, timeout: 1, onEvent() {}, flags: 1, maxSeq: 1 };
    for (const call of Object.values(LENIENT_CALLS)) await accepts(call, { ...shared, ...own });
    await accepts(CALLS.append, { tags: ['a'], tag: 'a' });
    assert.equal(warnings.at(-1), "append() ignores the unknown option 'tag'");
  });

  it('that ask for a delay get a warning that names delayMs', async (t) => {
    const { accepts } = await start(t);
    const { mock } = t.mock.method(process, 'emitWarning', () => {});
    await accepts(CALLS.append, { delayMs: 5 });
    await accepts(CALLS.consume, { delay: 5 });
    const [append, consume] = mock.calls.map((call) => String(call.arguments[0]));
    assert.match(append ?? '', /set the consumer's delayMs, or throw a Snooze/);
    assert.match(consume ?? '', /'delay'; did you mean 'delayMs'/);
  });

  it('are harmless if they are undefined or null', async (t) => {
    const { warnings, accepts } = await start(t);
    await accepts(CALLS.append, { unles: undefined, other: null });
    await accepts(CALLS.trim, { tags: undefined });
    assert.deepEqual(warnings, []);
  });

  it('get at most 100 warnings for a method, and still throw after that', async (t) => {
    const { client, warnings, accepts } = await start(t);
    await accepts(
      CALLS.members,
      Object.fromEntries(Array.from({ length: 200 }, (_, i) => [`field${i}`, 1])),
    );
    assert.ok(warnings.length > 0 && warnings.length <= 100);
    await assert.rejects(CALLS.members(client, { signl: 1 }), TypeError);
  });
});
