/** A TCP proxy that does not forward a client's close, like HAProxy without `abortonclose`. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import type { TestContext } from 'node:test';

/** `sent` is everything that clients have sent. */
export async function startStickyProxy(t: TestContext, target: string) {
  const { hostname, port } = new URL(target);
  const sockets: Socket[] = [];
  const proxy = { url: '', sent: '' };
  const server = createServer((client) => {
    const upstream = connect(Number(port), hostname);
    for (const socket of [client, upstream]) sockets.push(socket.on('error', () => {}));
    client.on('data', (chunk) => {
      proxy.sent += chunk;
      upstream.write(chunk);
    });
    upstream.pipe(client);
  });
  t.after(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  proxy.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return proxy;
}
