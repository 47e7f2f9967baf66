/** Appends that share a request: asks the master until each is settled. Each attempt has those that are still open. */
import { linesOf } from '../http/chunks.ts';
import { APPEND_BODY_BYTES_MAX, TAKEN_MS } from '../http/limits.ts';
import type { LongCall, LongCalls } from '../replication/long-call.ts';
import { type AppendsAnswer, bodyAt, readAppendsAnswer } from '../wire/appends-answer.ts';
import { type Caller, logIn, noAnswerUnlessProblem } from './caller.ts';
import { mayPass, ProblemError, problemOf } from './errors.ts';
import type { Nodes } from './nodes.ts';
import type { AppendOptions } from './options.ts';
import { type Receipt, readReceipt } from './receipt.ts';
import { Scope } from './scope.ts';
import type { Holding } from './silence.ts';
import type { Waiting } from './waiting.ts';
import { untilHeld } from './writing.ts';

/** What the client does for appends. */
export interface Writer {
  readonly caller: Caller;
  readonly nodes: Nodes;
  readonly signal: AbortSignal | undefined;
  /** Makes an append by a request of its own. */
  alone(
    messages: string | readonly string[],
    options: AppendOptions,
    key: string,
  ): Promise<Receipt>;
  /** Takes note that the log has appends of this client up to `seq`. */
  wrote(seq: number, logId: string | null): void;
}

/** Appends in a line of a long call: the node works on one line while the program writes the next. */
const LINE_APPENDS_MAX = 250;
/** For a group of this size nobody needs to gather. A larger one is a flood, which waits for the node. */
const [LARGE_MIN, LARGE_MAX] = [100, 2000];

const utf8 = new TextEncoder();

export class SentGroup {
  readonly #writer: Writer;
  readonly #scope: Scope;
  readonly #onTaken: () => void;
  /** Those of the present attempt, and whether a node may have got it. */
  #appends: readonly Waiting[];
  #isOnItsWay = false;
  /** How many of them were answered, what is known of those that wait on, and why some must be asked again. */
  #answered = 0;
  #holding: Holding = { status: 'acknowledged' };
  #failure: ProblemError | null = null;
  /** Null once a call has failed: it may do so again because of these appends. */
  #calls: LongCalls | null = null;

  /** @param onTaken called when later appends cannot overtake these any more */
  constructor(writer: Writer, appends: readonly Waiting[], onTaken: () => void) {
    this.#writer = writer;
    this.#appends = appends;
    this.#onTaken = onTaken;
    this.#scope = new Scope([writer.signal]);
  }

