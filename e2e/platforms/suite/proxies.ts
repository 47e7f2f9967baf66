/** HTTP proxies and redirects, which each runtime handles in its own way. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { TestContext } from 'node:test';
import { promisify } from 'node:util';
import { ReplicatedLogClient } from 'replicated-log';
import { check } from './support.ts';

/** Starts a server that responds to every request with this status. */
async function serve(t: TestContext, status: number): Promise<string> {
  const server = createServer((_, res) => res.writeHead(status, { location: '/elsewhere' }).end());
  server.on('connect', (_, socket) => socket.end(`HTTP/1.1 ${status} No\r\n\r\n`));
  t.after(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

check('the error for a redirect names it', async (t) => {
  const log = new ReplicatedLogClient({ nodes: [await serve(t, 301)] });
  await assert.rejects(log.health(), /it returned a redirect/);
});

check('the clients of startLog bypass HTTP_PROXY', async (t) => {
  const program = `import { ReplicatedLogClient } from 'replicated-log';
import { startLog } from 'replicated-log/testing';
await using server = await startLog();
for (const log of [server.client, new ReplicatedLogClient({ nodes: server.urls })])
  console.log((await log.health()).role);`;
  writeFileSync('behind-proxy.mjs', program);
  const inherited = Object.entries(process.env).filter(([name]) => !/_proxy$/i.test(name));
  const proxy = { HTTP_PROXY: await serve(t, 403), NODE_USE_ENV_PROXY: '1' };
  const env = { ...Object.fromEntries(inherited), ...proxy };
  const { stdout } = await promisify(execFile)(process.execPath, ['behind-proxy.mjs'], { env });
  assert.equal(stdout, 'master\nmaster\n');
});
