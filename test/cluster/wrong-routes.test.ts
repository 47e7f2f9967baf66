/** A client that guesses a route of another implementation of the assignment is shown the right one. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { assertStatus, messages, post, request } from '../../harness/support/http/client.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';

const USAGE =
  /to append, POST \/messages( at the master)? with JSON such as (\{.+\}); to read, GET \/messages/;

it('a 404 or 405 shows how to append and read, with a body that works', async (t) => {
  const { master, s1 } = await startCluster(t, { count: 1 });
  const guesses = [
    ['POST', '/', 405],
    ['POST', '/append', 404],
    ['POST', '/api/messages', 404],
    ['GET', '/logs', 404],
    ['PUT', '/messages', 405],
    ['POST', '/messages/1', 405],
  ] as const;
  let example = '';
  for (const node of [master, s1]) {
    for (const [method, path, expected] of guesses) {
      const { status, body } = await request(node.url + path, { method });
      const [, atMaster, json = ''] = USAGE.exec(body.detail) ?? assert.fail(body.detail);
      assert.deepEqual([status, atMaster !== undefined], [expected, node === s1], path);
      example = json;
    }
  }
  const { detail } = await assertStatus('404 not-found', request(`${master.url}/messages/all`));
  assert.match(detail, /GET \/messages lists all messages/);
  await assertStatus('201 ok', post(`${master.url}/messages`, JSON.parse(example)));
  assert.deepEqual(await messages(master), ['Hello']);
});