  /**
   * Resolves when all are settled. Rejects for those that are not, if the whole request is refused or the client ends.
   * @param calls null if a long call does not pay
   */
  async send(calls: LongCalls | null): Promise<void> {
    this.#calls = calls;
    const { caller, nodes } = this.#writer;
    const { waitMs = Number.POSITIVE_INFINITY } = (this.#appends[0] as Waiting).options;
    const onSent = () => {
      for (const append of this.#appends) append.tellSent();
    };
    const onAbort = ({ options }: Waiting) => {
      if (this.#isOnItsWay) options.onSent?.();
      if (this.#appends.findLast(({ isOver }) => !isOver) === undefined) this.#scope.close();
    };
    for (const append of this.#appends) append.onAbort = onAbort;
    try {
      this.#scope.throwIfOver();
      const ask = this.#ask.bind(this);
      await untilHeld(caller, nodes, this.#scope, { call: 'append', onSent }, ask, waitMs);
      for (const append of this.#appends) if (append.pending) append.resolve(append.pending);
    } finally {
      this.#scope.close();
    }
  }

  async #ask(attempt: Scope, url: string, prefer: object, waitMs: number): Promise<Holding> {
    this.#appends = this.#appends.filter(({ isOver }) => !isOver);
    [this.#answered, this.#holding, this.#failure] = [0, { status: 'acknowledged' }, null];
    if (this.#appends.length === 0) return this.#holding;
    const call = this.#calls?.to(url, this.#writer.caller.authorization);
    this.#isOnItsWay = true;
    try {
      if (!call?.isOpen) await this.#askByRequest(attempt, url, prefer, waitMs);
      else if (!(await this.#askOver(call, attempt, prefer))) {
        this.#calls = null;
        return await this.#ask(attempt, url, prefer, waitMs);
      }
      if (this.#answered !== this.#appends.length) throw new Error('the answer is not whole');
    } catch (error) {
      this.#calls = null;
      throw noAnswerUnlessProblem(url, error);
    } finally {
      this.#isOnItsWay = false;
    }
    if (this.#failure !== null) throw this.#failure;
    return this.#holding;
  }

  /** False if a whole line is refused: then the answer to a request of its own says why, and where the master is. */
  async #askOver(call: LongCall, attempt: Scope, headers: object): Promise<boolean> {
    const all = this.#appends;
    const leaves: (() => void)[] = [];
    const answered = new Promise<boolean>((resolve, lose) => {
      for (let first = 0; first < all.length; first += LINE_APPENDS_MAX) {
        const appends = all.slice(first, first + LINE_APPENDS_MAX);
        const line = utf8.encode(`${bodyOf(appends, headers)}\n`);
        if (line.length > APPEND_BODY_BYTES_MAX) return resolve(false);
        const take = (answer: AppendsAnswer) => {
          const { status, count, headers = [] } = answer;
          if (status >= 300 && count === appends.length) {
            if (status === 421 || status >= 500) call.refuse();
            return resolve(false);
          }
          const named = headers.indexOf('Log-Id');
          this.#take(appends, answer, named < 0 ? null : (headers[named + 1] as string));
          if (this.#answered === all.length) resolve(true);
        };
        leaves.push(call.send(line, { count: appends.length, take, lose }));
      }
    });
    // Nothing overtakes them on the call. Others wait for a moment only to gather.
    const timer = setTimeout(this.#onTaken, TAKEN_MS);
    if (all.length >= LARGE_MIN && all.length < LARGE_MAX) this.#onTaken();
    try {
      return await attempt.within(answered);
    } finally {
      clearTimeout(timer);
      for (const leave of leaves) leave();
    }
  }

  async #askByRequest(attempt: Scope, url: string, prefer: object, waitMs: number): Promise<void> {
    const { caller } = this.#writer;
    const headers = { ...prefer, 'content-type': 'application/json' };
    const request = {
      method: 'POST',
      path: '/appends',
      headers,
      body: bodyOf(this.#appends),
    } as const;
    const { response, scope } = await caller.open(attempt, url, request, waitMs);
    try {
      // Whoever takes any path for an append does not know this one.
      if (!response.headers.get('content-type')?.startsWith('application/x-ndjson'))
        throw new ProblemError(404, 'not-found', 'the answer is not about these appends');
      this.#onTaken();
      scope.expireIn(waitMs + caller.timeoutMs);
      for await (const lines of linesOf(response, scope.signal)) {
        for (const line of lines)
          this.#take(this.#appends, readAppendsAnswer(line), logIn(response.headers));
      }
      scope.done();
    } finally {
      scope.close();
    }
  }

  #take(asked: readonly Waiting[], answer: AppendsAnswer, logId: string | null): void {
    const appends = asked.slice(answer.at, answer.at + answer.count);
    this.#answered += appends.length;
    for (const append of appends) append.tellSent();
    this.#onTaken();
    if (answer.status >= 300) {
      for (const [index, append] of appends.entries()) {
        const body = JSON.stringify(bodyAt(answer, index));
        const error = problemOf(answer.status, new Headers(), body);
        if (mayPass(error)) this.#failure = error;
        else append.reject(error);
      }
      return;
    }
    const first = readReceipt(answer.body, answer.status, '');
    const { status, count, epoch, w, acked, pending, isDuplicate } = first;
    if (status === 'pending') this.#holding = first;
    let { seq } = first;
    for (const append of appends) {
      // Field by field, for it is made for each of many.
      const { key } = append;
      const receipt = { status, seq, count, epoch, w, acked, pending, isDuplicate, key };
      if (status === 'pending') append.pending = receipt;
      else append.resolve(receipt);
      seq += count;
    }
    this.#writer.wrote(seq - 1, logId);
  }
}

/** The body of `POST /appends`: a batch, or messages with a key each. */
function bodyOf(appends: readonly Waiting[], headers?: object): string {
  const { messages: batch, key, options } = appends[0] as Waiting;
  const { w } = options;
  if (typeof batch !== 'string') return JSON.stringify({ messages: batch, key, w, headers });
  const [messages, keys] = [appends.map((one) => one.messages), appends.map((one) => one.key)];
  return JSON.stringify({ messages, keys, w, headers });
}
