/** What a named token may do, and the writer that its messages get. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { append, assertStatus, post, put, request } from '../../harness/support/http/client.ts';
import { watch } from '../../harness/support/http/events.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { range } from '../../harness/support/range.ts';
import { bearer, SHARED_TOKENS, TestTokensFile } from '../../harness/support/tokens-file.ts';

const SHARED = bearer(SHARED_TOKENS.APPEND_TOKEN);
const SHOP = bearer('shop');
const MAIL = bearer('mail');
const LIMITED = bearer('kim');
const buildTags = (count: number) => range(1, count).map((n) => `t${n}`);

async function setUp(t: TestContext, count = 0) {
  const { environment } = new TestTokensFile(t, {
    shop: { role: 'append' },
    mail: { role: 'append' },
    kim: { role: 'read', reads: ['order', '~by:mail'] },
  });
  const cluster = await startCluster(t, { count, master: environment, secondary: environment });
  /** The entries without their seqs and times. */
  const read = async (query = '', headers = SHOP, { url } = cluster.master) => {
    const accept = 'application/x-ndjson';
    const { body } = await request(`${url}/messages${query}`, { headers: { ...headers, accept } });
    const lines: string[] = body.split('\n').slice(0, -1);
    return lines.map((line) => JSON.parse(line)).map(({ seq: _, time: __, ...rest }) => rest);
  };
  return { ...cluster, read };
}

describe('the writer of a message', () => {
  it('is the field by on every node, and never a tag', async (t) => {
    const { master, s1, read } = await setUp(t, 1);
    await append(master, { message: 'plain' }, SHOP);
    await append(master, { messages: ['a', 'b'], tags: [['x', 'y'], []] }, MAIL);
    await append(master, { message: 'shared', tags: ['x'] }, SHARED);
    const expected = [
      { message: 'plain', by: 'shop' },
      { message: 'a', tags: ['x', 'y'], by: 'mail' },
      { message: 'b', by: 'mail' },
      { message: 'shared', tags: ['x'] },
    ];
    for (const node of [master, s1]) assert.deepEqual(await read('', SHOP, node), expected);
    const { body } = await request(`${master.url}/messages/2?w=all`, { headers: SHOP });
    assert.deepEqual([body.tags, body.by], [['x', 'y'], 'mail']);
  });

  it('is in deliveries, pending messages and dead letters', async (t) => {
    const { master } = await setUp(t);
    const url = `${master.url}/consumers/c`;
    await append(master, { message: 'job', tags: ['x'] }, SHOP);
    await put(url, { tags: ['~by:shop'] }, MAIL);
    const [delivery] = (await post(`${url}/pull`, {}, MAIL)).body.messages;
    const [pending] = (await request(`${url}/pending`, { headers: MAIL })).body.messages;
    await post(`${url}/pull`, { max: 0, nack: [{ id: delivery.id, permanent: true }] }, MAIL);
    const [dead] = (await request(`${url}/dead`, { headers: MAIL })).body.messages;
    for (const { tags, by } of [delivery, pending, dead])
      assert.deepEqual([tags, by], [['x'], 'shop']);
  });

  it('cannot be claimed with a tag', async (t) => {
    const { master, read } = await setUp(t);
    const tags = ['~by:shop', 'x', '~by:ann'];
    for (const headers of [MAIL, SHARED]) await append(master, { message: 'm', tags }, headers);
    assert.deepEqual(await read(), [
      { message: 'm', tags: ['x'], by: 'mail' },
      { message: 'm', tags: ['x'] },
    ]);
    assert.deepEqual(await read('?tags=~by:shop'), []);
  });

  it('cannot be claimed at a node without TOKENS_FILE', async (t) => {
    const { master } = await startCluster(t, { count: 0 });
    await append(master, { message: 'm', tags: ['~by:ann'] });
    const { body } = await request(`${master.url}/messages/1`);
    assert.deepEqual([body.message, body.tags, body.by], ['m', undefined, undefined]);
  });

  it('can be selected by a filter and by a condition', async (t) => {
    const { master, read } = await setUp(t);
    await append(master, { message: 'genuine', tags: ['invoice'] }, SHOP);
    await append(master, { message: 'other', tags: ['invoice'] }, MAIL);
    assert.deepEqual(await read('?tags=invoice,~by:shop'), [
      { message: 'genuine', tags: ['invoice'], by: 'shop' },
    ]);
    const unless = { tags: ['~by:shop'], after: 1 };
    await assertStatus('201 ok', append(master, { message: 'first', unless }, SHOP));
    await assertStatus('412 conflict', append(master, { message: 'second', unless }, SHOP));
  });

  it('stays the first one if another token retries the append', async (t) => {
    const { master, read } = await setUp(t);
    const key = { 'idempotency-key': 'k' };
    const statuses: number[] = [];
    for (const headers of [SHOP, MAIL, SHARED])
      statuses.push((await append(master, { message: 'm' }, { ...headers, ...key })).status);
    assert.deepEqual(statuses, [201, 200, 200]);
    assert.deepEqual(await read(), [{ message: 'm', by: 'shop' }]);
  });
});

