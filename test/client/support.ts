/** Shared by the tests of the client: servers with scripted answers, and recorded tails. */
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { TestContext } from 'node:test';
import { ReplicatedLogClient, type TailEntry, type TailOptions } from '../../src/client.ts';
import { listen } from '../lib/http/listen.ts';
import { describedFetch } from '../support/described-fetch.ts';
import { DEADLINE_MS, waitFor } from '../support/wait.ts';

const ask = globalThis.fetch;

/** Checks what the clients of a file are answered against `openapi.yaml`; to be called by each file with real nodes. */
export function checkAnswers(): void {
  globalThis.fetch = describedFetch(ask);
}

/** Short pauses, for requests that must fail and be retried. No node is given up because the machine is busy. */
export const QUICK = { timeoutMs: DEADLINE_MS, backoffBaseMs: 5, backoffMaxMs: 50 };

/** For a node that never answers: a test waits for this time-out, and the other nodes must answer within it. */
export const IMPATIENT = { ...QUICK, timeoutMs: 1500 };

/** One request that a fake node got. */
export interface Seen {
  readonly method: string;
  readonly url: string;
  readonly headers: IncomingMessage['headers'];
  readonly body: string;
  readonly at: number;
}

export interface FakeNode {
  readonly url: string;
  readonly seen: Seen[];
  /** A client of this node alone. */
  readonly client: ReplicatedLogClient;
}

/** Answers the n-th request of a fake node (from 0); without an answer the client waits. */
export type Answering = (res: ServerResponse, seen: Seen, index: number) => void;

/** A client of these nodes. */
export function clientOf(nodes: readonly { readonly url: string }[], options = {}) {
  return new ReplicatedLogClient({ nodes: nodes.map(({ url }) => url), ...QUICK, ...options });
}

/** A server on loopback, closed after the test; the options are those of its client. Members pass appends on to it alone. */
export async function fakeNode(t: TestContext, answer: Answering, options = {}): Promise<FakeNode> {
  const seen: Seen[] = [];
  const server = createServer(async (req, res) => {
    let body = '';
    req.on('error', () => {});
    // Its body has no end.
    if (req.url === '/appends') return json(res, 404, problem(404, 'not-found'));
    for await (const chunk of req) body += chunk;
    const { method = '', url = '', headers } = req;
    seen.push({ method, url, headers, body, at: performance.now() });
    answer(res, seen.at(-1) as Seen, seen.length - 1);
  });
  const url = `http://127.0.0.1:${await listen(t, server)}`;
  return { url, seen, client: clientOf([{ url }], options) };
}

/** Answers with JSON. */
export function json(res: ServerResponse, status: number, body: object, headers = {}): void {
  const type = status < 400 ? 'application/json' : 'application/problem+json';
  res.writeHead(status, { 'content-type': type, ...headers }).end(JSON.stringify(body));
}

/** The body of a problem. */
export function problem(status: number, name: string, fields: object = {}): object {
  return { type: `/problems/${name}`, title: name, status, detail: `it is ${name}`, ...fields };
}

/** Answers with a problem. */
export function refusing(status: number, name: string, fields = {}, headers = {}) {
  return (res: ServerResponse) => json(res, status, problem(status, name, fields), headers);
}

/** Gives these answers one after the other, and the last one from then on. */
export function inTurn(...answers: Answering[]): Answering {
  return (res, seen, index) => answers[Math.min(index, answers.length - 1)]?.(res, seen, index);
}

/** Answers with a receipt. */
export const accept = (res: ServerResponse) => json(res, 201, RECEIPT);

export const seqsOf = (entries: readonly { readonly seq: number }[]) =>
  entries.map(({ seq }) => seq);

/** A receipt as a master of one node gives it. */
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
