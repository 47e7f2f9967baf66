/**
 * Appends that a program makes at the same time share a request, because a `fetch` costs it much more than an append; a busy
 * program sends them over a long call. Each keeps its own key, receipt, refusal and signal. A node that does not know this way
 * gets each append by itself.
 */
import { Gatherer } from '../http/gatherer.ts';
import { TAKEN_MS } from '../http/limits.ts';
import { LongCalls } from '../replication/long-call.ts';
import { ProblemError } from './errors.ts';
import { SentGroup, type Writer } from './group.ts';
import type { AppendOptions } from './options.ts';
import type { Receipt } from './receipt.ts';
import { Waiting } from './waiting.ts';

/** After how long without appends a program is not busy any more, in ms. */
const REST_MS = 25;
/** After so many requests in a row a program is busy. Browsers send no body that is still open. */
const BUSY_REQUESTS = globalThis.process?.versions?.node ? 10 : Number.POSITIVE_INFINITY;
/** For how long nodes are not asked again whether they know this way, in ms. */
const UNKNOWN_MS = 60_000;
/** What a node answers that does not know it. */
const UNKNOWN = [404, 405, 415];
/** What is said of a whole request: it may be the fault of one append, or only they together are too large. */
const OF_ALL = [400, 413];

type Messages = string | readonly string[];

export class Together {
  readonly #writer: Writer;
  readonly #calls: LongCalls;
  /** Appends with the same write concern and limit of the wait may share a request. */
  readonly #gatherer = new Gatherer<Waiting>(
    (all, onTaken, isLast) => this.#send(all, onTaken, isLast),
    // Browsers call it only as a function of the page.
    (work) => queueMicrotask(work),
  );
  /** The append of each lane that was sent alone last, and has no answer yet. */
  readonly #unanswered = new Map<string, Waiting>();
  #unknownUntil = 0;
  /** Requests without an answer, when the last one came, and how many were made without a rest. */
  #open = 0;
  #answeredAt = 0;
  #inARow = 0;

  constructor(writer: Writer) {
    this.#writer = writer;
    this.#calls = new LongCalls({
      fetch: (...request) => fetch(...request),
      restMs: REST_MS,
      isWanted: () => !this.#isResting,
      silenceMs: writer.caller.timeoutMs + 1000,
    });
  }

  get #isResting(): boolean {
    return this.#open === 0 && performance.now() - this.#answeredAt > REST_MS;
  }

  /** Settles as the append does; rejects with the reason of its signal if that aborts first. */
  append(messages: Messages, options: AppendOptions, key: string): Promise<Receipt> {
    if (!Waiting.mayShare(messages, options)) return this.#writer.alone(messages, options, key);
    return new Promise((resolve, reject) => {
      const append = new Waiting(messages, options, key, resolve, reject);
      // Nobody knows whether the one before has its position. Sent again under its key, it cannot be overtaken.
      const before = this.#unanswered.get(append.lane);
      if (before !== undefined) {
        this.#unanswered.delete(append.lane);
        this.#gatherer.add(append.lane, before.repeat());
      }
      this.#gatherer.add(append.lane, append);
    });
  }

  #send(all: Waiting[], onTaken: () => void, isLast: boolean): number {
    if (this.#isResting) this.#inARow = 0;
    const isBusy = this.#inARow >= BUSY_REQUESTS;
    const appends = all.filter(({ isOver }) => !isOver);
    const [first] = appends;
    const isSingle = appends.length === 1 && isLast && !isBusy && !first?.isRepeat;
    if (first === undefined || performance.now() < this.#unknownUntil) {
      for (const append of appends) this.#sendAlone(append);
      onTaken();
    } else if (isSingle) {
      this.#unanswered.set(first.lane, first);
      this.#during(this.#sendAlone(first), onTaken);
      return TAKEN_MS;
    } else {
      const sent = new SentGroup(this.#writer, appends, onTaken).send(isBusy ? this.#calls : null);
      const settled = sent.catch((error: unknown) => this.#failed(appends, error));
      this.#during(settled, onTaken);
    }
    return this.#writer.caller.timeoutMs;
  }

  async #during(request: Promise<void>, onOver: () => void): Promise<void> {
    this.#inARow += 1;
    this.#open += 1;
    await request;
    this.#open -= 1;
    this.#answeredAt = performance.now();
    onOver();
  }

  #failed(appends: readonly Waiting[], error: unknown): void {
    const status = error instanceof ProblemError ? error.status : 0;
    if (UNKNOWN.includes(status)) this.#unknownUntil = performance.now() + UNKNOWN_MS;
    const mayGoAlone = [...UNKNOWN, ...OF_ALL].includes(status);
    for (const append of appends) {
      if (mayGoAlone) this.#sendAlone(append);
      else append.reject(error);
    }
  }

  async #sendAlone(append: Waiting): Promise<void> {
    if (append.isOver || append.isRepeat) return;
    append.ignoreSignal();
    try {
      append.resolve(await this.#writer.alone(append.messages, append.options, append.key));
    } catch (error) {
      append.reject(error);
    }
    if (this.#unanswered.get(append.lane) === append) this.#unanswered.delete(append.lane);
  }
}
