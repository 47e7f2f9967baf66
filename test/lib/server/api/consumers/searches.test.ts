/** Many requests that search the log for one consumer, on an in-process node whose searches the test can stall. */
import assert from 'node:assert/strict';
import type { ServerResponse } from 'node:http';
import { describe, it, type TestContext } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import {
  assertStatus,
  mustAppend,
  post,
  request,
} from '../../../../../harness/support/http/client.ts';
import { ConsumerAt, idsOf } from '../../../../../harness/support/http/consumers.ts';
import { startRecovered } from '../../../../../harness/support/nodes/local.ts';
import { isTls } from '../../../../../harness/support/nodes/transport.ts';
import { waitFor } from '../../../../../harness/support/wait.ts';
import { RequestQueues } from '../../../../../src/lib/server/api/consumers/request-queues.ts';
import {
  MeteredLog,
  Paused,
  WORK_MAX,
} from '../../../../../src/lib/server/consumers/search/metered-log.ts';
import { HELD_MS } from '../../../../../src/lib/server/http/inbound/request-context.ts';

const skip = (process.env.RUNTIME !== undefined || isTls) && 'the node is another process';

/** A consumer with a dead letter for each of the keys `k:a`, `k:b` and `k:c`. */
async function start(t: TestContext) {
  const master = await startRecovered(t, []);
  await mustAppend(master, { messages: ['a', 'b', 'c'], tags: [['k:a'], ['k:b'], ['k:c']] });
  const mailer = await new ConsumerAt(master).create({ orderBy: 'k:' });
  const ids = idsOf(await mailer.take({ max: 3 }));
  await mailer.take({ nack: ids.map((id) => ({ id, error: 'e', permanent: true })) });
  const searches = { isStalled: true, steps: 0, keys: new Set<string>() };
  const { search } = MeteredLog.prototype;
  function stall(this: MeteredLog, ...call: Parameters<typeof search>) {
    searches.steps += 1;
    searches.keys.add(String(call[0].alternatives));
    if (!searches.isStalled) return search.apply(this, call);
    this.spend(WORK_MAX);
    throw new Paused(null);
  }
  MeteredLog.prototype.search = stall;
  t.after(() => Object.assign(MeteredLog.prototype, { search }));
  const queued = t.mock.method(RequestQueues.prototype, 'run').mock;
  /** Resolves once the request is in its queue. */
  const send = async (path: string, body?: object, headers = {}) => {
    const [stop, index] = [new AbortController(), queued.callCount()];
    const { signal } = stop;
    const url = mailer.url + path;
    const response = body ? post(url, body, headers, signal) : request(url, { signal });
    response.catch(() => {});
    await waitFor('the request', () => queued.callCount() > index);
    const res = queued.calls[index]?.arguments[1] as ServerResponse;
    const disconnect = () => {
      stop.abort();
      return waitFor('the disconnect', () => res.destroyed);
    };
    return { response, disconnect };
  };
  return { mailer, searches, send };
}

type Request = (key: string) => [path: string, body?: object];
const CHANGES: Record<string, Request> = {
  replays: (key) => ['/replay', { from: 1, key }],
  retries: (key) => ['/retry', { tags: [key] }],
};
const READS: Record<string, Request> = {
  previews: (key) => [`/replay-preview?from=1&key=${key}`],
  'lists of a key': (key) => [`/pending?key=${key}`],
  'lists of dead letters': (key) => [`/dead?tags=${key}`],
};

describe('the searches of a consumer', { skip }, () => {
  for (const [name, forKey] of Object.entries({ ...CHANGES, ...READS })) {
    it(`run in turn for ${name}, except those whose client has disconnected`, async (t) => {
      const { searches, send } = await start(t);
      await send(...forKey('k:a'));
      await (await send(...forKey('k:b'))).disconnect();
      const last = await send(...forKey('k:c'));
      assert.deepEqual([...searches.keys], ['k:a']);
      searches.isStalled = false;
      await assertStatus('200 ok', last.response);
      assert.deepEqual([...searches.keys], ['k:a', 'k:c']);
    });
  }

  for (const [name, forKey] of Object.entries(READS)) {
    it(`stop for ${name} when the client disconnects`, async (t) => {
      const { searches, send } = await start(t);
      await (await send(...forKey('k:a'))).disconnect();
      const { steps } = searches;
      for (let turn = 0; turn < 5; turn += 1) await nextTurn();
      assert.equal(searches.steps, steps);
    });
  }

  it('finish a replay that has begun, although its client has disconnected', async (t) => {
    const { mailer, searches, send } = await start(t);
    await (await send('/replay', { from: 1, key: 'k:a' })).disconnect();
    searches.isStalled = false;
    await mailer.until({ dead: 2, backlog: 1 });
  });

  it('do not delay the retry of a replay that has taken effect', async (t) => {
    const { mailer, searches, send } = await start(t);
    const replay = () => mailer.replay({ from: 1, key: 'k:a' }, { 'idempotency-key': 'once' });
    searches.isStalled = false;
    await replay();
    searches.isStalled = true;
    await send('/replay', { from: 1, key: 'k:b' });
    await assertStatus('200 ok', replay());
    searches.isStalled = false;
  });
});

describe('an age counts from before a member has held the request', () => {
  const headers = { [HELD_MS]: '3600000' };
  for (const action of ['replay', 'reset'] as const) {
    it(`in a ${action} and its preview`, async (t) => {
      const master = await startRecovered(t, []);
      await mustAppend(master, { message: 'a' });
      const mailer = await new ConsumerAt(master).create({ from: 'end' });
      const preview = await request(`${mailer.url}/${action}-preview?since=0s`, { headers });
      const { body } = await mailer[action]({ since: '0s' }, headers);
      assert.deepEqual([preview.body.replayed, body.backlog], [1, 1]);
    });
  }
});
