/**
 * A request on its way to the master, from a member that is not it: asked again when the connection ends or another master is
 * heard of, until somebody answers, or nobody has for too long.
 */
import type { MasterFacts } from '../core/node-ports.ts';
import { chunksOf } from '../http/chunks.ts';
import { CONDITIONS, hasCondition, parsePrefer, type WaitPreference } from '../http/headers.ts';
import { PASSED_BODY_BYTES_MAX, READ_WAIT_MS, TIMER_MS_MAX } from '../http/limits.ts';
import { HttpProblem, problemOf } from '../http/problems.ts';
import { quote } from '../http/quoted-string.ts';
import { type RequestContext, readyForMore, send } from '../http/request-context.ts';
import { isDown } from '../replication/down.ts';
import {
  answerOf,
  callMaster,
  type MasterAnswer,
  type PassedRequest,
  type ShortAnswer,
} from '../replication/master-call.ts';
import { type AppendBody, writeAppend } from '../wire/append-body.ts';
import { fieldsOf } from '../wire/fields.ts';
import { passTogether, type SharedAppend } from './passing-together.ts';
import { OVER, Period } from './period.ts';
import type { NodePort } from './ports.ts';
import { isStillMaster } from './still-master.ts';

/** The pause before the same master is asked again, in ms; it doubles. */
const [PAUSE_MS_MIN, PAUSE_MS_MAX] = [25, 400];
/** How much longer than it was asked to wait a master may take for its answer, in ms. */
const ANSWER_MS = 2000;
/** After how long a master is to say that it still holds a request, in ms at most: `fetch` waits 300 s, some proxies 60. */
const TURN_MS_MAX = 30_000;

/**
 * Refusals of an append by a master that has looked for its key in the log. Any other one says nothing of attempts before
 * it: the master may be about to recover that entry, or be the master no more.
 */
const SETTLING = [412, 422];

/** An append that is passed on. */
export interface PassedAppend {
  /** In bytes that nobody else uses. */
  readonly append: AppendBody;
  readonly key: string;
  /** Whether this node has drawn the key: then the client does not hear of repeats. */
  readonly isOwnKey: boolean;
}

export class PassingOn {
  readonly #port: NodePort;
  readonly #context: RequestContext;
  /** Null for a request that may be asked again as it is. */
  readonly #append: PassedAppend | null;
  readonly #preference: WaitPreference | null;
  /** How long it may go without a master, or without an answer, in ms. */
  readonly #patienceMs: number;
  /**
   * After so many ms the master is to say that it still holds the request; null: as the client prefers. Without it a long wait
   * looks like a lost call.
   */
  readonly #turnMs: number | null;
  /** Whether these are appends that travel together, whose answer comes in parts, the first one soon. */
  readonly #isStreamed: boolean;
  /** Who was asked last; null if there was no master. */
  #asked: MasterFacts | null = null;
  /** When it is given up if nobody answers before, in ms. */
  #giveUpAt = 0;
  #mayBeAppended = false;
  /** The address to which a long call has failed with this append; it may do so again. */
  #failedCall: string | null = null;
  /** Whether the client has not repeated its append, whoever has. */
  #hidesRepeat: boolean;

  /** @param waitMs how long it waits for a master without a preference of the client */
  constructor(
    port: NodePort,
    waitMs: number,
    context: RequestContext,
    append: PassedAppend | null,
  ) {
    const { headers, method } = context.req;
    this.#port = port;
    this.#context = context;
    this.#append = append;
    this.#preference = parsePrefer(headers.prefer);
    this.#patienceMs = this.#preference?.waitMs ?? waitMs;
    this.#isStreamed = context.path === '/appends';
    const isEndless = this.#preference === null && method !== 'DELETE' && !this.#isStreamed;
    this.#turnMs = isEndless ? Math.min(2 * waitMs, TURN_MS_MAX) : null;
    this.#hidesRepeat = append?.isOwnKey === true;
  }

