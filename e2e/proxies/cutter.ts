/** TCP relays between a proxy and its nodes, which close a connection within a response, as a crash does. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import type { TestContext } from 'node:test';

/** How many bytes of a body are sent. */
export type Cut = (body: Buffer) => number;

export const CUTS: Record<string, Cut> = {
  'after its headers': () => 0,
  'in the middle': (body) => body.length >> 1,
  'after a line': (body) => body.lastIndexOf('\n', body.length >> 1) + 1,
};

/** A tail has no end, so a response is collected until it pauses for this long, in ms. */
const PAUSE_MS = 50;

export class Cutter {
  /** The number of responses that were cut. */
  count = 0;
  /** The number of `POST /reads` requests that have reached a node. */
  sharedReads = 0;
  #armed: { request: RegExp; cut: Cut } | null = null;

  /** Cuts the response to the next request that matches, at any of the relays. */
  arm(request: RegExp, cut: Cut): void {
    this.#armed = { request, cut };
  }

  async relay(t: TestContext, node: { readonly port: number }): Promise<{ port: number }> {
    const server = createServer({ noDelay: true }, (proxy) =>
      this.#join(proxy, connect({ port: node.port, host: '127.0.0.1', noDelay: true })),
    );
    t.after(() => server.close());
    await once(server.listen(0, '127.0.0.1'), 'listening');
    return server.address() as AddressInfo;
  }

  #join(proxy: Socket, node: Socket): void {
    proxy.on('error', () => {}).on('close', () => node.destroy());
    node.on('error', () => proxy.destroy());
    proxy.on('data', (chunk: Buffer) => {
      const text = chunk.toString('latin1');
      if (text.startsWith('POST /reads')) this.sharedReads += 1;
      if (!this.#armed?.request.test(text)) return;
      this.#cutResponse(proxy, node, this.#armed.cut);
      this.#armed = null;
    });
    proxy.pipe(node).pipe(proxy);
  }

  #cutResponse(proxy: Socket, node: Socket, cut: Cut): void {
    const chunks: Buffer[] = [];
    let timer: NodeJS.Timeout | undefined;
    const end = () => {
      const response = Buffer.concat(chunks);
      const bodyStart = response.indexOf('\r\n\r\n') + 4;
      this.count += 1;
      proxy.end(response.subarray(0, bodyStart + cut(response.subarray(bodyStart))));
      node.destroy();
    };
    node.unpipe(proxy).resume();
    node.on('data', (chunk: Buffer) => {
      chunks.push(chunk);
      timer = timer?.refresh() ?? setTimeout(end, PAUSE_MS);
    });
  }
}
