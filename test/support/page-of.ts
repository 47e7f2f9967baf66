/** Simulates a browser's cross-origin requests to a node, including CORS checks. */
import { once } from 'node:events';
import http from 'node:http';
import https from 'node:https';
import { answersOf, headersOf } from './described.ts';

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
  const [answer] = (await once(sent, 'response')) as [http.IncomingMessage];
  const text = (await answer.setEncoding('utf8').toArray()).join('');
  const { statusCode: status = 0 } = answer;
  const answered = { method, target: `${pathname}${search}`, status, headers: headersOf(answer) };
  if (method !== 'OPTIONS') answersOf(Number(port))(answered, text);
  return { status, headers: answer.headers, body: text };
}

/**
 * Sends JSON, or a GET without a body, as `fetch` would from this origin. Returns null if the
 * browser would block the request or hide the response.
 */
export async function sendFrom(origin: string, url: string, options: Sent = {}) {
  const { method = 'GET', body } = options;
  const headers = { ...options.headers, origin };
  const permits = (got: Awaited<ReturnType<typeof send>>) =>
    got.headers['access-control-allow-origin'] === origin &&
    /\bOrigin\b/.test(`${got.headers.vary}`);
  if (method !== 'GET') {
    const asked = {
      'access-control-request-method': method,
      'access-control-request-headers': 'content-type',
    };
    const first = await send(url, { method: 'OPTIONS', headers: { ...headers, ...asked } });
    const methods = `${first.headers['access-control-allow-methods']}`.split(', ');
    const isTyped = /\bcontent-type\b/i.test(`${first.headers['access-control-allow-headers']}`);
    if (first.status !== 204 || !permits(first) || !methods.includes(method) || !isTyped)
      return null;
  }
  const type = body === undefined ? {} : { 'content-type': 'application/json' };
  const got = await send(url, { ...options, headers: { ...headers, ...type } });
  return permits(got) ? got : null;
}
