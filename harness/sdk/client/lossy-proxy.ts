/**
 * A proxy for tests of the append path. It imitates the limits of real proxies, and injects faults
 * on demand.
 */
import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http';
import { buffer } from 'node:stream/consumers';
import type { TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { listen } from '../../server/http/listen.ts';

/** `late` delivers the request after its connection was closed; `lose-response` closes it once the node has responded. */
export type Fault = 'reset' | 'bad-gateway' | 'late' | 'lose-response' | 'delay' | null;

export interface ProxyRules {
  /** The URL of the node for the next request. */
  target(): string;
  /** Whether it buffers requests and responses until they are complete. */
  readonly buffers?: boolean;
  /** Whether it returns 403 for `/appends`. */
  readonly blocksBulk?: boolean;
  /** It returns 413 for a larger request. Implies buffered requests. */
  readonly bodyBytesMax?: number;
  /** The fault of the next request. */
  fault?(): Fault;
}

export interface ProxiedRequest {
  readonly path: string;
  readonly headers: IncomingMessage['headers'];
  /** The status of the response; 0 until there is one. */
  status: number;
}

export async function startLossyProxy(t: TestContext, rules: ProxyRules) {
  const requests: ProxiedRequest[] = [];
  const server = createServer((req, res) => {
    const seen = { path: req.url as string, headers: req.headers, status: 0 };
    requests.push(seen);
    res.on('finish', () => {
      seen.status = res.statusCode;
    });
    relay(rules, req, res).catch(() => res.destroy());
  });
  const url = `http://127.0.0.1:${await listen(t, server)}`;
  return { url, requests, resetAll: () => server.closeAllConnections() };
}

async function relay(rules: ProxyRules, req: IncomingMessage, res: ServerResponse): Promise<void> {
  const { buffers = false, bodyBytesMax = Number.POSITIVE_INFINITY } = rules;
  const fault = rules.fault?.() ?? null;
  if (fault === 'reset') return void res.destroy();
  if (fault === 'bad-gateway') return void res.writeHead(502).end('<h1>Bad Gateway</h1>');
  if (rules.blocksBulk && req.url === '/appends') return void res.writeHead(403).end();
  const isBuffered = buffers || fault === 'late' || Number.isFinite(bodyBytesMax);
  const body = isBuffered ? await buffer(req) : null;
  if (body !== null && body.length > bodyBytesMax) return void res.writeHead(413).end();
  if (fault === 'late') res.destroy();
  if (fault === 'late' || fault === 'delay') await sleep(150);
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const upstream = request(
      rules.target() + req.url,
      { method: req.method, headers: req.headers },
      resolve,
    );
    upstream.on('error', reject);
    res.on('close', () => fault !== 'late' && !res.writableFinished && upstream.destroy());
    if (body === null) req.pipe(upstream);
    else upstream.end(body);
  });
  response.on('error', () => res.destroy());
  if (fault === 'lose-response' || res.destroyed) {
    res.destroy();
    response.destroy();
    return;
  }
  const whole = buffers ? await buffer(response) : null;
  res.writeHead(response.statusCode as number, response.headers).flushHeaders();
  if (whole === null) response.pipe(res);
  else res.end(whole);
}
