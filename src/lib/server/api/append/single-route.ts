/** `POST /messages`: decodes one message or one batch, and encodes its result as the whole response. */

import { findHeader } from '../../../protocol/appends/append-result.ts';
import { appendBodyBytesMax, MESSAGE_BYTES_CEILING } from '../../../protocol/limits.ts';
import { problemHeaders } from '../../../protocol/problems.ts';
import { hasCondition, parseIdempotencyKey, type WaitPreference } from '../../http/headers.ts';
import { type RequestContext, send, sendJson } from '../../http/inbound/request-context.ts';
import { JSON_ONLY, type Route, route } from '../../http/inbound/server.ts';
import { readAppend } from '../../wire/append-body.ts';
import { readJsonBody } from '../json-body.ts';
import { type LocalResult, parseAppendHeaders, type ResultSink } from './bulk-append.ts';
import type { AppendPipeline } from './submit.ts';

export function singleRoute(pipeline: AppendPipeline): Route {
  const { messageBytesMax } = pipeline.options;
  const handle = (context: RequestContext) => {
    const { req, res } = context;
    const key = parseIdempotencyKey(req);
    const headers = parseAppendHeaders(req.headers);
    readJsonBody(context, appendBodyBytesMax(messageBytesMax), (bytes) => {
      // The master's limit applies, not the limit of the forwarding node.
      const limit = pipeline.shouldForward(context) ? MESSAGE_BYTES_CEILING : messageBytesMax;
      const { messages, isBatch, w, expectedLength, conditions } = readAppend(bytes, limit);
      const keys = key === null ? null : [key];
      const hasPreconditions = hasCondition(req);
      const response = new SingleResponse(context, headers.preference);
      const submission = pipeline.submit(
        {
          messages,
          keys,
          isBatch,
          w,
          expectedLength,
          conditions,
          hasPreconditions,
          headers,
          context,
          origin: context,
        },
        response,
      );
      if (response.isDone) return;
      response.hasWaited = true;
      res.on('close', () => submission.cancel());
    });
  };
  return {
    ...route('POST', '/messages', 'client', JSON_ONLY, handle),
    prepare: (context) => pipeline.admit(context),
    isConditional: true,
  };
}

class SingleResponse implements ResultSink {
  readonly #context: RequestContext;
  readonly #preference: WaitPreference | null;
  isDone = false;
  hasWaited = false;

  constructor(context: RequestContext, preference: WaitPreference | null) {
    this.#context = context;
    this.#preference = preference;
  }

  add(result: LocalResult): void {
    this.isDone = true;
    if (result.status >= 300) sendRejection(this.#context, result);
    else if (this.hasWaited) this.#sendReceipt(result);
    else this.#context.respondSoon(() => this.#sendReceipt(result));
  }

  flush(): void {
    // This route has no way to report progress before the result.
  }

  #sendReceipt(result: LocalResult): void {
    const { status, body } = result;
    const headers = result.headers?.slice() ?? this.#context.logHeaders();
    if (this.#preference !== null) headers.push('Preference-Applied', this.#preference.applied);
    headers.push('Location', `/messages/${body.seq}`);
    sendJson(this.#context.res, status, JSON.stringify(body), headers);
  }
}

/** Sends a rejection, by this node or by the master that it has forwarded to, as the whole response. */
export function sendRejection(context: RequestContext, result: LocalResult): void {
  const { status, body, problem, headers = [] } = result;
  if (problem !== undefined) {
    context.sendProblem(problem);
    return;
  }
  const missing = Object.entries(problemHeaders(status, context.requestId)).filter(
    ([name]) => findHeader(result, name.toLowerCase()) === null,
  );
  send(context.res, status, `${JSON.stringify(body)}\n`, [...missing.flat(), ...headers]);
}
