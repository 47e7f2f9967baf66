/** Helpers for the client tests: fake nodes with scripted responses, and recorded tails. */
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { TestContext } from 'node:test';
import { ReplicatedLogClient, type TailEntry, type TailOptions } from '../../../src/client.ts';
import { RouteHealth } from '../../../src/lib/sdk/client/line-stream/route-health.ts';
import { HEDGE_MS } from '../../../src/lib/sdk/client/read/hedge.ts';
import { NodePool } from '../../../src/lib/sdk/client/routing/node-pool.ts';
import { listen } from '../../server/http/listen.ts';
import { validatingFetch } from '../../support/http/validating-fetch.ts';
import { holdTimers } from '../../support/time.ts';
import { DEADLINE_MS, waitFor } from '../../support/wait.ts';

const realFetch = globalThis.fetch;

/**
 * Validates every response to the clients of a test file against `openapi.yaml`. Each file that
 * uses real nodes calls it.
 */
export function validateResponses(): void {
  globalThis.fetch = validatingFetch(realFetch);
}

/**
 * Short backoffs for requests that must fail and be retried, and a timeout that a busy machine does
 * not reach.
 */
export const QUICK = { timeoutMs: DEADLINE_MS, backoffBaseMs: 5, backoffMaxMs: 50 };

/**
 * For a node that never responds. The test waits for this timeout, and the other nodes must respond
 * within it.
 */
export const SHORT_TIMEOUT = { ...QUICK, timeoutMs: 1500 };

/** Until the test ends, reads go to the next node only after a failure, however slow the machine is. */
export function disableHedging(t: TestContext): void {
  holdTimers(t, HEDGE_MS);
}

/** Until the test ends, a linearizable read finds no master without any request, and so starts at the first node. */
export function disableMasterSearch(t: TestContext): void {
  t.mock.method(NodePool.prototype, 'masterWithin', () => Promise.reject(new Error('no master')));
}

/**
 * Until the test ends, clients open another bulk stream without a backoff. On a busy machine a stream
 * often fails its proof, and the backoff grows to a minute.
 */
export function disableStreamBackoff(t: TestContext): void {
  t.mock.method(RouteHealth.prototype, 'streamClosed', () => {});
}

/** A request that a fake node has received. */
export interface RecordedRequest {
  readonly method: string;
  readonly url: string;
  readonly headers: IncomingMessage['headers'];
  readonly body: string;
  readonly at: number;
}

export interface FakeNode {
  readonly url: string;
  readonly seen: RecordedRequest[];
  /** A client of only this node. */
  readonly client: ReplicatedLogClient;
}

/**
 * Handles the request with this index (from 0) at a fake node. If it sends no response, the client
 * keeps waiting.
 */
export type Handler = (res: ServerResponse, seen: RecordedRequest, index: number) => void;

/** A client of these nodes. */
export function clientOf(nodes: readonly { readonly url: string }[], options = {}) {
  return new ReplicatedLogClient({ nodes: nodes.map(({ url }) => url), ...QUICK, ...options });
}

/**
 * A server on loopback that is closed after the test; `options` configure its client. It rejects
 * `/appends`, so clients and forwarding members send it single appends.
 */
export async function fakeNode(t: TestContext, respond: Handler, options = {}): Promise<FakeNode> {
  const seen: RecordedRequest[] = [];
  const server = createServer(async (req, res) => {
    let body = '';
    req.on('error', () => {});
    // Rejects before reading the body, which never ends for a bulk stream.
    if (req.url === '/appends') return json(res, 404, problem(404, 'not-found'));
    for await (const chunk of req) body += chunk;
    const { method = '', url = '', headers } = req;
    seen.push({ method, url, headers, body, at: performance.now() });
    respond(res, seen.at(-1) as RecordedRequest, seen.length - 1);
  });
  const url = `http://127.0.0.1:${await listen(t, server)}`;
  return { url, seen, client: clientOf([{ url }], options) };
}

/** Responds with JSON. */
export function json(res: ServerResponse, status: number, body: object, headers = {}): void {
  const type = status < 400 ? 'application/json' : 'application/problem+json';
  res.writeHead(status, { 'content-type': type, ...headers }).end(JSON.stringify(body));
}

/** The body of a problem. */
export function problem(status: number, name: string, fields: object = {}): object {
  return { type: `/problems/${name}`, title: name, status, detail: `it is ${name}`, ...fields };
}

/** A handler that responds with a problem. */
export function rejectWith(status: number, name: string, fields = {}, headers = {}) {
  return (res: ServerResponse) => json(res, status, problem(status, name, fields), headers);
}

/** Uses these handlers in order, and repeats the last one. */
export function inTurn(...handlers: Handler[]): Handler {
  return (res, seen, index) => handlers[Math.min(index, handlers.length - 1)]?.(res, seen, index);
}

/** Responds with a receipt. */
export const accept = (res: ServerResponse) => json(res, 201, RECEIPT);

export const seqsOf = (entries: readonly { readonly seq: number }[]) =>
  entries.map(({ seq }) => seq);

/** The receipt of a single-node cluster. */
export const RECEIPT = { seq: 1, epoch: 1, w: 1, acked: ['master'], pending: [] };

/** Follows the log until the test is over, and records the entries. */
export class RecordedTail {
  readonly entries: TailEntry[] = [];
  error: unknown;

  constructor(t: TestContext, client: ReplicatedLogClient, options: TailOptions = { from: 1 }) {
    const end = new AbortController();
    const following = this.#follow(client.tail({ ...options, signal: end.signal }));
    t.after(async () => {
      end.abort();
      await following;
    });
  }

  get seqs(): number[] {
    return seqsOf(this.entries);
  }

  async until(count: number): Promise<this> {
    await waitFor(`${count} entries of a tail`, () => this.entries.length >= count);
    return this;
  }

  async #follow(tail: AsyncIterable<TailEntry>): Promise<void> {
    try {
      for await (const entry of tail) this.entries.push(entry);
    } catch (error) {
      this.error = error;
    }
  }
}

/** All values of an iterable. */
export async function collected<Item>(items: AsyncIterable<Item>): Promise<Item[]> {
  const list: Item[] = [];
  for await (const item of items) list.push(item);
  return list;
}
