/** A TCP proxy that loses responses, also in the middle of a bulk stream. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import type { TestContext } from 'node:test';

/** @param shouldLose whether to close the connection instead of relaying this part of a response */
export async function startLossyProxy(
  t: TestContext,
  port: number,
  shouldLose: (chunk: string) => boolean,
) {
  const server = createServer({ noDelay: true }, (client) => {
    const node = connect({ host: '127.0.0.1', port, noDelay: true });
    client.on('error', () => {}).on('close', () => node.destroy());
    node.on('error', () => {}).on('close', () => client.destroy());
    node.on('data', (chunk) => (shouldLose(String(chunk)) ? node.destroy() : client.write(chunk)));
    client.pipe(node);
  });
  t.after(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
}
