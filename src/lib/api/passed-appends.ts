/**
 * `POST /appends` as a long call of a member or a busy program: each line of its body has appends that travel together. They
 * are answered as soon as each would have been alone.
 */

import { allBodies, tooSlow } from '../http/body.ts';
import { parsePrefer } from '../http/headers.ts';
import { APPEND_BODY_BYTES_MAX, BODY_TIMEOUT_MS, HEADER_BYTES_MAX } from '../http/limits.ts';
import { HttpProblem } from '../http/problems.ts';
import { type RequestContext, STREAMED } from '../http/request-context.ts';
import { isRequestId, type Origin, parseTrace } from '../http/trace.ts';
import { afterTurn } from '../http/turn.ts';
import { type PassedHeaders, readAppendsLine } from '../wire/append-body.ts';
import { type AppendsAnswer, appendsAnswerLine } from '../wire/appends-answer.ts';
import { LineSplitter, LineTooLong } from '../wire/lines.ts';
import { asMaster } from './anywhere.ts';
import type { AppendOptions } from './append.ts';
import { AppendGroup, type GroupSender } from './append-group.ts';
import { deadlineOf } from './held-answer.ts';
import type { NodePort } from './ports.ts';
import { isElected } from './still-master.ts';

/** How often a blank line tells the sender that its appends are still held, in ms. */
const PULSE_MS = 1000;

export class PassedAppends {
  readonly #port: NodePort;
  readonly #options: AppendOptions;
  readonly #context: RequestContext;
  readonly #lines = new LineSplitter(APPEND_BODY_BYTES_MAX, allBodies);
  /** Lines that are not answered yet, by the number of the first append in each. */
  readonly #open = new Map<number, AppendGroup>();
  /** How many appends have come. */
  #count = 0;
  /** What is answered at the end of this turn of the event loop. */
  #answers = '';
  #isComplete = false;
  /** For how long the next line has been arriving. It takes from the budget of all bodies, so it has their time limit. */
  #lineMs = 0;

  constructor(port: NodePort, options: AppendOptions, context: RequestContext) {
    this.#port = port;
    this.#options = options;
    this.#context = context;
    context.log = port.core;
  }

  listen(): void {
    const { req, res } = this.#context;
    const { stopping } = this.#port;
    const pulse = setInterval(() => {
      if (this.#lines.isInLine) this.#lineMs += PULSE_MS;
      if (this.#lineMs > BODY_TIMEOUT_MS) this.#context.fail(tooSlow());
      else if (this.#open.size > 0) this.#answer('\n');
    }, PULSE_MS);
    // Whoever waited was answered before.
    const onStop = () => this.#end();
    stopping.addEventListener('abort', onStop);
    res.once('close', () => {
      clearInterval(pulse);
      this.#lines.clear();
      stopping.removeEventListener('abort', onStop);
      for (const group of this.#open.values()) group.leave();
    });
    res.on('drain', () => req.resume());
    req.on('data', (chunk: Buffer) => this.#onData(chunk));
    req.on('end', () => {
      this.#isComplete = true;
      if (this.#open.size === 0) this.#end();
    });
  }

  #onData(chunk: Buffer): void {
    const { res, req } = this.#context;
    if (res.writableEnded) return;
    try {
      for (const line of this.#lines.push(chunk)) this.#take(line);
    } catch (error) {
      const fields = { limit: APPEND_BODY_BYTES_MAX };
      const isTooLong = error instanceof LineTooLong;
      this.#context.fail(
        isTooLong ? new HttpProblem('content-too-large', error.message, fields) : error,
      );
    }
    // A sender that reads no answers is not read either.
    if (res.writableNeedDrain) req.pause();
  }

  #take(line: Uint8Array): void {
    this.#lineMs = 0;
    const told = readAppendsLine(line);
    if ('left' in told) {
      this.#open.get(told.left)?.leave();
      this.#open.delete(told.left);
      // So a sender learns that the answer comes while its body is still open.
      this.#answer('\n');
      return;
    }
    const [body, headers = {}] = [told, told.headers];
    const at = this.#count;
    this.#count += body.keys.length;
    const port = this.#port;
    const sender: GroupSender = {
      origin: this.#originOf(headers),
      atMaster: async (_, here) => (isElected(port) ? asMaster(port, here) : here()),
      tell: (answer) => this.#tell(at, answer),
      told: (isOver) => {
        if (isOver) this.#open.delete(at);
      },
      fail: (error) => {
        this.#open.delete(at);
        const problem = this.#context.problemOf(error);
        const told = JSON.parse(problem.body(sender.origin.requestId));
        this.#tell(at, { at: 0, count: body.keys.length, status: problem.status, body: told });
      },
    };
    try {
      if (Buffer.byteLength(Object.entries(headers).join()) > HEADER_BYTES_MAX)
        throw new HttpProblem(
          'headers-too-large',
          `all headers may have ${HEADER_BYTES_MAX} bytes`,
        );
      const deadline = deadlineOf(port, parsePrefer(headers.prefer));
      const group = new AppendGroup(port, this.#options, sender, deadline);
      this.#open.set(at, group);
      group.take(body);
    } catch (error) {
      sender.fail(error);
    }
  }

  /** What was sent by clients that name no request is told as of this one. */
  #originOf({ traceparent, 'x-request-id': requestId }: PassedHeaders): Origin {
    if (traceparent === undefined && requestId === undefined) return this.#context;
    const id = isRequestId(requestId) ? requestId : this.#context.requestId;
    return { requestId: id, trace: parseTrace(traceparent) };
  }

  #tell(first: number, { at, ...answer }: AppendsAnswer): void {
    const headers = this.#context.logHeaders();
    this.#answer(appendsAnswerLine({ at: first + at, ...answer, headers }));
  }

  #answer(line: string): void {
    if (this.#answers === '') afterTurn(() => this.#flush());
    this.#answers += line;
  }

  #flush(): void {
    const { res } = this.#context;
    if (this.#answers === '' || res.writableEnded) return;
    if (!res.headersSent) {
      res.writeHead(200, {
        'Content-Type': 'application/x-ndjson',
        'Cache-Control': STREAMED,
      });
    }
    res.write(this.#answers);
    this.#answers = '';
    if (this.#isComplete && this.#open.size === 0) this.#end();
  }

  #end(): void {
    const { req, res } = this.#context;
    this.#flush();
    // The rest of the body is not read: the connection ends with the answer.
    if (!res.writableEnded) res.end(() => this.#isComplete || req.socket.destroySoon());
  }
}
