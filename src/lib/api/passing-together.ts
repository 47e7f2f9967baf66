/** Appends that come to a member at the same time go to the master in one line of a long call. Each gets its own answer. */
import type { WriteConcern } from '../core/concerns/write-concern.ts';
import type { MasterFacts } from '../core/node-ports.ts';
import { Gatherer } from '../http/gatherer.ts';
import { TAKEN_MS } from '../http/limits.ts';
import { problemHeaders } from '../http/problems.ts';
import type { RequestContext } from '../http/request-context.ts';
import { afterTurn } from '../http/turn.ts';
import { type Group, type LongCall, LongCalls } from '../replication/long-call.ts';
import type { ShortAnswer } from '../replication/master-call.ts';
import { fetchPeer } from '../replication/peer-fetch.ts';
import { type PassedHeaders, writeAppendsLine } from '../wire/append-body.ts';
import { type AppendsAnswer, bodyAt } from '../wire/appends-answer.ts';
import { OVER, Period } from './period.ts';
import type { NodePort } from './ports.ts';

const calls = new LongCalls({ fetch: fetchPeer, restMs: 10_000, silenceMs: 5000 });

/** An append of one message, which may stand anywhere in the log. */
export interface SharedAppend {
  readonly port: NodePort;
  readonly context: RequestContext;
  readonly master: MasterFacts;
  /** The JSON of its message, with a comma. */
  readonly text: Uint8Array;
  readonly key: string;
  readonly w: WriteConcern | null;
  /** Its `Prefer` header, and after how long it is given up, in ms. */
  readonly prefer: string | undefined;
  readonly limitMs: number;
}

interface Waiting {
  readonly append: SharedAppend;
  readonly call: LongCall;
  readonly headers: PassedHeaders;
  readonly bytes: number;
  readonly resolve: (answer: ShortAnswer | null) => void;
  readonly reject: (reason: unknown) => void;
}

const gatherer = new Gatherer<Waiting>((all, onTaken) => {
  const waiting = all.filter(({ append }) => !append.context.res.destroyed);
  if (waiting[0]?.call.isOpen) new PassedGroup(waiting, onTaken).send();
  else for (const { resolve } of waiting) resolve(null);
  return TAKEN_MS;
}, afterTurn);

/** The master's answer; null if the append was not sent, and must go alone. Rejects if nobody knows what has become of it. */
export async function passTogether(append: SharedAppend): Promise<ShortAnswer | null> {
  const { context, master, text, w, prefer } = append;
  const { authorization, traceparent, 'x-request-id': id } = context.req.headers;
  const call = calls.to(master.url, authorization);
  if (call?.isOpen === false) await call.opening;
  if (!call?.isOpen) return null;
  const headers = { prefer, traceparent, 'x-request-id': id } as PassedHeaders;
  const name = `${master.url} ${w} ${prefer}\n${authorization}\n${traceparent}\n${id}`;
  return new Promise((resolve, reject) => {
    gatherer.add(name, { append, call, headers, bytes: text.length, resolve, reject });
  });
}

class PassedGroup implements Group {
  readonly #waiting: readonly Waiting[];
  readonly #onTaken: () => void;
  /** Those that have a client and no answer. */
  readonly #open: Set<Waiting>;
  #period!: Period;
  #leave!: () => void;

  constructor(waiting: readonly Waiting[], onTaken: () => void) {
    this.#waiting = waiting;
    this.#open = new Set(waiting);
    this.#onTaken = onTaken;
  }

  get count(): number {
    return this.#waiting.length;
  }

  send(): void {
    const { append, call, headers } = this.#waiting[0] as Waiting;
    const appends = this.#waiting.map((one) => one.append);
    this.#period = new Period(append.port, append.master, append.limitMs, () => this.lose(OVER));
    this.#leave = call.send(writeAppendsLine(appends, append.w, headers), this);
    for (const one of this.#waiting) one.append.context.res.on('close', () => this.#settled(one));
  }

  take(answer: AppendsAnswer): void {
    const { at, count, status, headers = [], body } = answer;
    const { seq = 0, ...others } = body;
    const rest = `${JSON.stringify(others).slice(1)}\n`;
    for (const [index, one] of this.#waiting.slice(at, at + count).entries()) {
      if (status < 300) {
        const own = ['content-type', 'application/json', 'location', `/messages/${seq + index}`];
        own.push(...headers);
        one.resolve({ status, headers: own, body: `{"seq":${seq + index},${rest}` });
      } else {
        const { requestId } = one.append.context;
        const own = [...Object.entries(problemHeaders(status, requestId)).flat(), ...headers];
        const text = `${JSON.stringify({ ...bodyAt(answer, index), requestId })}\n`;
        one.resolve({ status, headers: own, body: text });
      }
      this.#settled(one);
    }
  }

  lose(error: unknown): void {
    for (const one of this.#open) {
      one.reject(error);
      this.#settled(one);
    }
  }

  #settled(one: Waiting): void {
    if (!this.#open.delete(one) || this.#open.size > 0) return;
    this.#period.close();
    this.#leave();
    this.#onTaken();
  }
}
