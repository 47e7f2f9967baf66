/** An HTTP proxy or load balancer in front of nodes, closed after the test. */
import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http';
import type { TestContext } from 'node:test';
import { listen } from '../../server/http/listen.ts';

interface ProxyOptions {
  /**
   * Called when the node has responded. Returns false if it has sent a different response itself.
   */
  readonly shouldRelay?: (res: ServerResponse, index: number) => boolean;
  /** Whether the proxy buffers the whole request body before forwarding it. */
  readonly buffersRequest?: boolean;
}

/** Returns the URL to forward a request to, or null if it has already responded. */
type Router = (path: string, res: ServerResponse) => string | null;

export async function startProxy(
  t: TestContext,
  to: { readonly url: string } | Router,
  { shouldRelay: passes = () => true, buffersRequest: holds = false }: ProxyOptions = {},
) {
  const requests: IncomingMessage[] = [];
  const server = createServer((req, res) => {
    const index = requests.push(req) - 1;
    const { method, headers, url = '' } = req;
    const target = typeof to === 'function' ? to(url, res) : to.url + url;
    if (target === null) return;
    const upstream = request(target, { method, headers }, (response) => {
      if (!passes(res, index)) return response.resume();
      res.writeHead(response.statusCode ?? 502, response.headers).flushHeaders();
      return response.pipe(res);
    });
    upstream.on('error', () => res.destroy());
    res.on('close', () => upstream.destroy());
    const buffered: Buffer[] = [];
    req.on('data', (chunk: Buffer) => (holds ? buffered.push(chunk) : upstream.write(chunk)));
    req.on('end', () => upstream.end(Buffer.concat(buffered)));
  });
  return { server, requests, url: `http://127.0.0.1:${await listen(t, server)}` };
}
