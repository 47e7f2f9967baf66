/** Conditions of a request (RFC 9110, 13): evaluated where there are entity tags, refused elsewhere, and never ignored. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { append, put, request } from '../support/client.ts';
import { startMaster, startSecondary } from '../support/local.ts';

const UNMET = '/problems/precondition-failed';
const PAST = 'Thu, 01 Jan 1970 00:00:00 GMT';

describe('a condition', () => {
  it('of an append holds for the log that was read, in whatever form', async (t) => {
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

  it('of a read is about what is read', async (t) => {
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

  it('that cannot be evaluated is refused', async (t) => {
    const { url } = await startMaster(t, []);
    const secondary = await startSecondary(t, { FAULT_INJECTION: 'true' });
    const conditions = [
      { 'if-match': '"x"' },
      { 'if-none-match': '*' },
      { 'if-unmodified-since': PAST },
    ];
    for (const headers of conditions) {
      const answers = [
        append({ url }, { message: 'a' }, headers),
        request(`${url}/messages?before=1`, { method: 'DELETE', headers }),
        request(`${url}/members/x`, { method: 'PUT', headers }),
        request(`${url}/members/x`, { method: 'DELETE', headers }),
        put(`${secondary.url}/faults`, { delayMs: 1 }, headers),
      ];
      for (const { status, body } of await Promise.all(answers)) {
        assert.deepEqual([status, body.type], [412, UNMET], JSON.stringify(headers));
      }
    }
    assert.deepEqual((await request(`${url}/messages`)).body, []);
    assert.equal((await request(`${secondary.url}/faults`)).body.delayMs, 0);
  });
});
