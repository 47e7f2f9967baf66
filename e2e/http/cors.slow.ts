/**
 * CORS: the web UI of a member may fail over to other members. See
 * test/lib/server/api/cors-origins.test.ts.
 */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { messages } from '../../harness/support/http/client.ts';
import { sendFrom } from '../../harness/support/http/cross-origin.ts';
import { startElected } from '../../harness/support/nodes/local.ts';

it('a member accepts appends and handovers from the origins of other members only', async (t) => {
  const [, master, b, c] = await startElected(t);
  const message = (text: string) => ({ method: 'POST', body: JSON.stringify({ message: text }) });
  for (const node of [master, b]) {
    const at = `${node.url}/messages`;
    assert.equal((await sendFrom(c.url, at, message('of c')))?.status, 201);
    const read = await sendFrom(c.url, at, { headers: { accept: 'application/json' } });
    // A member forwards some reads, and the master's response is made for a different client.
    assert.equal(read?.headers.vary, 'Accept, Origin');
    const awaited = await sendFrom(c.url, `${at}/1?w=all`);
    assert.equal(awaited?.status, 200);
  }
  const { port } = new URL(b.url);
  const foreignOrigins = [
    ['http://elsewhere.example', {}],
    [`http://127.0.0.1:${c.port + 100}`, {}],
    // DNS rebinding: a foreign host name that resolves to the nodes, on the ports of two members.
    [`http://rebound.example:${c.port}`, { host: `rebound.example:${port}` }],
  ] as const;
  for (const [origin, headers] of foreignOrigins) {
    const sent = { ...message('of a stranger'), headers };
    assert.equal(await sendFrom(origin, `${b.url}/messages`, sent), null, origin);
    assert.equal(await sendFrom(origin, `${b.url}/health`, { headers }), null, origin);
  }
  assert.deepEqual(await messages(master), ['of c', 'of c']);
  const to = { method: 'POST', body: JSON.stringify({ to: b.id }) };
  assert.equal((await sendFrom(c.url, `${master.url}/handover`, to))?.status, 200);
});
