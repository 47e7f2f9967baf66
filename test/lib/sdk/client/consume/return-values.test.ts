/** What `consume` and `work` do with the value that a handler returns. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { runInNewContext } from 'node:vm';
import { deliver, scriptedNode } from '../../../../../harness/sdk/client/consume/fake-node.ts';
import { gate } from '../../../../../harness/sdk/client/consume/support.ts';
import { clientOf } from '../../../../../harness/sdk/client/support.ts';
import { startRecovered } from '../../../../../harness/support/nodes/local.ts';
import { waitFor } from '../../../../../harness/support/wait.ts';
import { PermanentError, type ReplicatedLogClient, Snooze } from '../../../../../src/client.ts';
import { EventLog, event } from '../../../../../src/events.ts';

const SECRET = 'ann@example.org';
const JOB = '{"type":"job"}';
const OPTIONS = { tags: ['job'], onError() {}, onWarning() {} };
const PROMISES = /return Promise\.all/;
const ITERATOR = /loop over it, and return nothing$/;
const FIELDS = /return only \{ message, tags \}, or nothing$/;
const TAGS = /needs tags, which may be \[\]; return \{ message, tags \}, or nothing$/;
const EMIT = /pass it to emit\(\), or return nothing$/;
const ITEMS_MAX = 1000;

const pend = () => new Promise(() => {});
const createCycle = () => {
  const row = { id: 7, rows: [] as unknown[] };
  row.rows.push(row);
  return row;
};

class Model {
  get id() {
    return 7;
  }
  get message() {
    return SECRET;
  }
}

class Reply {
  readonly message = 'a';
  readonly tags = [];
  describe() {}
}

type Mistake = readonly [name: string, create: () => unknown, advice: RegExp];

const UNFINISHED: readonly Mistake[] = [
  ['an array of promises', () => [SECRET, pend()], PROMISES],
  ['nested arrays of promises', () => [[pend()]], PROMISES],
  ['a Set of promises', () => new Set([pend()]), PROMISES],
  ['a Map of promises', () => new Map([[SECRET, pend()]]), PROMISES],
  ['a record of promises', () => ({ [SECRET]: pend() }), PROMISES],
  ['promises as messages', () => ({ messages: [pend()] }), PROMISES],
  [
    'promises of another realm',
    () => runInNewContext('({ a: new Set([(async () => {})()]) })'),
    PROMISES,
  ],
  // biome-ignore lint/suspicious/noThenProperty: the query of an ORM starts when it is awaited
  ['queries, which it does not start', () => [{ then: () => assert.fail('started') }], PROMISES],
  ['a generator', () => (function* () {})(), ITERATOR],
  ['an async generator', () => (async function* () {})(), ITERATOR],
  ['an array of generators', () => [(function* () {})()], ITERATOR],
  ['an iterator', () => [pend()].values(), ITERATOR],
  ['a promise as the 1,000th item', () => [...Array(ITEMS_MAX - 1), pend()], PROMISES],
  [
    'many rows with promises',
    () => Array.from({ length: 5000 }, () => ({ mail: pend() })),
    PROMISES,
  ],
  ['a promise beside a large array', () => ({ rows: Array(1e6), mail: pend() }), PROMISES],
];

const NOT_RESULTS: readonly Mistake[] = [
  ['an API response', () => ({ id: 'm1', message: SECRET }), FIELDS],
  ['a row with messages', () => ({ [SECRET]: 1, messages: [SECRET] }), FIELDS],
  ['a row whose message is null', () => ({ id: 7, message: null }), FIELDS],
  ['a model with getters', () => new Model(), FIELDS],
  ['a response with only a message', () => ({ message: SECRET }), TAGS],
  ['messages without tags', () => ({ messages: [SECRET] }), TAGS],
  ['a message whose tags are undefined', () => ({ message: SECRET, tags: undefined }), TAGS],
  ['a message whose tags are null', () => ({ message: SECRET, tags: null }), TAGS],
  ['an array of results', () => [null, { message: SECRET }], /return \{ messages, tags \}/],
];

const INVALID_CONDITION: Mistake = [
  'a condition without a start',
  () => ({ message: SECRET, tags: [], unless: { tags: ['a'] } }),
  /unless needs exactly one of after/,
];

const EVENTS: readonly Mistake[] = [
  ['an event', () => ({ type: 'done', to: SECRET }), EMIT],
  ['an array with an event', () => [null, { type: 'done' }], EMIT],
  ["another event of the job's type", () => ({ type: 'job' }), EMIT],
];

const ENCODED: Mistake = ['an encoded event', () => ({ message: SECRET, tags: [] }), EMIT];

const ERRORS: readonly (readonly [name: string, create: () => unknown])[] = [
  ['an Error', () => new Error('declined')],
  ['an Error of another realm', () => runInNewContext('new RangeError("declined")')],
  ['a DOMException', () => new DOMException('declined')],
  ['an error that only inherits', () => Object.create(new Error('declined'))],
];

const IGNORED: readonly (readonly [name: string, create: () => unknown])[] = [
  ['a string', () => SECRET],
  ['a row without a message', () => ({ id: 7 })],
  ['an array of rows', () => [{ id: 7, message: SECRET }]],
  ['a cycle', createCycle],
  ['an object of an undefined type', () => ({ type: 'basic' })],
  ["a row with the job's type", () => [{ id: 7, type: 'job' }]],
  ['a Response', () => new Response(SECRET)],
  ['an object with an unread body', () => ({ body: new Response(SECRET).body })],
  ['an instance that has a promise', () => [Object.assign(new Reply(), { closed: pend() })]],
  [
    'an object with a getter',
    () => Object.defineProperty({}, 'a', { get: assert.fail, enumerable: true }),
  ],
];

type Start = (
  client: ReplicatedLogClient,
  handler: () => unknown,
  options?: object,
) => Promise<void>;

const consume: Start = (client, handler, options) =>
  client.consume('jobs', { ...OPTIONS, ...options }, handler as never);
const work: Start = (client, job, options) =>
  new EventLog(client, { job: event(), done: event() }).work(
    'jobs',
    { ...OPTIONS, ...options },
    { job },
  );
const asyncWork: Start = (client, handler, options) => work(client, async () => handler(), options);
const onFinalFailure: Start = (client, handler, options) =>
  work(client, () => Promise.reject(new PermanentError('failed')), {
    ...options,
    onFinalFailure: handler,
  });

interface Nack {
  readonly error: string;
  readonly permanent?: boolean;
}

const deliverJob = () => deliver([1], 'c', { message: JOB, tags: ['job'] });

/** Runs one job, and returns its nack, or undefined after an ack. The node would not respond to an append. */
async function settle(t: TestContext, start: Start, handler: () => unknown, options = {}) {
  const node = await scriptedNode(t, { fetches: [deliverJob()] });
  start(node.client, handler, options).catch(() => {});
  await waitFor('the settlement', () => node.sent('ack').length + node.sent('nack').length > 0);
  return node.sent('nack')[0] as Nack | undefined;
}

