/**
 * A `text/event-stream` client, like a browser's `EventSource`, that records events and the id to
 * resume from.
 */
import http from 'node:http';
import https from 'node:https';
import type { TestContext } from 'node:test';
import { waitFor } from '../wait.ts';
import type { HasUrl } from './client.ts';
import { eventValidator, headersOf, responseValidator } from './response-validation.ts';

export interface ServerEvent {
  readonly id: string;
  /** The event type; default `message`. */
  readonly type: string;
  readonly data: string;
}

/** The data of a `reset`. */
export interface ResetData {
  readonly from: number;
  readonly logId: string;
  readonly reason: 'cut' | 'other-log' | 'trimmed';
}

export class EventReader {
  readonly events: ServerEvent[] = [];
  comments = 0;
  status = 0;
  headers: Record<string, unknown> = {};
  isClosed = false;
  /** The `Last-Event-ID` for the next connection; empty until an id has arrived. */
  lastId = '';
  #rest = '';
  #failure: unknown = null;
  readonly #request;

  constructor(url: string, headers: Record<string, string> = {}) {
    const { request } = url.startsWith('https:') ? https : http;
    this.#request = request(url, { headers: { accept: 'text/event-stream', ...headers } });
    const { port, pathname, search } = new URL(url);
    const target = `${pathname}${search}`;
    const validate = {
      response: responseValidator(Number(port)),
      events: eventValidator(Number(port)),
    };
    this.#request.on('response', (response) => {
      const { statusCode: status = 0 } = response;
      const head = { method: 'GET', target, status, headers: headersOf(response) };
      this.status = status;
      this.headers = response.headers;
      response.setEncoding('utf8');
      response.on('error', () => {});
      response.on('close', () => {
        this.isClosed = true;
      });
      if (response.headers['content-type'] === 'text/event-stream') {
        const validateEvent = this.#guarded(() => validate.events(head));
        response.on('data', (text: string) => {
          for (const block of this.#read(text)) this.#guarded(() => validateEvent?.(block));
        });
      } else {
        let body = '';
        response.on('data', (text: string) => {
          body += text;
        });
        response.on('end', () => this.#guarded(() => validate.response(head, body)));
      }
    });
    this.#request.on('error', () => {
      this.isClosed = true;
    });
    this.#request.end();
  }

  /** The received messages, in order. */
  get messages(): string[] {
    return this.#ofType('message').map(({ data }) => JSON.parse(data).message);
  }

  /** The seqs from the ids of the message events, in order. */
  get seqs(): number[] {
    return this.#ofType('message').map(({ id }) => Number.parseInt(id, 10));
  }

  /** The data of all resets. */
  get resets(): ResetData[] {
    return this.#ofType('reset').map(({ data }) => JSON.parse(data));
  }

  /** The log reconstructed from the events, with resets applied. */
  get log(): string[] {
    const log: string[] = [];
    for (const { type, id, data } of this.events) {
      if (type === 'reset') log.length = JSON.parse(data).from - 1;
      else log[Number.parseInt(id, 10) - 1] = JSON.parse(data).message;
    }
    return log;
  }

  async until(count: number): Promise<this> {
    await waitFor(`${count} events`, () => this.#throwIfFailed() && this.events.length >= count);
    return this;
  }

  /** Waits until the reconstructed log equals `log`. */
  async untilLog(log: readonly string[]): Promise<this> {
    const matches = () => this.log.length === log.length && this.log.every((m, i) => m === log[i]);
    await waitFor(`the log ${log}`, () => this.#throwIfFailed() && matches());
    return this;
  }

  async closed(): Promise<this> {
    await waitFor('the event stream to end', () => this.#throwIfFailed() && this.isClosed);
    return this;
  }

  close(): void {
    this.#request.destroy();
  }

  #ofType(wanted: string): ServerEvent[] {
    return this.events.filter(({ type }) => type === wanted);
  }

  /** Runs a validation. A failure closes the stream and fails every wait. */
  #guarded<Value>(check: () => Value): Value | undefined {
    try {
      return check();
    } catch (error) {
      this.#failure ??= error;
      this.close();
      return undefined;
    }
  }

  #throwIfFailed(): true {
    if (this.#failure !== null) throw this.#failure;
    return true;
  }

  /** Records a chunk; returns the events and comments that are complete. */
  #read(text: string): string[] {
    const blocks = (this.#rest + text).split('\n\n');
    this.#rest = blocks.pop() as string;
    for (const block of blocks) {
      const lines = block.split('\n').map((line) => /^(\w*): ?(.*)$/.exec(line) ?? []);
      const field = (name: string) => lines.findLast(([, key]) => key === name)?.[2];
      this.lastId = field('id') ?? this.lastId;
      const data = field('data');
      if (block.startsWith(':')) this.comments += 1;
      if (data === undefined) continue;
      this.events.push({ id: this.lastId, type: field('event') ?? 'message', data });
    }
    return blocks;
  }
}

/** Reads the event stream at a URL until the test ends. */
export function watch(t: TestContext, url: string, headers = {}): EventReader {
  const reader = new EventReader(url, headers);
  t.after(() => reader.close());
  return reader;
}

/** Tails a node's log until the test ends. `after` is the `Last-Event-ID`. */
export function follow(t: TestContext, { url }: HasUrl, after = '', query = ''): EventReader {
  return watch(t, `${url}/messages${query}`, { 'last-event-id': after });
}
