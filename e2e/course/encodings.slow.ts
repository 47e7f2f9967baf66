/** The product and `examples/minimal/` store the text that a client sent, or reject the request. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { startCluster } from '../../harness/course/cluster.ts';
import { NOT_TEXT } from '../../harness/support/not-text.ts';
import { DEADLINE_MS } from '../../harness/support/wait.ts';
import { MINIMAL, PRODUCT } from './implementations.ts';

const APPEND = '{"message":"a"}';
const ONE_SECONDARY = { secondaries: ['s1'] };

for (const implementation of [MINIMAL, PRODUCT]) {
  describe(implementation.name, { concurrency: 2, timeout: 10 * DEADLINE_MS }, () => {
    /** The node, the route, and a valid body. The product replicates frames instead of JSON. */
    const requests: [string, string, string][] = [
      ['master', 'POST /messages', APPEND],
      ['s1', 'PUT /faults', '{"delayMs":0}'],
    ];
    if (implementation === MINIMAL)
      requests.push(['s1', 'POST /replicate', '{"seq":1,"message":"a"}']);

    it('returns 400, and names UTF-8, for a body in another encoding', async (t) => {
      const cluster = await startCluster(t, implementation, ONE_SECONDARY);
      for (const [id, route, json] of requests) {
        for (const [encoding, encode] of Object.entries(NOT_TEXT)) {
          const { status, body } = await cluster.request(id, route, encode(json));
          assert.equal(status, 400, `${route} in ${encoding}`);
          assert.match(body.detail ?? '', /UTF-8/, `${route} in ${encoding}`);
        }
      }
      for (const id of ['master', 's1']) assert.deepEqual(await cluster.list(id), []);
    });

    it('returns 415 for another charset, even if the bytes are also valid UTF-8', async (t) => {
      const cluster = await startCluster(t, implementation, ONE_SECONDARY);
      const headers = { 'content-type': 'application/json; Charset=windows-1251' };
      for (const [id, route, json] of requests) {
        const { status, body } = await cluster.request(id, route, json, headers);
        assert.equal(status, 415, route);
        assert.match(body.detail ?? '', /UTF-8/);
      }
    });

    it('returns 400 for a message with a lone surrogate', async (t) => {
      const cluster = await startCluster(t, implementation, { secondaries: [] });
      const { status, body } = await cluster.post('\ud83d');
      assert.equal(status, 400);
      assert.match(body.detail ?? '', /lone surrogate/);
    });

    it('stores UTF-8 unchanged, with or without a charset or a byte order mark', async (t) => {
      const cluster = await startCluster(t, implementation, ONE_SECONDARY);
      const message = '\ufeffПривіт 👋 \ufffd';
      for (const charset of ['utf-8', '"UTF-8"', 'utf8']) {
        const headers = { 'content-type': `application/json; charset=${charset}` };
        assert.equal((await cluster.post(message, 2, headers)).status, 201, charset);
      }
      const withMark = `\ufeff${JSON.stringify({ message })}`;
      assert.equal((await cluster.request('master', 'POST /messages', withMark)).status, 201);
      assert.deepEqual(await cluster.list('s1'), Array(4).fill(message));
    });
  });
}
