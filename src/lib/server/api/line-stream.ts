/**
 * A request whose body stays open, and whose lines are requests of their own: a bulk stream, a pull
 * stream or a read stream. Each result is a line of the response, and is written as soon as it is known.
 */

import { type AppendResult, resultLine } from '../../protocol/appends/append-result.ts';
import { NDJSON } from '../../protocol/appends/bulk-request.ts';
import { BUFFER_FREE_BYTES } from '../../protocol/encoding/byte-buffer.ts';
import { LineSplitter, LineTooLong } from '../../protocol/encoding/lines.ts';
import { HttpProblem } from '../../protocol/problems.ts';
import { tooSlow } from '../http/inbound/body.ts';
import { onImmediate } from '../http/inbound/immediate-queue.ts';
import { type RequestContext, STREAMED, writeHead } from '../http/inbound/request-context.ts';
import { Reservation } from '../http/inbound/reservation.ts';
import { BODY_TIMEOUT_MS } from '../http/limits.ts';
import { memoryBudget } from '../http/memory-budget.ts';
import { rejection } from './append/bulk-append.ts';

/**
 * The headers of a response with results. Without `X-Accel-Buffering`, nginx buffers the results
 * until the last line.
 */
export const RESULT_HEADERS = [
  'Content-Type',
  NDJSON,
  'Cache-Control',
  STREAMED,
  'X-Accel-Buffering',
  'no',
];

/** How often a pong shows the sender that its lines are still waiting, in ms. */
const KEEP_ALIVE_MS = 1000;

export abstract class LineStreamRequest {
  protected readonly context: RequestContext;
  /** The index of the next append, pull or read. */
  protected nextIndex = 0;
  /** Whether reading is paused until the subclass resets this and calls `resume`. */
  protected isBacklogged = false;
  readonly #lineBytesMax: number;
  readonly #lines: LineSplitter;
  /** Written at the end of this turn of the event loop. */
  #output = '';
  /** Counts a large output in the budget from its creation, because many requests may build theirs in one turn. */
  #reservation: Reservation | null = null;
  /** False after the end of the body, or an invalid line. */
  #isReading = true;
  /**
   * How long the current line has been incomplete, in ms. A partial line uses the memory budget of
   * request bodies, so it has the same time limit.
   */
  #lineMs = 0;

  constructor(context: RequestContext, lineBytesMax: number) {
    this.context = context;
    this.#lineBytesMax = lineBytesMax;
    this.#lines = new LineSplitter(lineBytesMax, memoryBudget.bodies);
  }

  /** The line that responds to a ping, with its newline. */
  protected abstract readonly pong: string;

  /** The number of lines with outstanding results. */
  protected abstract get openLines(): number;

  /** An error that it throws ends the reading of the stream. */
  protected abstract onLine(line: Uint8Array): void;

  /** Called when the node stops. */
  protected abstract onStop(): void;

  /** Called after the lines of each chunk. It may set `isBacklogged`. */
  protected onChunkEnd(): void {}

  listen(stopping: AbortSignal): void {
    const { req, res } = this.context;
    const keepAlive = setInterval(() => {
      if (this.#lines.hasPartialLine && !this.isBacklogged) this.#lineMs += KEEP_ALIVE_MS;
      if (this.#lineMs > BODY_TIMEOUT_MS) this.context.fail(tooSlow());
      else if (this.openLines > 0) this.write(this.pong);
    }, KEEP_ALIVE_MS);
    const onStop = () => this.onStop();
    stopping.addEventListener('abort', onStop);
    res.once('close', () => {
      clearInterval(keepAlive);
      this.#lines.clear();
      stopping.removeEventListener('abort', onStop);
    });
    res.on('drain', () => this.resume());
    req.on('data', (chunk: Buffer) => this.#onData(chunk));
    req.on('end', () => {
      // The last line need not end with a newline.
      this.#onData(Buffer.from('\n'));
      this.endAfterResults();
    });
  }

  #onData(chunk: Buffer): void {
    const { res, req } = this.context;
    if (res.writableEnded || !this.#isReading) return;
    try {
      for (const line of this.#lines.push(chunk)) {
        this.#lineMs = 0;
        this.onLine(line);
      }
    } catch (error) {
      this.#onInvalidLine(error);
    }
    this.onChunkEnd();
    // Back-pressure for a sender that is ahead of the node, or does not read its results.
    if (this.isBacklogged || res.writableNeedDrain) req.pause();
  }

  protected resume(): void {
    const { req, res } = this.context;
    if (!this.isBacklogged && !res.writableNeedDrain) req.resume();
  }

  /**
   * Stops reading, because later lines cannot be numbered. Earlier lines may have taken effect, and
   * still get their results.
   */
  #onInvalidLine(error: unknown): void {
    const fields = { limit: this.#lineBytesMax };
    const isTooLong = error instanceof LineTooLong;
    const problem = this.context.logAsProblem(
      isTooLong ? new HttpProblem('content-too-large', error.message, fields) : error,
    );
    this.#isReading = false;
    this.#lines.clear();
    if (this.nextIndex === 0) this.context.sendProblem(problem);
    else this.writeResult(this.nextIndex, rejection(this.context, 0, 1, problem));
  }

  /** @param first the index from which the result's `at` counts */
  protected writeResult(first: number, { at, count, status, body, headers }: AppendResult): void {
    const logHeaders = headers ?? this.context.logHeaders();
    this.write(resultLine({ at: first + at, count, status, body, headers: logHeaders }));
  }

  /** About how many bytes of results the client has not read yet. */
  protected get unsentBytes(): number {
    return this.#output.length + this.context.res.writableLength;
  }

  protected write(line: string): void {
    if (this.#output === '') onImmediate(() => this.#flush());
    this.#output += line;
    if (this.#reservation !== null) this.#reservation.add(line.length);
    else if (this.#output.length > BUFFER_FREE_BYTES) {
      this.#reservation = new Reservation(this.context.res, memoryBudget.responses);
      this.#reservation.add(this.#output.length);
    }
  }

  #flush(): void {
    const { res } = this.context;
    const output = this.#output;
    if (output === '' || res.writableEnded) return;
    const reservation = this.#reservation;
    this.#output = '';
    this.#reservation = null;
    if (!res.headersSent) writeHead(res, 200, RESULT_HEADERS);
    if (reservation === null) res.write(output);
    else res.write(output, () => reservation.release());
    if (!this.#isReading && this.openLines === 0) this.end();
  }

  /** Reads no more lines, and ends the response after the last result. */
  protected endAfterResults(): void {
    this.#isReading = false;
    if (this.openLines === 0) this.end();
  }

  protected end(): void {
    const { req, res } = this.context;
    this.#flush();
    if (res.writableEnded) return;
    // A body without lines gets an empty list of results.
    if (!res.headersSent) writeHead(res, 200, RESULT_HEADERS);
    // The rest of the body is not read, so the connection ends with the response.
    res.end(() => req.complete || req.socket.destroySoon());
  }
}
