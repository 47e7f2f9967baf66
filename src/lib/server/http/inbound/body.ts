/**
 * Reads a whole request body. Each body is limited in size and time, and all bodies share a memory
 * budget.
 */

import { ByteBuffer, TooManyBytes } from '../../../protocol/encoding/byte-buffer.ts';
import { HttpProblem } from '../../../protocol/problems.ts';
import { BODY_TIMEOUT_MS } from '../limits.ts';
import { memoryBudget } from '../memory-budget.ts';
import { type BodySink, BufferedRequest } from './buffered-request.ts';
import { onImmediate } from './immediate-queue.ts';
import type { RequestContext } from './request-context.ts';

/**
 * Calls `onBody` once the whole body has arrived, usually within this turn of the event loop. The
 * bytes are valid until `onBody` returns, and an error that it throws becomes the response.
 *
 * Rejects the request with 413 above `bytesMax` (immediately if `Content-Length` exceeds it), with
 * 408 if the body takes too long, and with 503 while the shared budget is exhausted. The rest of a
 * rejected body is read and discarded for a limited time, because a client that is still sending
 * would otherwise see a connection reset instead of the response. A client that disconnects gets no
 * response.
 */
export function readBody(
  context: RequestContext,
  bytesMax: number,
  onBody: (bytes: Uint8Array) => void,
): void {
  const { req } = context;
  const declared = Number(req.headers['content-length'] ?? 0);
  if (declared > bytesMax) throw tooLarge(bytesMax);
  // The buffer grows by doubling, but need not take more of the budget than the declared length.
  const body = new BodyReader(context, declared || bytesMax, onBody);
  if (req instanceof BufferedRequest) req.bufferInto(body);
  else {
    req.on('data', (chunk: Buffer) => body.onChunk(chunk));
    req.on('end', () => body.onEnd());
  }
  // A body that arrived in the same packet as its headers is complete by then, and needs no timer.
  onImmediate(() => body.watch());
}

class BodyReader implements BodySink {
  readonly #context: RequestContext;
  readonly #bytesMax: number;
  readonly #onBody: (bytes: Uint8Array) => void;
  readonly #bytes: ByteBuffer;
  #isDone = false;
  #timer: NodeJS.Timeout | undefined;

  constructor(context: RequestContext, bytesMax: number, onBody: (bytes: Uint8Array) => void) {
    this.#context = context;
    this.#bytesMax = bytesMax;
    this.#onBody = onBody;
    this.#bytes = new ByteBuffer(bytesMax, memoryBudget.bodies);
  }

  onChunk(chunk: Uint8Array): void {
    if (this.#isDone) return;
    try {
      this.#bytes.push(chunk);
    } catch (error) {
      this.#fail(error instanceof TooManyBytes ? tooLarge(this.#bytesMax) : error);
    }
  }

  onEnd(): void {
    if (this.#isDone) return;
    this.#isDone = true;
    clearTimeout(this.#timer);
    try {
      this.#onBody(this.#bytes.takeAll());
    } catch (error) {
      this.#context.fail(error);
    }
    this.#bytes.reuse();
  }

  /** Starts the timeout for the rest of the body, and cancels it when the connection closes. */
  watch(): void {
    if (this.#isDone) return;
    if (this.#context.req.destroyed) {
      this.#end();
      return;
    }
    // After a pause of this process, timers run before the bytes that arrived meanwhile are read.
    this.#timer = setTimeout(() => setImmediate(() => this.#timeOut()), BODY_TIMEOUT_MS);
    this.#context.req.once('close', () => this.#end());
  }

  #timeOut(): void {
    if (!this.#isDone) this.#fail(tooSlow());
  }

  #fail(problem: unknown): void {
    this.#end();
    this.#context.fail(problem);
  }

  #end(): void {
    this.#isDone = true;
    this.#bytes.clear();
    clearTimeout(this.#timer);
  }
}

function tooLarge(bytesMax: number): HttpProblem {
  const detail = `the body exceeds the limit of ${bytesMax} bytes`;
  return new HttpProblem('content-too-large', detail, { limit: bytesMax });
}

export function tooSlow(): HttpProblem {
  const detail = `the body must arrive within ${BODY_TIMEOUT_MS} ms`;
  return new HttpProblem('request-timeout', detail, {}, { Connection: 'close' });
}