  /** Answers the client; `here` does so if this node is the master by then. */
  async answer(here: () => void | Promise<void>): Promise<void> {
    const port = this.#port;
    const { res } = this.#context;
    // What changes the log must not overtake what came before it on the connection (RFC 9112, 9.3.2).
    if (res.socket === null) await new Promise((resolve) => res.once('socket', resolve));
    this.#giveUpAt = port.now() + this.#patienceMs;
    let pauseMs = PAUSE_MS_MIN;
    while (!this.#isOver) {
      let isHere = port.core.activeMaster !== null;
      try {
        if (isHere && (await isStillMaster(port))) return await here();
        isHere = false;
        const answer = await this.#ask();
        if (answer !== null && !this.#leavesOpen(answer.status)) return await this.#tell(answer);
      } catch (error) {
        if (res.headersSent) return void res.destroy();
        const isOpen = error instanceof HttpProblem && this.#leavesOpen(error.status);
        if (isHere && !isOpen) throw error;
        this.#mayBeAppended ||= this.#append !== null && !isDown(error);
      }
      const now = port.now();
      if (now >= this.#giveUpAt) break;
      const ms = Math.min(pauseMs, this.#giveUpAt - now);
      await new Promise<void>((resolve) => this.#period(this.#asked, ms, resolve));
      pauseMs = Math.min(2 * pauseMs, PAUSE_MS_MAX);
    }
    if (!res.destroyed) throw this.#unanswered();
  }

  get #isOver(): boolean {
    return this.#context.res.destroyed || this.#port.stopping.aborted;
  }

  /** Whether an earlier attempt may have appended it, though this answer says that it was not. */
  #leavesOpen(status: number): boolean {
    return this.#mayBeAppended && status >= 400 && !SETTLING.includes(status);
  }

  /** The answer of the master, however long that takes while it holds the request; null if there is none. */
  async #ask(): Promise<MasterAnswer | null> {
    const port = this.#port;
    const turnMs = this.#turnMs;
    while (!this.#isOver) {
      const askedAt = port.now();
      const master = port.core.masterAt(askedAt);
      this.#asked = master;
      // A master that nobody confirms does not ask itself.
      if (master === null || port.core.activeMaster !== null) return null;
      const leftMs = Math.max(0, this.#giveUpAt - askedAt);
      const shared = this.#shared(master, leftMs);
      const together = shared && (await this.#askTogether(shared));
      if (together !== null) return answerOf(master.url, together);
      const end = new AbortController();
      // `DELETE /messages` waits for others as long as a read.
      const waitMs = this.#preference === null ? (turnMs ?? READ_WAIT_MS) : leftMs;
      const attempt = this.#period(master, waitMs + ANSWER_MS, () => end.abort(OVER));
      let isHeld = false;
      try {
        const answer = await callMaster(master, this.#request(leftMs), end.signal);
        // One that comes soon says that there are fewer nodes than it is to wait for.
        isHeld = answer?.status === 202 && turnMs !== null && port.now() - askedAt >= turnMs / 2;
        if (answer === null || !isHeld) return answer;
        this.#mayBeAppended = this.#append !== null;
        if (answer.body instanceof Response) await answer.body.body?.cancel();
        else this.#hidesRepeat ||= !answer.body.includes('"duplicate"');
      } finally {
        // From now on it takes as long as the client does.
        const isLost = attempt.close();
        if (this.#preference === null) {
          // Only that counts in which there is no master, or it does not answer.
          const now = port.now();
          this.#giveUpAt = isHeld ? now + this.#patienceMs : this.#giveUpAt + now - askedAt;
          if (isLost) this.#giveUpAt -= this.#patienceMs / 2;
        }
      }
    }
    throw OVER;
  }

  /** A `Period` that also ends when the client leaves. `close` tells whether its time was up. */
  #period(master: MasterFacts | null, ms: number, onEnd: () => void): { close(): boolean } {
    const { res } = this.#context;
    const close = () => {
      period.close();
      res.removeListener('close', end);
      return period.isLost;
    };
    const end = () => {
      close();
      onEnd();
    };
    const period = new Period(this.#port, master, ms, end);
    res.once('close', end);
    return { close };
  }

  async #askTogether(shared: SharedAppend): Promise<ShortAnswer | null> {
    const askedAt = this.#port.now();
    try {
      return await passTogether(shared);
    } catch (error) {
      this.#mayBeAppended = true;
      this.#failedCall = shared.master.url;
      throw error;
    } finally {
      // The master was there meanwhile, or the call would have ended.
      if (this.#preference === null) this.#giveUpAt += this.#port.now() - askedAt;
    }
  }

  /** What may travel with other appends; null for any other request. */
  #shared(master: MasterFacts, leftMs: number): SharedAppend | null {
    const [port, context] = [this.#port, this.#context];
    if (this.#append === null || hasCondition(context.req)) return null;
    const { append, key } = this.#append;
    const { messages, isBatch, expectedLength, w } = append;
    const isLarge = messages.bytes.length > PASSED_BODY_BYTES_MAX;
    if (isBatch || isLarge || expectedLength !== null || this.#failedCall === master.url)
      return null;
    const isLimited = this.#preference !== null;
    // In tenths of a second, so that those which wait equally long travel together.
    const prefer = isLimited ? `wait=${Math.ceil(leftMs / 100) / 10}` : undefined;
    const limitMs = isLimited ? leftMs + ANSWER_MS : TIMER_MS_MAX;
    return { port, context, master, text: messages.bytes, key, w, prefer, limitMs };
  }

  #request(leftMs: number): PassedRequest {
    const { req, requestId, path, query } = this.#context;
    const append = this.#append;
    const headers: Record<string, string> = { 'x-request-id': requestId };
    for (const name of ['authorization', 'traceparent', ...CONDITIONS]) {
      const value = req.headers[name];
      if (typeof value === 'string') headers[name] = value;
    }
    if (this.#preference !== null) headers.prefer = `wait=${leftMs / 1000}`;
    if (append !== null) {
      headers['content-type'] = 'application/json';
      headers['idempotency-key'] = quote(append.key);
    }
    const { method = 'GET' } = req;
    return {
      // An answer without a body would not say whether it comes from a master.
      method: method === 'HEAD' ? 'GET' : method,
      target: query === '' ? path : `${path}?${query}`,
      headers,
      body: append === null ? null : writeAppend(append.append),
      turnMs: this.#turnMs,
      isStreamed: this.#isStreamed,
    };
  }

  /** Gives the client the master's answer. */
  async #tell({ status, headers, body }: MasterAnswer): Promise<void> {
    const { res } = this.#context;
    const isApplied = this.#preference !== null && status < 300 && !this.#isStreamed;
    if (isApplied) headers.push('preference-applied', this.#preference.applied);
    if (typeof body !== 'string') {
      const left = new AbortController();
      res.once('close', () => left.abort(OVER));
      res.writeHead(status, headers);
      for await (const chunk of chunksOf(body, left.signal)) {
        res.write(chunk);
        await readyForMore(res);
      }
      res.end();
      return;
    }
    const isRepeat = this.#hidesRepeat && body.includes('"duplicate"');
    const { duplicate, ...receipt } = (isRepeat && fieldsOf(Buffer.from(body))) || {};
    if (duplicate === undefined) send(res, status, body, headers);
    else send(res, status === 200 ? 201 : status, `${JSON.stringify(receipt)}\n`, headers);
  }

  /** Why nobody has answered. */
  #unanswered(): HttpProblem {
    const port = this.#port;
    const maybe = this.#mayBeAppended ? this.#append : null;
    const now = port.now();
    const isStopping = port.stopping.aborted;
    const refusal = problemOf(
      isStopping
        ? { kind: 'refused', problem: 'shutting-down' }
        : { kind: 'refused', problem: 'no-master', reason: port.core.noMasterReason(now) },
    );
    const master = isStopping ? null : port.core.masterAt(now);
    const other =
      master && `${master.id} at ${master.url}, ${maybe ? 'gives no receipt' : 'does not answer'}`;
    const own = port.core.activeMaster && 'no majority has confirmed that this node is the master';
    const why = own ?? (other === null ? refusal.message : `the master, ${other}`);
    if (maybe === null) return new HttpProblem(refusal.problem, why, refusal.fields);
    const detail = `${why}; repeat the append with \`key\` as its Idempotency-Key, and the log has it once`;
    const fields = { appended: 'unknown', key: maybe.key };
    return new HttpProblem('maybe-appended', detail, fields);
  }
}
