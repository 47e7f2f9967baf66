/** Tags, filters, `unless` and `decide` in the JavaScript client, against real nodes and fake ones. */
import assert from 'node:assert/strict';
import type { ServerResponse } from 'node:http';
import { describe, it, type TestContext } from 'node:test';
import { startNodes } from '../../harness/sdk/client/layouts.ts';
import {
  accept,
  clientOf,
  collected,
  fakeNode,
  type Handler,
  inTurn,
  RecordedTail,
  rejectWith,
  seqsOf,
  validateResponses,
} from '../../harness/sdk/client/support.ts';
import { startProxy } from '../../harness/support/http/http-proxy.ts';
import { startCluster, startMaster } from '../../harness/support/nodes/local.ts';
import { range } from '../../harness/support/range.ts';
import { waitFor } from '../../harness/support/wait.ts';
import {
  type AppendOptions,
  ConflictError,
  type Decision,
  type Entry,
  type LogReset,
  ProblemError,
  type ReadOptions,
  type Receipt,
  type Retry,
} from '../../src/client.ts';

const plainFetch = globalThis.fetch;
validateResponses();
const validatedFetch = globalThis.fetch;
// The validator rejects the blank lines of a bulk stream, which a busy client opens.
globalThis.fetch = (url, init) =>
  (`${url}`.endsWith('/appends') ? plainFetch : validatedFetch)(url, init);

/** A master with five messages, and a client of it. */
async function startWithOrders(t: TestContext) {
  const { master, nodes } = await startNodes(t);
  const client = clientOf(nodes);
  await client.append('new 17', { tags: ['order:17'] });
  await client.append('plain');
  await client.append(['paid 17', 'paid 18', 'refund'], {
    tags: [['order:17', 'paid'], ['order:18', 'paid'], ['a+b&c=ü']],
  });
  return { master, client };
}

/** The seq of each append, or the name of its problem. */
async function outcomesOf(appends: readonly Promise<Receipt>[]) {
  const outcomes = await Promise.allSettled(appends);
  return outcomes.map((one) => (one.status === 'fulfilled' ? one.value.seq : one.reason.problem));
}

const POSITION = { 'log-length': '9', 'log-epoch': '1', 'log-id': 'L', 'log-committed': '9' };
const entryJson = (seq: number) => JSON.stringify({ seq, message: `m${seq}`, tags: ['a'] });

/** Responds with a filtered page that ends at `position`. */
function page(
  seqs: readonly number[],
  position: number,
  end = (res: ServerResponse) => void res.end(),
): Handler {
  return (res) => {
    res.writeHead(200, { ...POSITION, 'log-position': `${position}` });
    res.write(seqs.map((seq) => `${entryJson(seq)}\n`).join(''));
    end(res);
  };
}

const event = (seq: number) => `id: ${seq}\ndata: ${entryJson(seq)}\n\n`;
const cutEvent = (from: number) =>
  `id: ${from - 1}\nevent: reset\ndata: ${JSON.stringify({ from, logId: 'L', reason: 'cut' })}\n\n`;
const events = (text: string) => (res: ServerResponse) => res.writeHead(200, POSITION).write(text);

