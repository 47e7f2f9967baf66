/** HTTP requests with a timeout: each ends with a full response or an error, and never hangs. */
import { once } from 'node:events';
import { Agent, type IncomingHttpHeaders, type IncomingMessage, request } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Health, ReplicatedLogClient } from '../../src/client.ts';
import { TOKEN } from './clusters/cluster-kinds.ts';

export interface JsonResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  // biome-ignore lint/suspicious/noExplicitAny: callers look into bodies of every shape
  readonly body: any;
}

export interface CallOptions {
  readonly method?: string;
  readonly headers?: Record<string, string>;
  /** Sent as JSON. */
  readonly body?: object | undefined;
  readonly timeoutMs?: number;
}

const agent = new Agent({ keepAlive: true, maxSockets: 256 });

/** Sends a request. Rejects unless the full response arrives within `timeoutMs` (default 2 s). */
export function call(url: string, options: CallOptions = {}): Promise<JsonResponse> {
  return callWith(url, options, readJson);
}

/** Like `call`, with a custom function that reads the response. */
export async function callWith<Result>(
  url: string,
  options: CallOptions,
  read: (response: IncomingMessage) => Promise<Result>,
): Promise<Result> {
  const { method = 'GET', headers = {}, body, timeoutMs = 2000 } = options;
  const bytes = Buffer.from(body === undefined ? '' : JSON.stringify(body));
  const contentHeaders =
    body === undefined
      ? {}
      : { 'content-type': 'application/json', 'content-length': bytes.length };
  const req = request(url, { method, agent, headers: { ...contentHeaders, ...headers } });
  // An error after the headers have arrived also surfaces on the response stream.
  req.on('error', () => {});
  const timer = setTimeout(
    () => req.destroy(new Error(`timed out after ${timeoutMs} ms`)),
    timeoutMs,
  );
  try {
    req.end(body === undefined ? undefined : bytes);
    const [response] = (await once(req, 'response')) as [IncomingMessage];
    return await read(response);
  } finally {
    clearTimeout(timer);
  }
}

export async function readJson(response: IncomingMessage): Promise<JsonResponse> {
  const text = Buffer.concat(await response.toArray()).toString();
  const { statusCode: status = 0, headers } = response;
  return { status, headers, body: text === '' ? null : JSON.parse(text) };
}

export { type Health, sleep };

/**
 * `GET /health` through the project's client, which adds the role. Null if it fails or takes over a
 * second.
 */
export function fetchHealth(url: string): Promise<Health | null> {
  const client = new ReplicatedLogClient({ nodes: [url], timeoutMs: 1000 });
  return client.health().catch(() => null);
}

/** Sends an authenticated operator request. Null if there is no response. */
export function adminCall(
  url: string,
  method: string,
  body?: object,
  timeoutMs = 4500,
): Promise<JsonResponse | null> {
  const headers = { authorization: `Bearer ${TOKEN}` };
  return call(url, { method, headers, body, timeoutMs }).catch(() => null);
}
