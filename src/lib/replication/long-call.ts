/**
 * Busy programs and members send groups of appends as lines of one long request, because a `fetch` costs much more than an
 * append. Appends are numbered from 0 over all lines, and each line of the answer tells of some. A call is used only after the
 * node has answered while its body is open: older nodes do not, nor do proxies that hold bodies back.
 */
import { linesOf } from '../http/chunks.ts';
import { type AppendsAnswer, readAppendsAnswer } from '../wire/appends-answer.ts';
import { sentOnce } from './sent-once.ts';

/** Calls of one sender: the clients of a member may use any token. */
const CALLS_MAX = 8;
/** For how long a node that has refused a call is not called again, in ms. */
const REFUSED_MS = 10_000;
/** How long it pays to wait for a call that is being opened, in ms. */
const OPENING_MS = 100;

export interface LongCallOptions {
  readonly fetch: (url: string, init: RequestInit) => Promise<Response>;
  /** After how long without appends a call ends, in ms: an open one keeps its process alive. */
  readonly restMs: number;
  /** Whether the sender still appends, though by other requests. */
  readonly isWanted?: () => boolean;
  /** How long a node may be silent while it owes an answer, in ms. It says something every second. */
  readonly silenceMs: number;
}

/** Appends that are sent in one line. */
export interface Group {
  readonly count: number;
  /** Takes what has become of some; `at` counts from the first of the group. */
  take(answer: AppendsAnswer): void;
  /** The call has ended, and nobody knows what has become of the rest. */
  lose(error: unknown): void;
}

/** The calls of one sender, by node and token. */
export class LongCalls {
  readonly #options: LongCallOptions;
  readonly #calls = new Map<string, LongCall>();

  constructor(options: LongCallOptions) {
    this.#options = options;
  }

  /** The call to this node, which need not be open; null if there are too many. */
  to(url: string, authorization: string | undefined): LongCall | null {
    const name = `${url} ${authorization}`;
    const known = this.#calls.get(name);
    if (known?.isSpent === false) return known;
    for (const [other, { isSpent }] of this.#calls) if (isSpent) this.#calls.delete(other);
    if (this.#calls.size === CALLS_MAX) return null;
    const call = new LongCall(url, authorization, this.#options);
    this.#calls.set(name, call);
    return call;
  }
}

const utf8 = new TextEncoder();

export class LongCall {
  /** Resolves when the call is open, or has not come about soon. */
  readonly opening: Promise<void>;
  #opened!: () => void;
  readonly #options: LongCallOptions;
  readonly #abort = new AbortController();
  readonly #timer: ReturnType<typeof setInterval>;
  #body!: ReadableStreamDefaultController<Uint8Array>;
  #state: 'opening' | 'open' | 'closed' = 'opening';
  #refusedUntil = 0;
  /** Lines that somebody waits for, in order: the number of the first append, and how many have no answer. */
  readonly #lines: { readonly start: number; readonly group: Group; open: number }[] = [];
  #sent = 0;
  /** When the node was last heard, or began to owe an answer. */
  #heardAt = performance.now();

  constructor(url: string, authorization: string | undefined, options: LongCallOptions) {
    this.#options = options;
    this.opening = new Promise((resolve) => {
      this.#opened = resolve;
      setTimeout(resolve, OPENING_MS).unref?.();
    });
    this.#timer = setInterval(() => this.#look(), Math.min(options.restMs, options.silenceMs / 5));
    // Timers of other runtimes are numbers.
    this.#timer.unref?.();
    this.#run(url, authorization).catch((error: unknown) => this.#end(error));
  }

  get isOpen(): boolean {
    return this.#state === 'open';
  }

  /** Whether another call may take its place. */
  get isSpent(): boolean {
    return this.#state === 'closed' && performance.now() >= this.#refusedUntil;
  }

  /** Sends a line, with its newline, on an open call. Returns what to call when nobody waits for its answer any more. */
  send(bytes: Uint8Array, group: Group): () => void {
    const line = { start: this.#sent, group, open: group.count };
    if (this.#lines.push(line) === 1) this.#heardAt = performance.now();
    this.#sent += group.count;
    this.#body.enqueue(bytes);
    return () => {
      if (line.open === 0 || !this.#lines.includes(line)) return;
      this.#lines.splice(this.#lines.indexOf(line), 1);
      if (this.isOpen) this.#tellLeft(line.start);
    };
  }

  /** The node takes no appends this way at present: nothing more is sent to it for a while. */
  refuse(): void {
    this.#refusedUntil = performance.now() + REFUSED_MS;
    this.#close();
  }

  async #run(url: string, authorization: string | undefined): Promise<never> {
    const { signal } = this.#abort;
    const body = new ReadableStream<Uint8Array>({
      start: (controller) => {
        this.#body = controller;
      },
    });
    // The node answers such a notice with a blank line, also if it concerns no append.
    this.#tellLeft(0);
    const token = authorization === undefined ? {} : { authorization };
    const headers = { ...token, 'content-type': 'application/x-ndjson' };
    const init = { method: 'POST', headers, redirect: 'error', signal } as const;
    const response = await this.#options.fetch(`${url}/appends`, { ...init, ...sentOnce(body) });
    for await (const lines of linesOf(response, signal)) {
      if (this.#state === 'opening') {
        if (!response.ok || lines[0] !== '') break;
        this.#state = 'open';
        this.#opened();
      }
      this.#heardAt = performance.now();
      for (const line of lines) if (line !== '') this.#take(readAppendsAnswer(line));
    }
    throw new Error('it has ended the call');
  }

  #take(answer: AppendsAnswer): void {
    const index = this.#lines.findIndex(({ start, group }) => answer.at < start + group.count);
    const line = this.#lines[index];
    if (line === undefined || answer.at < line.start) return;
    line.open -= answer.count;
    line.group.take({ ...answer, at: answer.at - line.start });
    if (line.open === 0) this.#lines.splice(index, 1);
  }

  #tellLeft(start: number): void {
    this.#body.enqueue(utf8.encode(`{"left":${start}}\n`));
  }

  #look(): void {
    const { restMs, silenceMs, isWanted } = this.#options;
    const silentMs = performance.now() - this.#heardAt;
    const isOwed = this.#lines.length > 0;
    if (silentMs > silenceMs && (isOwed || !this.isOpen)) {
      this.refuse();
      this.#end(new Error(`nothing came within ${silenceMs} ms`));
    } else if (!isOwed && silentMs > restMs && !isWanted?.()) this.#close();
  }

  /** Sends nothing more; what waits is still answered. */
  #close(): void {
    if (this.#state !== 'closed' && !this.#abort.signal.aborted) this.#body.close();
    this.#state = 'closed';
    this.#opened();
  }

  #end(error: unknown): void {
    this.#abort.abort();
    if (this.#state === 'opening') this.refuse();
    else this.#close();
    clearInterval(this.#timer);
    for (const { group } of this.#lines.splice(0)) group.lose(error);
  }
}
