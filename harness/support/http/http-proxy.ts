/** An HTTP proxy or load balancer in front of nodes, closed after the test. */
import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http';
import type { TestContext } from 'node:test';
import { LineSplitter } from '../../../src/lib/protocol/encoding/lines.ts';
import { HEADER_BYTES_MAX } from '../../../src/lib/server/http/limits.ts';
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
  /** The path and query of each `GET`, whether it is a request or a line. */
  const reads: string[] = [];
  const server = createServer((req, res) => {
    const index = requests.push(req) - 1;
    const { method, headers, url = '' } = req;
    if (method === 'GET') reads.push(url);
    if (url === '/reads') recordLines(req, reads);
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
  return { server, requests, reads, url: `http://127.0.0.1:${await listen(t, server)}` };
}

function recordLines(req: IncomingMessage, paths: string[]): void {
  const splitter = new LineSplitter(HEADER_BYTES_MAX);
  req.on('data', (chunk: Buffer) => {
    for (const line of splitter.push(chunk)) {
      const { path } = JSON.parse(Buffer.from(line).toString());
      if (path !== undefined) paths.push(path);
    }
  });
}
