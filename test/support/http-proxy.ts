/** An HTTP proxy or load balancer in front of nodes, closed after the test. */
import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http';
import type { TestContext } from 'node:test';
import { listen } from '../lib/http/listen.ts';

interface ProxyOptions {
  /**
   * Called when the node has responded. Returns false if it has sent a different response itself.
   */
  readonly passes?: (res: ServerResponse, index: number) => boolean;
  /** Whether the proxy buffers the whole request body before forwarding it. */
  readonly holds?: boolean;
}

/** Returns the URL to forward a request to, or null if it has already responded. */
type Onward = (path: string, res: ServerResponse) => string | null;

export async function startProxy(
  t: TestContext,
  to: { readonly url: string } | Onward,
  { passes = () => true, holds = false }: ProxyOptions = {},
) {
  const requests: IncomingMessage[] = [];
  const server = createServer((req, res) => {
    const [index, { method, headers, url = '' }] = [requests.push(req) - 1, req];
    const onward = typeof to === 'function' ? to(url, res) : to.url + url;
    if (onward === null) return;
    const passed = request(onward, { method, headers }, (answer) => {
      if (!passes(res, index)) return answer.resume();
      res.writeHead(answer.statusCode ?? 502, answer.headers).flushHeaders();
      return answer.pipe(res);
    });
    passed.on('error', () => res.destroy());
    res.on('close', () => passed.destroy());
    const held: Buffer[] = [];
    req.on('data', (chunk: Buffer) => (holds ? held.push(chunk) : passed.write(chunk)));
    req.on('end', () => passed.end(Buffer.concat(held)));
  });
  return { server, requests, url: `http://127.0.0.1:${await listen(t, server)}` };
}