describe('16 tags with a named token', () => {
  it('get 400, and the other appends of the request are stored', async (t) => {
    const { master, read } = await setUp(t);
    const tags = [buildTags(15), buildTags(16), null];
    const bulk = { messages: ['a', 'b', 'c'], keys: ['a', 'b', 'c'], tags };
    const { body } = await post(`${master.url}/appends`, bulk, SHOP);
    assert.match(body, /"at":1,"count":1,"status":400.*at most 15 tags/);
    assert.deepEqual(await read(), [
      { message: 'a', tags: buildTags(15), by: 'shop' },
      { message: 'c', by: 'shop' },
    ]);
  });

  it('are a duplicate if a shared token has stored the append', async (t) => {
    const { master } = await setUp(t);
    const body = { message: 'm', tags: buildTags(16) };
    await assertStatus('201 ok', append(master, body, { ...SHARED, 'idempotency-key': 'k' }));
    await assertStatus('200 ok', append(master, body, { ...SHOP, 'idempotency-key': 'k' }));
  });
});

describe('a token with reads', () => {
  async function fill(t: TestContext) {
    const cluster = await setUp(t);
    const tags = [['order', 'paid'], ['salary', 'paid'], []];
    await append(cluster.master, { messages: ['order', 'salary', 'untagged'], tags }, SHOP);
    await append(cluster.master, { message: 'mail' }, MAIL);
    return cluster;
  }

  it('reads and tails the messages that have one of its tags', async (t) => {
    const { master } = await fill(t);
    const url = `${master.url}/messages?tags=paid,order&tags=~by:mail`;
    assert.deepEqual((await request(url, { headers: LIMITED })).body, ['order', 'mail']);
    assert.deepEqual((await watch(t, url, LIMITED).until(2)).messages, ['order', 'mail']);
  });

  it('gets 403 unless each alternative of its filter has one of its tags', async (t) => {
    const { master } = await fill(t);
    for (const query of ['', 'last=1', 'tags=paid', 'tags=order&tags=salary', 'tags=order:1']) {
      for (const accept of ['application/json', 'application/x-ndjson', 'text/event-stream']) {
        const headers = { ...LIMITED, accept };
        const response = request(`${master.url}/messages?${query}&limit=1`, { headers });
        assert.match((await assertStatus('403 forbidden', response)).detail, /order, ~by:mail$/);
      }
    }
  });
});

it('accepts a named token in quotes, and names no shared token in a 401', async (t) => {
  const { master } = await setUp(t);
  await assertStatus('201 ok', append(master, { message: 'm' }, bearer('"shop"')));
  for (const headers of [{}, bearer('""'), bearer('unknown')]) {
    const response = request(`${master.url}/messages`, { headers });
    assert.doesNotMatch((await assertStatus('401 unauthorized', response)).detail, /_TOKEN/);
  }
});