describe('an append with tags', () => {
  it('stores one list for all messages or one for each, and entries have them', async (t) => {
    const { client } = await startWithOrders(t);
    await client.append(['x', 'y'], { tags: ['both', 'both'] });
    await client.append(['z', 'none'], { tags: [['z'], []] });
    const entries = await collected(client.readAll());
    assert.deepEqual(
      entries.map(({ tags }) => tags?.join()),
      ['order:17', undefined, 'order:17,paid', 'order:18,paid', 'a+b&c=ü'].concat([
        'both',
        'both',
        'z',
        undefined,
      ]),
    );
    assert.deepEqual((await client.get(3)).tags, ['order:17', 'paid']);
    assert.deepEqual((await client.get(3, { w: 1 })).tags, ['order:17', 'paid']);
  });

  it('shares one request with conditional and plain appends, each with its own result', async (t) => {
    const master = await startMaster(t, []);
    const proxy = await startProxy(t, master);
    const client = clientOf([proxy]);
    const claim = (name: string) =>
      client.append(name, { tags: [name], unless: { tags: [name], after: 0 } });
    const outcomes = await outcomesOf([
      claim('ann'),
      client.append('plain'),
      claim('ann'),
      client.append('tagged', { tags: ['bob'] }),
      claim('bob'),
      claim('cy'),
    ]);
    assert.deepEqual(outcomes, [1, 2, 'conflict', 3, 'conflict', 4]);
    const posts = proxy.requests.filter(({ method }) => method === 'POST');
    assert.deepEqual(
      posts.map(({ url }) => url),
      ['/appends'],
    );
  });

  it('keeps the call order when conflicts, batches and write concerns are mixed', async (t) => {
    const { master } = await startCluster(t, { count: 1 });
    const client = clientOf([master]);
    const calls = range(0, 299).map((index) => {
      const tags = [`name:${index - (index % 3 === 2 ? 1 : 0)}`];
      const options = { tags, unless: { tags, after: 0 }, w: index % 7 === 0 ? 1 : 2 };
      return client.append(index % 50 === 0 ? [`${index}`] : `${index}`, options);
    });
    const expected = range(0, 299).map((index) =>
      index % 3 === 2 ? 'conflict' : index + 1 - Math.floor(index / 3),
    );
    assert.deepEqual(await outcomesOf(calls), expected);
  });

  it('counts tags and conditions towards the 512 KiB of a bulk request', async (t) => {
    const master = await startMaster(t, []);
    const sizes: number[] = [];
    const original = globalThis.fetch;
    t.mock.method(globalThis, 'fetch', async (url: string, init: RequestInit) => {
      const body = init.method === 'POST' ? await new Response(init.body).text() : null;
      if (body !== null) sizes.push(body.length);
      return original(url, { ...init, body });
    });
    const client = clientOf([master]);
    const tags = range(10, 25).map((index) => `${index}`.padEnd(255, 'x'));
    const options = { tags, unless: { tags: [...tags.slice(1), 'y'], after: 0 } };
    await Promise.all(range(1, 100).map(() => client.append('m', options)));
    assert.ok(sizes.length >= 2 && Math.max(...sizes) < 513 * 1024, `${sizes}`);
  });

  it('copies tags, conditions and filters at the call', async (t) => {
    const { client } = await startWithOrders(t);
    const [tags, filter] = [['first'], [['free']]];
    const unless = { tags: filter, after: 0 };
    const appending = client.append('a', { tags, unless });
    [tags[0], unless.after] = ['second', 99];
    filter[0]?.fill('paid');
    assert.deepEqual((await client.get((await appending).seq)).tags, ['first']);
    const [reading, tail] = [client.readAll({ tags: filter }), client.tail({ tags: filter })];
    filter[0]?.fill('first');
    assert.deepEqual(seqsOf(await collected(reading)), [3, 4]);
    assert.equal((await tail.next()).value?.seq, 3);
    await tail.return();
  });

  it('throws a TypeError that names the rule, without a request', async (t) => {
    const { client, seen } = await fakeNode(t, accept);
    const many = (count: number) => range(1, count).map(String);
    const cases: [object, RegExp][] = [
      [{ tags: 'paid' }, /tags must be an array/],
      [{ tags: [7] }, /must be a string; got number/],
      [{ tags: ['a,b'] }, /"a,b" in tags is invalid: a tag must not contain/],
      [{ tags: many(17) }, /17 tags; the limit is 16/],
      [{ tags: [['a'], ['b']] }, /2 lists for 1 messages/],
      [{ unless: ['a'] }, /unless must be an object/],
      [{ unless: null }, /unless must be an object/],
      [{ unless: { tag: ['a'] } }, /only 'tags', 'after' and/],
      [{ unless: { tags: [] } }, /unless.tags has an empty list/],
      [{ unless: { tags: many(33).map((tag) => [tag]) } }, /33 alternatives/],
      [{ unless: { after: -1 } }, /unless.after must be/],
      [{ unless: { after: 'x' } }, /unless.after must be/],
      [{ unless: { after: '3-abcdefgh.1..4.0.' } }, /unless.after must be/],
    ];
    for (const [options, message] of cases)
      await assert.rejects(client.append('m', options as AppendOptions), {
        name: 'TypeError',
        message,
      });
    await assert.rejects(client.read({ tags: [] }), TypeError);
    await assert.rejects(client.readAll({ tags: ['a,b'] }).next(), TypeError);
    await assert.rejects(client.tail({ tags: [['a'], []] }).next(), TypeError);
    assert.deepEqual(seen, []);
  });

  it('shares a line with plain appends, which get no tags and no condition', async (t) => {
    const { client } = await startWithOrders(t);
    const calls = [{}, { tags: ['a'] }, {}, { unless: { tags: ['a'], allowTrimmed: true } }, {}];
    const outcomes = await outcomesOf(calls.map((options) => client.append('m', options)));
    assert.deepEqual(outcomes, [6, 7, 8, 'conflict', 9]);
    const entries = await collected(client.readAll({ from: 6 }));
    assert.deepEqual(
      entries.map(({ tags }) => tags),
      [undefined, ['a'], undefined, undefined],
    );
  });
});

