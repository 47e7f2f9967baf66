/** Workers of the JavaScript client and of the command. */
import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { join, resolve } from 'node:path';
import { waitFor } from '../../../harness/support/wait.ts';
import { assertMessages, buildMessages, check, PACKAGE, start, startCommand } from './support.ts';

check('a busy writer and a worker store each result once, through a failover', async (t) => {
  const log = await start(t, { nodes: 3 });
  const { client } = log;
  const first = await log.master();
  const messages = buildMessages(200, 100);
  const stop = new AbortController();
  const options = { tags: ['job'], orderBy: 'key:', ackTimeoutMs: 3000, signal: stop.signal };
  const worker = client.consume('jobs', options, ({ message }) => {
    if (message === messages.at(-1)) stop.abort();
    return { message, tags: ['done'] };
  });
  for (const [at, message] of messages.entries()) {
    if (at === messages.length / 2) await first.kill();
    await client.append(message, { tags: ['job', 'key:1'] });
  }
  await worker;
  assert.notEqual(await log.master(), first);
  await first.start();
  await client.append('last', { w: 'all' });
  for (const url of log.urls)
    assertMessages(await (await fetch(`${url}/messages?tags=done`)).text(), messages);
});

check('`consume` passes a message to a command, and acknowledges it', async (t) => {
  const { client, url } = await start(t);
  await client.append('Grüße');
  fs.writeFileSync('echo.cjs', 'process.stdin.pipe(process.stdout);');
  const args = ['consume', 'jobs', '--nodes', url, '--', process.execPath, 'echo.cjs'];
  const worker = startCommand(t, args);
  await waitFor('the message', () => worker.output.includes('Grüße'));
  await waitFor('the ack', async () => (await client.consumer('jobs')).acked === 1);
});

check('`--handler-timeout` kills the child of a shell', async (t) => {
  const { client, url } = await start(t);
  await client.append('hang');
  const sockets: Socket[] = [];
  const server = createServer((socket) => sockets.push(socket.on('error', () => {}).resume()));
  t.after(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  fs.writeFileSync('hang.cjs', `require('node:net').connect(${port}, '127.0.0.1').resume();`);
  const shell =
    process.platform === 'win32'
      ? ['cmd', '/c', 'node', 'hang.cjs']
      : ['sh', '-c', '"$0" hang.cjs; exit', process.execPath];
  const args = ['consume', 'jobs', '--nodes', url, '--handler-timeout', '2', '--', ...shell];
  const worker = startCommand(t, args);
  // On a slow machine an attempt can time out while its shell is still starting the child.
  await waitFor('a child to exit', () => sockets.some((socket) => socket.destroyed)).catch(
    (error) => assert.fail(`${error.message}; the worker's output:\n${worker.output}`),
  );
  await waitFor('the nack', async () => (await client.consumer('jobs')).inFlight === 0);
});

check("the shop's start script runs its program once, and returns the exit code", async () => {
  const shop = JSON.parse(fs.readFileSync(join(PACKAGE, 'examples/shop/package.json'), 'utf8'));
  const cwd = resolve(fs.mkdtempSync('shop-'));
  fs.writeFileSync(join(cwd, 'main.cjs'), 'console.log("started"); process.exitCode = 3;');
  const script = shop.scripts.start.replaceAll('src/main.ts', 'main.cjs');
  const run = () => execSync(script, { cwd, encoding: 'utf8', stdio: 'pipe' });
  assert.throws(run, { status: 3, stdout: 'started\n', stderr: '' });
});