for (const [subject, start, mistakes, ignored] of [
  ['consume', consume, [...UNFINISHED, ...NOT_RESULTS, INVALID_CONDITION], [...IGNORED, ...EVENTS]],
  ['work', work, [...UNFINISHED, ...EVENTS, ENCODED], [...IGNORED, ...NOT_RESULTS]],
  [
    'an async handler of work',
    asyncWork,
    [...UNFINISHED.slice(0, 1), ...EVENTS],
    NOT_RESULTS.slice(0, 1),
  ],
  [
    'onFinalFailure',
    onFinalFailure,
    [...UNFINISHED.slice(0, 1), ...EVENTS],
    NOT_RESULTS.slice(0, 1),
  ],
] as const) {
  describe(`the return value in ${subject}`, () => {
    for (const [name, create, advice] of mistakes) {
      it(`makes a dead letter that says what to return: ${name}`, async (t) => {
        const nack = await settle(t, start, create);
        assert.equal(nack?.permanent, true);
        assert.match(nack.error, advice);
        assert.ok(!nack.error.includes(SECRET), nack.error);
      });
    }

    for (const [name, create] of ignored) {
      it(`is ignored: ${name}`, async (t) => {
        assert.equal(await settle(t, start, create), undefined);
      });
    }

    for (const [name, create] of ERRORS) {
      it(`counts as thrown: ${name}`, async (t) => {
        const nack = await settle(t, start, create);
        assert.match(nack?.error ?? '', /declined/);
        assert.equal(Boolean(nack?.permanent), start === onFinalFailure);
      });
    }

    it('snoozes the job if it is a Snooze', async (t) => {
      const node = await scriptedNode(t, { fetches: [deliverJob()] });
      start(node.client, () => new Snooze(7)).catch(() => {});
      await waitFor('the snooze', () => node.sent('snooze').length > 0);
      assert.deepEqual(node.sent('ack'), []);
    });

    it('makes a dead letter if it is a PermanentError', async (t) => {
      assert.equal((await settle(t, start, () => new PermanentError('no')))?.permanent, true);
    });

    // The test runner fails a test that has an unhandled rejection.
    it('has promises that may reject later', async (t) => {
      const late = gate();
      const reject = () => late.opened.then(() => assert.fail('unhandled'));
      const many = () => Array.from({ length: 2 * ITEMS_MAX }, reject);
      assert.ok(await settle(t, start, () => [reject(), { nested: new Set([reject()]) }, many()]));
      late.open();
      await nextTurn();
    });

    it('has promises that may reject after a timeout', async (t) => {
      const late = gate();
      const handler = () => late.opened.then(() => [Promise.reject(new Error('unhandled'))]);
      assert.match(
        (await settle(t, start, handler, { handlerTimeoutMs: 1 }))?.error ?? '',
        /timed out/,
      );
      late.open();
      await nextTurn();
    });
  });
}

