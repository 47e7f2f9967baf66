/** `POST /appends`: appends that travel together, and an answer that comes in lines. */
import { parsePrefer } from '../http/headers.ts';
import { APPEND_BODY_BYTES_MAX, TAKEN_MS } from '../http/limits.ts';
import { parseQuery } from '../http/query.ts';
import { type RequestContext, STREAMED, send } from '../http/request-context.ts';
import { type Route, route } from '../http/server.ts';
import { type AppendsBody, readAppends } from '../wire/append-body.ts';
import { type AppendsAnswer, appendsAnswerLine } from '../wire/appends-answer.ts';
import { atMaster } from './anywhere.ts';
import type { AppendOptions } from './append.ts';
import { AppendGroup, type GroupSender } from './append-group.ts';
import { deadlineOf } from './held-answer.ts';
import { readJsonBody } from './json-body.ts';
import { PassedAppends } from './passed-appends.ts';
import type { NodePort } from './ports.ts';

export function appendsRoute(port: NodePort, options: AppendOptions): Route {
  return route('POST', '/appends', 'client', ['application/x-ndjson'], (context) => {
    parseQuery(context.query, []);
    if (context.req.headers['content-type'] === 'application/x-ndjson')
      return new PassedAppends(port, options, context).listen();
    const preference = parsePrefer(context.req.headers.prefer);
    readJsonBody(context, APPEND_BODY_BYTES_MAX, "messages=@('Hello'); keys=@('1')", (bytes) => {
      const sender = new AppendsSender(port, options, context);
      const group = new AppendGroup(port, options, sender, deadlineOf(port, preference));
      context.res.once('close', () => group.leave());
      group.take(readAppends(bytes));
    });
  });
}

/** The client of one request. */
class AppendsSender implements GroupSender {
  readonly origin: RequestContext;
  readonly #port: NodePort;
  readonly #options: AppendOptions;
  #lines = '';
  #timer: NodeJS.Timeout | undefined;

  constructor(port: NodePort, options: AppendOptions, context: RequestContext) {
    this.origin = context;
    this.#port = port;
    this.#options = options;
  }

  async atMaster(body: AppendsBody, here: () => void): Promise<void> {
    const { electionWaitMs: waitMs = null } = this.#options;
    if (waitMs === null) return here();
    const [key = ''] = body.keys;
    return atMaster(this.#port, waitMs, this.origin, { append: body, key, isOwnKey: false }, here);
  }

  tell(answer: AppendsAnswer): void {
    this.#lines += appendsAnswerLine(answer);
  }

  /** Sends what is known. If that is not all, it is said after a moment that all have their places. */
  told(isOver: boolean): void {
    const { res } = this.origin;
    clearTimeout(this.#timer);
    if (isOver && !res.headersSent) send(res, 200, this.#lines, this.#headers());
    else if (isOver) res.end(this.#lines);
    else this.#timer = setTimeout(() => this.#write(), this.#lines === '' ? TAKEN_MS : 0);
  }

  fail(error: unknown): void {
    this.origin.fail(error);
  }

  #write(): void {
    const { res } = this.origin;
    if (res.destroyed) return;
    if (!res.headersSent) res.writeHead(200, this.#headers()).flushHeaders();
    if (this.#lines !== '') res.write(this.#lines);
    this.#lines = '';
  }

  #headers(): string[] {
    this.origin.log = this.#port.core;
    const type = ['Content-Type', 'application/x-ndjson', 'Cache-Control', STREAMED];
    return [...type, ...this.origin.logHeaders()];
  }
}
