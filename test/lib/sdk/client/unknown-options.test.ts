/** A call of the client throws for an option that it would ignore, before any request. */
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

/** A client whose node rejects every request. */
async function start(t: TestContext) {
  const { client, seen } = await fakeNode(t, rejectWith(400, 'bad-request'));
  const assertThrows = async (call: Promise<unknown>, message: RegExp) => {
    await assert.rejects(call, { name: 'TypeError', message });
    assert.equal(seen.length, 0);
  };
  return { client, assertThrows };
}

it('every call throws for an unknown option, and lists the known ones', async (t) => {
  const { client, assertThrows } = await start(t);
  for (const [method, call] of Object.entries(CALLS))
    await assertThrows(
      call(client, { label: 'a' }),
      new RegExp(`^${method}\\(\\) has no option 'label'; its options are .*signal`),
    );
});

it('the constructor throws for an unknown option', () => {
  const options = { nodes: ['8080'], w: 2 };
  assert.throws(() => new ReplicatedLogClient(options), /no option 'w'; its options are .*token/);
});

describe('a call throws for', () => {
  const makeValue = () => 'k';
  class WithGetter {
    get idempotencyKey() {
      return 'k';
    }
  }
  const append = (options: unknown) => (client: ReplicatedLogClient) =>
    client.append('a', options as object);
  const callWith =
    (method: keyof typeof CALLS, ...args: unknown[]) =>
    (client: ReplicatedLogClient): Promise<unknown> =>
      Reflect.apply(client[method], client, args);

  for (const [name, call, message] of [
    ['an option of another call', callWith('trim', 3, { tags: ['a'] }), /no option 'tags'/],
    ['a name beside the real option', append({ tags: ['a'], tag: 'a' }), /no option 'tag'/],
    ['an unknown option that is null', append({ other: null }), /no option 'other'/],
    ['an inherited unknown option', append(Object.create({ other: 1 })), /no option 'other'/],
    ['an unknown getter of a class', append(new WithGetter()), /no option 'idempotencyKey'/],
    ['an unknown field of unless', append({ unless: { tag: ['a'] } }), /only 'tags', 'after' and/],
    ['a string in place of the options', append('key-1'), /must be an object with .*key/],
    ['tags in place of the options', append(['a']), /must be an object with .*tags/],
    ['a signal in place of the options', append(AbortSignal.abort()), /must be an object/],
    ['a function as its key', append({ key: makeValue }), /function as its option 'key'/],
    [
      'a function as a setting',
      callWith('createConsumer', 'jobs', { orderBy: makeValue }),
      /function as its option 'orderBy'/,
    ],
    ['an array as its key', append({ key: ['k'] }), /key must be a string/],
    ['a buffer as its key', append({ key: Buffer.from('k') }), /key must be a string/],
    [
      'options after a decider',
      callWith('decide', { tags: ['a'] }, () => null, { key: 'k' }),
      /decide\(\) takes no options after its last argument; got { key }/,
    ],
    [
      'options after a handler',
      callWith('consume', 'jobs', {}, () => {}, { maxAttempts: 1 }),
      /takes no options/,
    ],
    [
      'options after the dead letters to retry',
      callWith('retryDeadLetters', 'jobs', [1], { dryRun: true }),
      /takes no options/,
    ],
    [
      'an unknown option after a selection to retry',
      callWith('retryMessages', 'jobs', {}, { dryRun: true }),
      /no option 'dryRun'/,
    ],
    [
      'a second filter',
      callWith('setConsumerFilter', 'jobs', ['a'], { tags: ['b'] }),
      /no option 'tags'/,
    ],
  ] as const)
    it(name, async (t) => {
      const { client, assertThrows } = await start(t);
      await assertThrows(call(client), message);
    });
});

it('an unknown option that is undefined counts as omitted', async (t) => {
  const { client } = await start(t);
  await assert.rejects(CALLS.append(client, { other: undefined }), { status: 400 });
});