describe('a ConflictError', () => {
  it('has the reason and the newest match, and uses no seq', async (t) => {
    const { client } = await startWithOrders(t);
    const unless = { tags: ['order:17'], after: 0 };
    const error = await client.append(['a', 'b'], { unless }).catch((reason) => reason);
    assert.ok(error instanceof ConflictError && error instanceof ProblemError);
    assert.deepEqual(
      [error.name, error.status, error.problem, error.reason, error.seq],
      ['ConflictError', 412, 'conflict', 'match', 3],
    );
    const beyond = client.append('a', { unless: { after: 9 } });
    await assert.rejects(beyond, { reason: 'cut', seq: null });
    assert.equal((await client.append('a', { unless: { ...unless, after: 3 } })).seq, 6);
  });

  it("is thrown once a match follows a page's position, but not for a retry", async (t) => {
    const { client } = await startWithOrders(t);
    const tags = ['order:17'];
    const { position } = await client.read({ tags });
    assert.match(`${position}`, /^5-/);
    const options = { tags, unless: { tags, after: position }, key: 'k' };
    assert.equal((await client.append('shipped', options)).seq, 6);
    assert.equal((await client.append('shipped', options)).isDuplicate, true);
    await assert.rejects(client.append('shipped', { ...options, key: 'l' }), { seq: 6 });
  });
});

describe('a read with a filter', () => {
  it('returns the matches, and counts them for limit and last', async (t) => {
    const { client } = await startWithOrders(t);
    const cases = [
      [{ tags: ['order:17'] }, [1, 3]],
      [{ tags: ['order:17', 'paid'] }, [3]],
      [{ tags: [['order:17', 'paid'], ['a+b&c=ü']] }, [3, 5]],
      [{ tags: ['paid'], limit: 1 }, [3]],
      [{ tags: ['order:17'], last: 1 }, [3]],
      [{ tags: ['order:17'], from: 2, readConcern: 'local', afterMyWrites: true }, [3]],
      [{ tags: ['paid'], since: new Date(1) }, [3, 4]],
      [{ tags: ['unused'] }, []],
    ] as const;
    for (const [options, seqs] of cases) {
      const entries = await collected(client.readAll(options));
      assert.deepEqual(seqsOf(entries), seqs);
      const messages = entries.map(({ message }) => message);
      assert.deepEqual((await client.read(options)).messages, messages);
    }
    assert.deepEqual(await collected(client.readAll({ tags: ['paid'], limit: 0 })), []);
    assert.match(`${(await client.read({ tags: ['paid'], limit: 1 })).position}`, /^3-/);
  });

  /** Reads all matches, and closes the connection of an open page once its entry has arrived. */
  async function readInterrupted(
    t: TestContext,
    options: ReadOptions,
    handlersFor: (open: Handler) => Handler[],
  ) {
    let response: ServerResponse | undefined;
    const open = page([2], options.from ?? 7, (res) => {
      response = res;
    });
    const { client, seen } = await fakeNode(t, inTurn(...handlersFor(open)));
    const seqs: number[] = [];
    for await (const { seq } of client.readAll({ tags: ['a'], readConcern: 'local', ...options })) {
      seqs.push(seq);
      response?.destroy();
    }
    return { seqs, queries: seen.map(({ url }) => url.replace('/messages?tags=a&', '')) };
  }

  it('resumes after its last entry, and ends at the position of the first response', async (t) => {
    const invalid = page([], 5, (res) => void res.end('invalid\n'));
    const handlers = (open: Handler) => [invalid, open, invalid, page([6, 8], 9)];
    const { seqs, queries } = await readInterrupted(t, { last: 5, limit: 4 }, handlers);
    assert.deepEqual(seqs, [2, 6]);
    const [first, resumed] = ['last=5&limit=4', 'from=3&limit=3&minSeq=7'];
    assert.deepEqual(queries, [first, first, resumed, resumed]);
  });

  it('needs no further request if the response breaks after the last match', async (t) => {
    const outcome = await readInterrupted(t, { from: 2 }, (open) => [open]);
    assert.deepEqual(outcome, { seqs: [2], queries: ['from=2'] });
  });

  it('throws a NoAnswerError for descending seqs, or without Log-Position', async (t) => {
    const descending = await fakeNode(t, page([4, 2], 7));
    await assert.rejects(collected(descending.client.readAll({ tags: ['a'] })), /at least 5/);
    const lacking = await fakeNode(t, (res) => res.writeHead(200, POSITION).end());
    await assert.rejects(collected(lacking.client.readAll({ tags: ['a'] })), /lacks Log-Position/);
  });
});

