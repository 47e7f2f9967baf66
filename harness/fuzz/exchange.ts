/**
 * Sends one request on a keep-alive connection, and validates the response against openapi.yaml.
 */

import { once } from 'node:events';
import http from 'node:http';
import { headersOf, responseValidator } from '../support/http/response-validation.ts';
import { DEADLINE_MS } from '../support/wait.ts';

export interface Sent {
  readonly method: string;
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | Uint8Array | null;
}

export interface Received {
  readonly status: number;
  readonly headers: http.IncomingHttpHeaders;
  readonly body: string;
}

/**
 * Sends a request with `node:http`, which, unlike `fetch`, allows any method, and a body with any
 * method.
 */
export async function exchange(agent: http.Agent, port: number, sent: Sent): Promise<Received> {
  const { method, path, body } = sent;
  // `node:http` omits Content-Length for methods that usually have no body.
  const length = body === null ? {} : { 'content-length': Buffer.byteLength(body) };
  const headers = { ...sent.headers, ...length };
  const validate = responseValidator(port);
  const options = {
    agent,
    port,
    host: '127.0.0.1',
    method,
    path,
    headers,
    timeout: DEADLINE_MS,
  };
  const req = http.request(options).end(body ?? undefined);
  req.on('timeout', () => req.destroy(new Error(`no response to ${method} ${path}`)));
  const [res] = (await once(req, 'response')) as [http.IncomingMessage];
  req.on('error', (error) => res.destroy(error));
  const text = Buffer.concat(await res.toArray()).toString();
  const status = res.statusCode ?? 0;
  validate({ method, target: path, status, headers: headersOf(res) }, text);
  return { status, headers: res.headers, body: text };
}
