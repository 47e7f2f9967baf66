/** Simulates a browser's cross-origin requests to a node, including CORS checks. */
import { once } from 'node:events';
import http from 'node:http';
import https from 'node:https';
import { headersOf, responseValidator } from './response-validation.ts';

interface Sent {
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
}

/** Sends a request with exactly these headers, including those that `fetch` forbids. */
export async function send(url: string, { method = 'GET', headers = {}, body }: Sent) {
  const { port, pathname, search, protocol } = new URL(url);
  const { request } = protocol === 'https:' ? https : http;
  const sent = request(url, { method, headers, agent: false }).end(body);
  const [response] = (await once(sent, 'response')) as [http.IncomingMessage];
  const text = (await response.setEncoding('utf8').toArray()).join('');
  const { statusCode: status = 0 } = response;
  const head = { method, target: `${pathname}${search}`, status, headers: headersOf(response) };
  if (method !== 'OPTIONS') responseValidator(Number(port))(head, text);
  return { status, headers: response.headers, body: text };
}

/**
 * Sends JSON, or a GET without a body, as `fetch` would from this origin. Returns null if the
 * browser would block the request or hide the response.
 */
export async function sendFrom(origin: string, url: string, options: Sent = {}) {
  const { method = 'GET', body } = options;
  const headers = { ...options.headers, origin };
  const permits = (result: Awaited<ReturnType<typeof send>>) =>
    result.headers['access-control-allow-origin'] === origin &&
    /\bOrigin\b/.test(`${result.headers.vary}`);
  if (method !== 'GET') {
    const preflightHeaders = {
      'access-control-request-method': method,
      'access-control-request-headers': 'content-type',
    };
    const preflight = await send(url, {
      method: 'OPTIONS',
      headers: { ...headers, ...preflightHeaders },
    });
    const methods = `${preflight.headers['access-control-allow-methods']}`.split(', ');
    const isTyped = /\bcontent-type\b/i.test(
      `${preflight.headers['access-control-allow-headers']}`,
    );
    if (preflight.status !== 204 || !permits(preflight) || !methods.includes(method) || !isTyped)
      return null;
  }
  const type = body === undefined ? {} : { 'content-type': 'application/json' };
  const result = await send(url, { ...options, headers: { ...headers, ...type } });
  return permits(result) ? result : null;
}