describe('a tail with a filter', () => {
  it('yields old and new matches, from the start, the last match or an id', async (t) => {
    const { client } = await startWithOrders(t);
    const tags = ['order:17'];
    const all = await new RecordedTail(t, client, { tags }).until(2);
    const last = await new RecordedTail(t, client, { tags, last: 1 }).until(1);
    const resumed = new RecordedTail(t, client, { tags, after: all.entries[0]?.id });
    await client.append(['other', 'shipped'], { tags: [[], tags] });
    assert.deepEqual((await all.until(3)).seqs, [1, 3, 7]);
    assert.deepEqual((await last.until(2)).seqs, [3, 7]);
    assert.deepEqual((await resumed.until(2)).seqs, [3, 7]);
    assert.deepEqual(all.entries[1]?.tags, ['order:17', 'paid']);
  });

  for (const [name, text, id] of [
    ['the newest lone id', `${event(2)}:\n\nid: 5\n\n:\n\nid: 8\n\n`, '8'],
    ['its last entry if the next one is incomplete', `${event(2)}id: 9\n`, '2'],
  ] as const) {
    it(`resumes after ${name}`, async (t) => {
      const ends: Handler = (res) => res.writeHead(200, POSITION).end(text);
      const { client, seen } = await fakeNode(t, inTurn(ends, events(event(9))));
      const tail = await new RecordedTail(t, client, { tags: ['a'] }).until(2);
      assert.deepEqual(tail.seqs, [2, 9]);
      assert.equal(seen[1]?.headers['last-event-id'], id);
    });
  }

  it('reports a truncation only if it reaches a yielded entry', async (t) => {
    const text = `${event(2)}id: 8\n\n${cutEvent(5)}${event(6)}${cutEvent(6)}${event(7)}`;
    const { client } = await fakeNode(t, events(text));
    const resets: number[] = [];
    const onReset = ({ from }: LogReset) => void resets.push(from);
    const tail = await new RecordedTail(t, client, { tags: ['a'], onReset }).until(3);
    assert.deepEqual([tail.seqs, resets], [[2, 6, 7], [6]]);
  });
});