it("ignores the job's own event as the return value in work", async (t) => {
  const returnEvent = (job?: { event: unknown }) => job?.event;
  assert.equal(await settle(t, work, returnEvent), undefined);
});

for (const [subject, start] of Object.entries({ consume, work })) {
  for (const [name, collect] of Object.entries<(rows: object[]) => unknown>({
    'an array': (rows) => rows,
    'a Set': (rows) => new Set(rows),
    'a Map': (rows) => new Map(rows.entries()),
    'a record': (rows) => ({ ...rows }),
    'nested arrays': (rows) => [0, 1, 2, 3].map((at) => rows.slice(at * 5000)),
  })) {
    it(`examines at most 2,000 items of a return value in ${subject}: ${name}`, async (t) => {
      const examined = new Set<object>();
      const traps = { getPrototypeOf: note, get: note, has: note };
      function note(row: object) {
        examined.add(row);
        return null as never;
      }
      const rows = Array.from({ length: 20 * ITEMS_MAX }, () => new Proxy({}, traps));
      assert.equal(await settle(t, start, () => collect(rows)), undefined);
      assert.ok(examined.size <= 2 * ITEMS_MAX, `${examined.size} items`);
    });
  }
}

it('lists the keys of a large record once, however many jobs return it', async (t) => {
  const ownKeys = t.mock.fn(Reflect.ownKeys);
  const record = new Proxy({ ...Array(2 * ITEMS_MAX).fill(0) }, { ownKeys });
  for (const start of [consume, work]) await settle(t, start, () => record);
  assert.equal(ownKeys.mock.callCount(), 1);
});

it('passes the mistake of a handler to onFinalFailure', async (t) => {
  const errors: string[] = [];
  await settle(t, work, () => [pend()], {
    onFinalFailure: ({ error }: { error: Error }) => errors.push(error.message),
  });
  assert.match(errors.join(), PROMISES);
});

it('appends an object that has only the fields of a result, whatever its class or realm', async (t) => {
  const client = clientOf([await startRecovered(t, [])]);
  const results = [
    new Reply(),
    runInNewContext('({ message: "b", tags: ["done"], unless: undefined })'),
    Object.assign(Object.create(null), { messages: ['c'], tags: [] }),
  ];
  await client.append(['1', '2', '3'], { tags: ['job'] });
  const stop = new AbortController();
  const handler = () => {
    if (results.length === 1) stop.abort();
    return results.shift();
  };
  await consume(client, handler, { signal: stop.signal });
  assert.deepEqual((await client.read({ from: 4 })).messages, ['a', 'b', 'c']);
});
