/** Sends one request on a new connection and reads the whole response. Used to set up servers. */
import { connect } from 'node:net';
import type { Protocol } from './protocol.ts';

/** Resolves with the response. Rejects on an error response or a timeout. */
export function sendOnce(port: number, protocol: Protocol, timeoutMs = 60_000): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    let response: Buffer = Buffer.alloc(0);
    const socket = connect({ port, host: '127.0.0.1', noDelay: true });
    const fail = (error: Error) => {
      reject(error);
      socket.destroy();
    };
    socket.setTimeout(timeoutMs, () => fail(new Error(`no response from port ${port}`)));
    socket.on('error', reject);
    socket.on('close', () => reject(new Error(`no response from port ${port}`)));
    socket.on('connect', () => {
      socket.write(protocol.greeting);
      socket.write(protocol.request);
    });
    socket.on('data', (chunk: Buffer) => {
      response = Buffer.concat([response, chunk]);
      try {
        if (protocol.responseEnd(response, 0, response.length) < 0) return;
        resolve(response);
        socket.destroy();
      } catch (error) {
        fail(error as Error);
      }
    });
  });
}
