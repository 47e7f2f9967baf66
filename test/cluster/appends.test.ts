import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  append,
  assertStatus,
  health,
  messages,
  mustAppend,
  request,
} from '../../harness/support/http/client.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';

const JSON_TYPE = { 'content-type': 'application/json' };

describe('the client API of a master', () => {
  it('rejects invalid requests with the matching problem type and appends nothing', async (t) => {
    const { master, s1 } = await startCluster(t, { count: 1, master: { MAX_MESSAGE_BYTES: 1000 } });
    await mustAppend(master, { message: 'é'.repeat(500) });
    const post = (body: string, headers = {}) => ({
      method: 'POST',
      headers: { ...JSON_TYPE, ...headers },
      body,
    });
    const good = '{"message":"x"}';
    const cases: readonly [string, object, number, string][] = [
      ['/messages', post('hello'), 400, 'bad-json'],
      ['/messages', post('{"message":"a","W":1}'), 400, 'bad-request'],
      ['/messages', post('{"message":"a","w":"2"}'), 400, 'bad-w'],
      ['/messages', post('{"message":"a","w":3}'), 400, 'w-exceeds-cluster'],
      ['/messages', post(`{"message":"${'x'.repeat(1001)}"}`), 413, 'content-too-large'],
      ['/messages', post(' '.repeat(17 * 1024 * 1024)), 413, 'content-too-large'],
      ['/messages', post(good, { accept: 'text/html' }), 406, 'not-acceptable'],
      ['/messages', post(good, { 'content-type': 'text/plain' }), 415, 'unsupported-media-type'],
      ['/messages', post(good, { prefer: 'wait=soon' }), 400, 'bad-request'],
      ['/messages', post(good, { 'idempotency-key': 'k'.repeat(256) }), 400, 'bad-idempotency-key'],
      ['/nothing', {}, 404, 'not-found'],
      ['/messages/2', {}, 404, 'not-found'],
      ['/messages/x', {}, 404, 'not-found'],
      ['/faults', {}, 404, 'not-found'],
      ['/secondaries/s1/faults', {}, 404, 'not-found'],
      ['/messages/1?w=0', {}, 400, 'bad-w'],
      ['/messages/1?w=3', {}, 400, 'w-exceeds-cluster'],
      ['/messages?from=0', {}, 400, 'bad-range'],
      ['/messages?from=1&from=2', {}, 400, 'bad-request'],
      ['/messages', { method: 'PUT', body: 'x' }, 405, 'method-not-allowed'],
      ['/messages', { method: 'DELETE' }, 400, 'bad-range'],
      ['/messages', { headers: { accept: 'text/html' } }, 406, 'not-acceptable'],
      ['/messages/1?w=2', { headers: { prefer: 'wait=-1' } }, 400, 'bad-request'],
      ['/messages?minSeq=9', { headers: { prefer: 'wait=' } }, 400, 'bad-request'],
      ['/messages?before=1', { method: 'DELETE', headers: { prefer: 'wait' } }, 400, 'bad-request'],
      ['/messages', { headers: { 'x-much': 'x'.repeat(20_000) } }, 431, 'headers-too-large'],
    ];
    for (const [path, options, status, problem] of cases) {
      const { body, ...response } = await request(master.url + path, options);
      assert.deepEqual([response.status, body.type], [status, `/problems/${problem}`], path);
    }
    const put = await request(`${master.url}/messages`, { method: 'PUT' });
    assert.equal(put.headers.get('allow'), 'POST, DELETE, GET, HEAD');
    const elsewhere = await append(s1, { message: 'x' });
    assert.equal(elsewhere.status, 405);
    assert.equal(elsewhere.headers.get('allow'), 'GET, HEAD');
    assert.match(elsewhere.body.detail, /master/);
    assert.equal((await health(master)).length, 1);
  });

  it('deduplicates appends by idempotency key, quoted or not', async (t) => {
    const { master } = await startCluster(t, { count: 1 });
    const key = (value: string) => ({ 'idempotency-key': value });
    const first = await append(master, { message: 'a' }, key('k 1'));
    assert.equal(first.status, 201);
    const second = await append(master, { message: 'a', w: 1 }, key('"k 1"'));
    assert.equal(second.status, 200);
    assert.equal(second.body.seq, 1);
    assert.equal(second.body.duplicate, true);
    await assertStatus('422 idempotency-key-reused', append(master, { message: 'b' }, key('k 1')));
    const batch = await append(master, { messages: ['x', 'y'] }, key('batch'));
    assert.deepEqual([batch.headers.get('location'), batch.body.count], ['/messages/2', 2]);
    const repeat = await append(master, { messages: ['x', 'y'] }, key('batch'));
    assert.equal(repeat.body.count, 2);
    assert.equal((await append(master, { messages: ['x'] }, key('batch'))).status, 422);
    await mustAppend(master, { message: 'a' });
    assert.deepEqual(await messages(master), ['a', 'x', 'y', 'a']);
  });

  it('returns the Content-Length of the JSON log for HEAD', async (t) => {
    const { master, s1 } = await startCluster(t, { count: 1 });
    const texts = Array.from({ length: 30 }, (_, i) => `${i} ${'é"\\\n'.repeat(2500)}`);
    await mustAppend(master, { messages: texts });
    for (const { url } of [master, s1]) {
      const all = await request(`${url}/messages`);
      assert.deepEqual(all.body, texts);
      const head = await request(`${url}/messages`, { method: 'HEAD' });
      const length = all.headers.get('content-length');
      assert.deepEqual([head.status, head.headers.get('content-length')], [200, length]);
    }
  });

  it('returns 507 when the log is full, counting empty entries and keys', async (t) => {
    const { master, s1 } = await startCluster(t, { count: 1, master: { MAX_LOG_BYTES: 70 } });
    await assertStatus('507 log-full', append(master, { messages: Array(100).fill('') }));
    assert.equal((await append(master, { messages: Array(4).fill('') })).status, 201);
    const key = { 'idempotency-key': '1234' };
    assert.equal((await append(master, { message: '' }, key)).status, 201);
    const full = await append(master, { message: 'x' }, { 'idempotency-key': '5' });
    assert.deepEqual([full.status, full.body.limit, full.body.used], [507, 70, 5 * 7 + 32]);
    assert.equal((await append(master, { message: '' }, key)).status, 200);
    assert.equal((await append(master, { message: '' })).status, 507);
    assert.deepEqual(await messages(s1), Array(5).fill(''));
  });

  it('returns 401 without API_TOKEN, except for health probes', async (t) => {
    const { master, s1 } = await startCluster(t, { count: 1, master: { API_TOKEN: 'sesame' } });
    const headers = { authorization: 'bearer sesame' };
    for (const path of ['/messages', '/metrics']) {
      for (const authorization of ['', 'Bearer wrong', 'Basic sesame', 'Bearer sesame2']) {
        const response = await request(master.url + path, { headers: { authorization } });
        assert.equal(response.status, 401, authorization);
        assert.equal(response.headers.get('www-authenticate'), 'Bearer realm="replicated-log"');
      }
      assert.equal((await request(master.url + path, { headers })).status, 200);
    }
    assert.equal((await append(master, { message: 'a' }, headers)).status, 201);
    assert.deepEqual(await messages(s1), ['a']);
    for (const probe of ['/livez', '/readyz', '/health']) {
      assert.equal((await request(master.url + probe)).status, 200, probe);
    }
  });
});
