/**
 * A small HTTP client for tests that returns status, headers and parsed body. Responses from real
 * nodes are validated against openapi.yaml.
 */
import assert from 'node:assert/strict';
import { setTimeout } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { DEADLINE_MS, waitFor } from '../wait.ts';
import { responseValidator } from './response-validation.ts';

/** A node, a member or a fake. */
export type HasUrl = { readonly url: string };

export interface TestResponse {
  readonly status: number;
  readonly headers: Headers;
  // biome-ignore lint/suspicious/noExplicitAny: tests inspect bodies of any shape
  readonly body: any;
}

export interface RequestOptions {
  readonly method?: string;
  readonly headers?: Record<string, string>;
  readonly body?: string | Uint8Array;
  readonly signal?: AbortSignal;
}

export async function request(url: string, options: RequestOptions = {}): Promise<TestResponse> {
  const { port, pathname, search } = new URL(url);
  const validate = responseValidator(Number(port));
  const response = await fetch(url, options as RequestInit);
  const text = await response.text();
  const { status, headers } = response;
  const { method = 'GET' } = options;
  validate({ method, target: `${pathname}${search}`, status, headers }, text);
  const isJson = /[/+]json$/.test(headers.get('content-type') ?? '');
  const body = isJson && text !== '' ? JSON.parse(text) : text;
  return { status, headers, body };
}

/**
 * Asserts the status and problem type, such as `503 no-master` or `200 ok`. Resolves with the body.
 */
export async function assertStatus(
  expected: string,
  response: TestResponse | Promise<TestResponse>,
): Promise<TestResponse['body']> {
  const { status, body } = await response;
  assert.equal(`${status} ${body.type?.replace('/problems/', '') ?? 'ok'}`, expected);
  return body;
}

/** Returns a function that sends a JSON body with this method. */
function jsonSender(method: string) {
  return (url: string, body: object, headers: Record<string, string> = {}, signal?: AbortSignal) =>
    request(url, {
      method,
      headers: { 'content-type': 'application/json', ...headers },
      body: JSON.stringify(body),
      ...(signal === undefined ? {} : { signal }),
    });
}

export const post = jsonSender('POST');
export const put = jsonSender('PUT');

/** POSTs a body to the master's `/messages`. */
export function append(master: HasUrl, body: object, headers = {}, signal?: AbortSignal) {
  return post(`${master.url}/messages`, body, headers, signal);
}

/**
 * Appends as test setup and throws on failure. Retries on `read-only`, as clients do, because a
 * busy machine misses heartbeats and makes the master read-only for a moment.
 */
export async function mustAppend(...args: Parameters<typeof append>): Promise<void> {
  const deadline = performance.now() + DEADLINE_MS;
  for (;;) {
    const { status, body } = await append(...args);
    if (status < 300) return;
    const isTransient = body.type === '/problems/read-only' && performance.now() < deadline;
    if (!isTransient) throw new Error(`an append returned ${status}: ${JSON.stringify(body)}`);
    await setTimeout(100);
  }
}

/** Sets the injected faults of a secondary that has `FAULT_INJECTION` on. */
export async function setFaults(node: HasUrl, faults: object): Promise<void> {
  const { status } = await put(`${node.url}/faults`, faults);
  if (status !== 200) throw new Error(`PUT /faults returned ${status}`);
}

/** The messages that a node returns. */
export async function messages(node: HasUrl): Promise<string[]> {
  return (await request(`${node.url}/messages`)).body;
}

/** The body of a node's `/health`. */
// biome-ignore lint/suspicious/noExplicitAny: tests inspect bodies of any shape
export async function health(node: HasUrl): Promise<any> {
  return (await request(`${node.url}/health`)).body;
}

/** Waits until a node's `/health` has these field values. */
export async function untilHealth(node: HasUrl, fields: object): Promise<void> {
  await waitFor(`${node.url} to report ${JSON.stringify(fields)}`, async () => {
    const now = await health(node);
    return isDeepStrictEqual({ ...now, ...fields }, now);
  });
}

/** Waits until each node has this many messages. */
export async function waitForLength(nodes: readonly HasUrl[], length: number): Promise<void> {
  for (const node of nodes) await untilHealth(node, { length });
}

/** Waits until each node has as many messages as `texts`, then asserts that they are equal. */
export async function waitForMessages(
  nodes: readonly HasUrl[],
  texts: readonly string[],
): Promise<void> {
  for (const node of nodes) {
    await untilHealth(node, { length: texts.length });
    assert.deepEqual(await messages(node), texts, node.url);
  }
}

/** A frame of log L with these messages, starting at seq `from`. */
export const frameOf = (from: number, ...messages: string[]) => ({
  logId: 'L',
  epoch: 1,
  from,
  messages,
});

/** Sends frames to a secondary's `/replicate`, one line each, without a newline at the end. */
export function replicate(
  node: HasUrl,
  frames: readonly (object | string)[],
  headers: Record<string, string> = {},
): Promise<TestResponse> {
  const lines = frames.map((frame) => (typeof frame === 'string' ? frame : JSON.stringify(frame)));
  return request(`${node.url}/replicate`, {
    method: 'POST',
    headers: { 'content-type': 'application/x-ndjson', ...headers },
    body: lines.join('\n'),
  });
}

/** The acks in a response from `/replicate`. */
export function acks(response: TestResponse): { length: number; [field: string]: unknown }[] {
  return response.body
    .trim()
    .split('\n')
    .map((line: string) => JSON.parse(line));
}
