/** Starts a server for the duration of a test. */
import { once } from 'node:events';
import type { Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { TestContext } from 'node:test';

/** Listens until the test ends, and returns the port. */
export async function listen(
  t: TestContext,
  server: Server,
  port = 0,
  host = '127.0.0.1',
): Promise<number> {
  await once(server.listen(port, host), 'listening');
  t.after(() => {
    server.closeAllConnections();
    server.close();
  });
  return (server.address() as AddressInfo).port;
}
