/**
 * `POST /appends` with a JSON body: decodes one bulk append, and encodes its results as lines. The response headers show
 * that every append has its position, so a client may send the next request without waiting for the write concern.
 */

import { parseProblemName, resultLine } from '../../../protocol/appends/append-result.ts';
import { NDJSON } from '../../../protocol/appends/bulk-request.ts';
import { APPEND_BODY_BYTES_MAX } from '../../../protocol/limits.ts';
import { type RequestContext, send, writeHead } from '../../http/inbound/request-context.ts';
import { type Route, route } from '../../http/inbound/server.ts';
import { readBulk } from '../../wire/append-body.ts';
import { readJsonBody } from '../json-body.ts';
import { PLACED_NOTICE_MS } from '../limits.ts';
import { RESULT_HEADERS } from '../line-stream.ts';
import {
  type BulkAppend,
  buildBulkAppend,
  countAppends,
  type LocalResult,
  parseAppendHeaders,
  type ResultSink,
} from './bulk-append.ts';
import { BulkStreamRequest } from './bulk-stream-route.ts';
import { sendRejection } from './single-route.ts';
import type { AppendPipeline } from './submit.ts';

/** Rejections that concern one message, so they are reported in a line even if the request has no other message. */
const PER_MESSAGE_STATUSES = [413, 422];

export function bulkRoute(pipeline: AppendPipeline): Route {
  const handle = (context: RequestContext) => {
    if (context.req.headers['content-type'] === NDJSON)
      return new BulkStreamRequest(pipeline, context).listen(pipeline.port.stopping);
    const headers = parseAppendHeaders(context.req.headers);
    readJsonBody(context, APPEND_BODY_BYTES_MAX, (bytes) => {
      const bulk = buildBulkAppend(readBulk(bytes), headers, context, context);
      const submission = pipeline.submit(bulk, new BulkResponse(bulk));
      context.res.once('close', () => submission.cancel());
    });
  };
  return {
    ...route('POST', '/appends', 'client', [NDJSON], handle),
    prepare: (context) => pipeline.admit(context),
  };
}

class BulkResponse implements ResultSink {
  readonly #context: RequestContext;
  readonly #count: number;
  readonly #isBatch: boolean;
  /** Lines that are not written yet. */
  #lines = '';
  /** The log headers of the master, if the request was forwarded. */
  #masterHeaders: readonly string[] | undefined;
  #timer: NodeJS.Timeout | undefined;

  constructor(bulk: BulkAppend) {
    this.#context = bulk.context;
    this.#count = countAppends(bulk);
    this.#isBatch = bulk.isBatch;
  }

  add(result: LocalResult): void {
    if (this.#rejectsRequest(result)) sendRejection(this.#context, result);
    else this.#lines += resultLine({ ...result, headers: undefined });
    if (result.status < 300) this.#masterHeaders = result.headers;
  }

  flush(isDone: boolean): void {
    const { res } = this.#context;
    clearTimeout(this.#timer);
    if (res.writableEnded) return;
    if (isDone && !res.headersSent) send(res, 200, this.#lines, this.#headers());
    else if (isDone) res.end(this.#lines);
    else this.#timer = setTimeout(() => this.#write(), this.#lines === '' ? PLACED_NOTICE_MS : 0);
  }

  #rejectsRequest({ status, count, body }: LocalResult): boolean {
    if (status < 300 || count < this.#count || this.#context.res.headersSent) return false;
    const isPerMessage =
      PER_MESSAGE_STATUSES.includes(status) || parseProblemName(body) === 'conflict';
    return body.appended !== true && (this.#isBatch || !isPerMessage);
  }

  #write(): void {
    const { res } = this.#context;
    if (res.destroyed) return;
    if (!res.headersSent) writeHead(res, 200, this.#headers()).flushHeaders();
    if (this.#lines !== '') res.write(this.#lines);
    this.#lines = '';
  }

  #headers(): string[] {
    return [...RESULT_HEADERS, ...(this.#masterHeaders ?? this.#context.logHeaders())];
  }
}
