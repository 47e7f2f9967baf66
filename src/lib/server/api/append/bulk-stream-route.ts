/**
 * `POST /appends` with an NDJSON body, which a busy sender keeps open as a bulk stream. Each line is one bulk append with
 * its own headers. Appends are numbered from 0 across all lines, and each result is written as soon as it is known.
 */

import { APPEND_BODY_BYTES_MAX } from '../../../protocol/limits.ts';
import { HttpProblem } from '../../../protocol/problems.ts';
import type { RequestContext } from '../../http/inbound/request-context.ts';
import { HEADER_BYTES_MAX } from '../../http/limits.ts';
import { isRequestId, type Origin, parseTrace } from '../../http/trace.ts';
import { type BulkBody, type LineHeaders, readBulkLine } from '../../wire/append-body.ts';
import { DEFERRED_LINES_BYTES_MAX, DEFERRED_LINES_MAX } from '../limits.ts';
import { LineStreamRequest } from '../line-stream.ts';
import { buildBulkAppend, parseAppendHeaders, rejection } from './bulk-append.ts';
import type { AppendPipeline, Submission } from './submit.ts';

interface OpenLine {
  readonly submission: Submission;
  /** The bytes of the copy that the node keeps of a deferred line; otherwise 0. */
  readonly deferredBytes: number;
}

export class BulkStreamRequest extends LineStreamRequest {
  protected readonly pong = '\n';
  readonly #pipeline: AppendPipeline;
  /** Lines with outstanding results, by the index of their first append. */
  readonly #open = new Map<number, OpenLine>();
  readonly #deferred = { lines: 0, bytes: 0 };

  constructor(pipeline: AppendPipeline, context: RequestContext) {
    super(context, APPEND_BODY_BYTES_MAX);
    this.#pipeline = pipeline;
    context.res.once('close', () => {
      for (const { submission } of this.#open.values()) submission.cancel();
    });
  }

  protected get openLines(): number {
    return this.#open.size;
  }

  /** A node that is shutting down has already ended all waits. */
  protected onStop(): void {
    this.end();
  }

  /** Reading pauses until the lines that wait in the queue for their lookups are placed. */
  protected override onChunkEnd(): void {
    this.isBacklogged = this.#pipeline.queue.whenEmpty(this.context.req.socket, () => {
      this.isBacklogged = false;
      this.resume();
    });
  }

  protected onLine(line: Uint8Array): void {
    const body = readBulkLine(line);
    if ('left' in body) {
      this.#open.get(body.left)?.submission.cancel();
      this.#close(body.left);
      // Senders also use this as a ping.
      this.write(this.pong);
      return;
    }
    const first = this.nextIndex;
    this.nextIndex += body.keys.length;
    const origin = this.#resolveOrigin(body.headers ?? {});
    try {
      this.#submit(first, body, origin, line.length);
    } catch (error) {
      this.writeResult(
        first,
        rejection(origin, 0, body.keys.length, this.context.logAsProblem(error)),
      );
    }
  }

  /** An error thrown here rejects this line only, not the stream. */
  #submit(first: number, body: BulkBody, origin: Origin, bytes: number): void {
    const { headers = {} } = body;
    const deferred = this.#deferred;
    if (
      bytes > HEADER_BYTES_MAX &&
      Buffer.byteLength(Object.entries(headers).join()) > HEADER_BYTES_MAX
    )
      throw new HttpProblem(
        'headers-too-large',
        `the headers exceed the limit of ${HEADER_BYTES_MAX} bytes`,
      );
    if (deferred.lines >= DEFERRED_LINES_MAX || deferred.bytes >= DEFERRED_LINES_BYTES_MAX) {
      const detail = 'too many lines of this request are waiting for the master';
      throw new HttpProblem('overloaded', detail, { limit: DEFERRED_LINES_MAX });
    }
    const bulk = buildBulkAppend(body, parseAppendHeaders(headers), this.context, origin);
    let isLineDone = false;
    const submission = this.#pipeline.submit(bulk, {
      add: (result) => this.writeResult(first, result),
      flush: (isDone) => {
        isLineDone = isDone;
        if (isDone) this.#close(first);
      },
    });
    if (isLineDone) return;
    const deferredBytes = submission.isDeferred ? bytes : 0;
    this.#open.set(first, { submission, deferredBytes });
    deferred.lines += Math.sign(deferredBytes);
    deferred.bytes += deferredBytes;
  }

  #close(first: number): void {
    const { deferredBytes = 0 } = this.#open.get(first) ?? {};
    this.#open.delete(first);
    this.#deferred.lines -= Math.sign(deferredBytes);
    this.#deferred.bytes -= deferredBytes;
  }

  /** A line without its own request id or trace inherits the stream's. */
  #resolveOrigin({ traceparent, 'x-request-id': id }: LineHeaders): Origin {
    if (traceparent === undefined && id === undefined) return this.context;
    const requestId = isRequestId(id) ? id : this.context.requestId;
    return { requestId, trace: parseTrace(traceparent) };
  }
}