describe('decide', () => {
  const tags = ['course:7'];
  const enrol = (name: string) => (entries: Entry[]) =>
    entries.length < 3 ? { message: name, tags: [...tags, name] } : null;

  it('lets exactly three of ten clients take three places, reading at secondaries', async (t) => {
    const { master, secondaries } = await startCluster(t);
    const clients = range(1, 10).map(() => clientOf([...secondaries, master]));
    const receipts = await Promise.all(
      clients.map((client, index) => client.decide({ tags, w: 1 }, enrol(`s${index}`))),
    );
    const seqs = receipts.flatMap((receipt) => receipt?.seq ?? []);
    assert.deepEqual(seqs.sort(), [1, 2, 3]);
    assert.equal((await clientOf([master]).read()).length, 3);
  });

  it('starts over after a match, but not after another message', async (t) => {
    const { client } = await startWithOrders(t);
    const seen: number[][] = [];
    const receipt = await client.decide({ tags, key: 'k' }, async (entries) => {
      seen.push(seqsOf(entries));
      await client.append('meanwhile', { tags: seen.length === 1 ? tags : ['other'] });
      return { messages: ['a', 'b'], tags };
    });
    assert.deepEqual([seen, receipt?.seq, receipt?.count, receipt?.key], [[[], [6]], 8, 2, 'k']);
  });

  it('throws the ConflictError after maxAttempts', async (t) => {
    const { client } = await startWithOrders(t);
    const deciding = client.decide({ tags, maxAttempts: 2 }, async () => {
      await client.append('meanwhile', { tags });
      return { message: 'late', tags };
    });
    await assert.rejects(deciding, { name: 'ConflictError', seq: 7 });
  });

  it('rejects with the error of the decider or the signal, and appends nothing', async (t) => {
    const { client } = await startWithOrders(t);
    await assert.rejects(
      client.decide({ tags }, () => assert.fail('no')),
      /no/,
    );
    const end = new AbortController();
    const hanging = () => new Promise<null>(() => end.abort(new Error('enough')));
    await assert.rejects(client.decide({ tags, signal: end.signal }, hanging), /enough/);
    for (const decision of [undefined, {}, { message: 'a', messages: ['b'] }])
      await assert.rejects(
        client.decide({ tags }, () => decision as Decision),
        /a decision must be/,
      );
    await assert.rejects(client.decide({ tags: [] }, enrol('a')), TypeError);
    await assert.rejects(client.decide({ tags }, null as never), /must be a function/);
    await assert.rejects(client.decide({ tags, maxAttempts: 0 }, enrol('a')), RangeError);
    await assert.rejects(client.decide({ tags, waitMs: -1 }, enrol('a')), RangeError);
    const local = { tags, readConcern: 'local' as never };
    await assert.rejects(client.decide(local, enrol('a')), /majority or linearizable/);
    assert.equal((await client.read()).length, 5);
  });

  it('waits for the match of a conflict, unless no node reaches it', async (t) => {
    const retries: Retry[] = [];
    const handlers = inTurn(
      page([], 1),
      rejectWith(412, 'conflict', { reason: 'match', seq: 4 }),
      rejectWith(503, 'not-caught-up'),
      page([2], 3),
      rejectWith(412, 'conflict', { reason: 'cut' }),
      page([2], 2),
      accept,
    );
    const onRetry = (retry: Retry) => void retries.push(retry);
    const { client, seen } = await fakeNode(t, handlers, { onRetry });
    await client.decide({ tags: ['a'] }, () => ({ message: 'm', tags: ['a'] }));
    const steps = seen.map(({ url, body }) => (body ? JSON.parse(body).unless.after : url));
    const read = '/messages?tags=a&readConcern=majority';
    assert.deepEqual(steps, [read, '1', read.replace('&', '&minSeq=4&'), read, '3', read, '2']);
    assert.equal(retries.length, 1);
  });

  it('retries a read until its signal aborts, but not after a 401', async (t) => {
    const down = await fakeNode(t, rejectWith(503, 'shutting-down'));
    const end = new AbortController();
    const deciding = down.client.decide({ tags, signal: end.signal }, enrol('a'));
    await waitFor('a retry', () => down.seen.length > 2);
    end.abort(new Error('enough'));
    await assert.rejects(deciding, /enough/);
    const locked = await fakeNode(t, rejectWith(401, 'unauthorized'));
    await assert.rejects(locked.client.decide({ tags }, enrol('a')), { status: 401 });
  });
});
