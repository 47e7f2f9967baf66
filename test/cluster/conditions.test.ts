/** Conditions of a request (RFC 9110, 13): entity tags and `*` are evaluated on every route, and dates are ignored. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { append, assertStatus, put, request } from '../../harness/support/http/client.ts';
import { watch } from '../../harness/support/http/events.ts';
import { startElected, startMaster, startSecondary } from '../../harness/support/nodes/local.ts';
import { waitFor } from '../../harness/support/wait.ts';

const UNMET = '/problems/precondition-failed';
const PAST = 'Thu, 01 Jan 1970 00:00:00 GMT';

describe('a precondition', () => {
  it('on an append accepts the ETag of any representation of the log', async (t) => {
    const master = await startMaster(t, []);
    const url = `${master.url}/messages`;
    const ways = [
      url,
      `${url}?readConcern=majority`,
      [url, { headers: { accept: 'application/x-ndjson' } }] as const,
    ];
    for (const way of ways) {
      const { headers } = await (typeof way === 'string' ? request(way) : request(...way));
      const ifMatch = { 'if-match': `"other", ${headers.get('etag')}` };
      const key = { 'idempotency-key': `"${ways.indexOf(way)}"` };
      assert.equal((await append(master, { message: 'a' }, { ...ifMatch, ...key })).status, 201);
      const late = await append(master, { message: 'b' }, ifMatch);
      assert.deepEqual([late.status, late.body.type], [412, UNMET]);
      const repeat = await append(master, { message: 'a' }, { ...ifMatch, ...key });
      assert.deepEqual([repeat.status, repeat.body.duplicate], [200, true]);
      const trim = await request(`${url}?before=2`, { method: 'DELETE', headers: ifMatch });
      assert.deepEqual([trim.status, trim.body.type], [412, UNMET]);
    }
    assert.deepEqual((await request(url)).body, ['a', 'a', 'a']);
    const any = { 'if-match': '*' };
    assert.equal((await append(master, { message: 'a', expectedLength: 2 }, any)).status, 412);
    assert.equal((await append(master, { message: 'a', expectedLength: 3 }, any)).status, 201);
    const trim = await request(`${url}?before=2`, { method: 'DELETE', headers: any });
    assert.deepEqual(trim.body, { start: 2 });
  });

  it('on a read is evaluated against the ETag of that resource', async (t) => {
    const { url } = await startMaster(t, []);
    for (const path of ['/messages', '/openapi.json', '/']) {
      const etag = (await request(url + path)).headers.get('etag') ?? '';
      const status = async (value: string) =>
        (await request(url + path, { headers: { 'if-match': value } })).status;
      assert.deepEqual([await status(etag), await status('"x"')], [200, 412], path);
    }
    const headers = { 'if-range': '"x"', range: 'bytes=0-1', 'if-unmodified-since': PAST };
    assert.deepEqual((await request(`${url}/messages`, { headers })).body, []);
  });

  it('If-Match: * is true for every resource that exists', async (t) => {
    const master = await startMaster(t, []);
    const secondary = await startSecondary(t, { FAULT_INJECTION: 'true' });
    await append(master, { message: 'a' });
    const headers = { 'if-match': '*' };
    const paths = ['/messages/1', '/messages/1?w=1', '/health', '/readyz', '/members', '/metrics'];
    for (const path of paths) {
      assert.equal((await request(master.url + path, { headers })).status, 200, path);
      await assertStatus(
        '412 precondition-failed',
        request(master.url + path, { headers: { 'if-match': '"x"' } }),
      );
    }
    await assertStatus('404 not-found', request(`${master.url}/messages/2`, { headers }));
    const tail = await watch(t, `${master.url}/messages?limit=1`, headers).closed();
    assert.deepEqual(tail.messages, ['a']);
    await assertStatus('200 ok', put(`${secondary.url}/faults`, { delayMs: 1 }, headers));
    await assertStatus(
      '200 ok',
      put(`${secondary.url}/faults`, { delayMs: 0 }, { 'if-none-match': '"x"' }),
    );
  });

  it('with * tests whether a node is a member', async (t) => {
    const [, master, other] = await startElected(t);
    const change = (method: string, id: string, name: string) =>
      request(`${master.url}/members/${id}`, { method, headers: { [name]: '*' } });
    await assertStatus('412 precondition-failed', change('PUT', other.id, 'if-none-match'));
    await assertStatus('200 ok', change('DELETE', other.id, 'if-match'));
    await assertStatus('412 precondition-failed', change('DELETE', other.id, 'if-match'));
    await assertStatus('412 precondition-failed', change('PUT', other.id, 'if-match'));
    await waitFor('the node to be added again', async () => {
      const { status } = await change('PUT', other.id, 'if-none-match');
      assert.notEqual(status, 412);
      return status < 300;
    });
  });

  it('If-Unmodified-Since is ignored, because no resource has a modification date', async (t) => {
    const master = await startMaster(t, []);
    const secondary = await startSecondary(t, { FAULT_INJECTION: 'true' });
    const headers = { 'if-unmodified-since': PAST };
    await assertStatus('201 ok', append(master, { messages: ['a', 'b'] }, headers));
    await assertStatus(
      '200 ok',
      request(`${master.url}/messages?before=2`, { method: 'DELETE', headers }),
    );
    await assertStatus('200 ok', request(`${master.url}/messages/2`, { headers }));
    await assertStatus('200 ok', put(`${secondary.url}/faults`, { delayMs: 1 }, headers));
    await assertStatus(
      '409 fixed-members',
      request(`${master.url}/members/x`, { method: 'PUT', headers }),
    );
  });

  it('that is not met returns 412 on every write route', async (t) => {
    const { url } = await startMaster(t, []);
    const secondary = await startSecondary(t, { FAULT_INJECTION: 'true' });
    const conditions = [{ 'if-match': '"x"' }, { 'if-none-match': '*' }];
    for (const headers of conditions) {
      const responses = [
        append({ url }, { message: 'a' }, headers),
        request(`${url}/messages?before=1`, { method: 'DELETE', headers }),
        request(`${url}/members/x`, { method: 'PUT', headers }),
        request(`${url}/members/x`, { method: 'DELETE', headers }),
        put(`${secondary.url}/faults`, { delayMs: 1 }, headers),
      ];
      for (const { status, body } of await Promise.all(responses)) {
        assert.deepEqual([status, body.type], [412, UNMET], JSON.stringify(headers));
      }
    }
    assert.deepEqual((await request(`${url}/messages`)).body, []);
    assert.equal((await request(`${secondary.url}/faults`)).body.delayMs, 0);
  });
});
