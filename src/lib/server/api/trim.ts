/** `DELETE /messages`, with which the master trims old messages on all nodes. */

import { HttpProblem } from '../../protocol/problems.ts';
import { requireConditions } from '../http/headers.ts';
import { parseQuery, positiveParameter } from '../http/inbound/query.ts';
import { type RequestContext, sendJson } from '../http/inbound/request-context.ts';
import { describeRequester } from '../http/inbound/requester.ts';
import { JSON_ONLY, type Route, route } from '../http/inbound/server.ts';
import { toHttpProblem } from '../http/rejections.ts';
import type { AtMaster } from './forward/at-master.ts';
import { type LogView, type NodePort, requireMaster } from './ports.ts';
import { buildLogEtags } from './read/etag.ts';
import { parseReadWait } from './read/linearizable.ts';

/**
 * `DELETE /messages?before=N`. Responds with the new start of the log: N, or less if not all
 * earlier entries are committed. Responds 202 if an available secondary or a consumer still needs
 * some of the messages when the wait ends; they are trimmed later. `heldBy` names those consumers.
 */
export function trimRoute(port: NodePort, atMaster: AtMaster): Route {
  const trim = async (context: RequestContext) => {
    context.log = port.core;
    const before = positiveParameter(parseQuery(context.query, ['before']), 'before', 0);
    if (before === 0) {
      throw new HttpProblem(
        'bad-range',
        "'before' is missing: DELETE /messages?before=N trims the messages with a seq below N",
      );
    }
    const { deadline, applied } = parseReadWait(port, context);
    if (port.core.activeMaster !== null) {
      requireLogId(context, port.core);
      requireConditions(context.req, buildLogEtags(port.core));
    }
    const { targetStart, heldBy } = await awaitTrim(port, context, before, deadline);
    const { start } = port.core.log;
    const headers = [...context.logHeaders(), ...applied];
    const body = JSON.stringify({ start, ...(heldBy.length > 0 && { heldBy }) });
    sendJson(context.res, start < targetStart ? 202 : 200, body, headers);
  };
  const handle = (context: RequestContext) =>
    atMaster.serve(context, { kind: 'wait', serve: () => trim(context) });
  return {
    ...route('DELETE', '/messages', 'client', JSON_ONLY, handle),
    // The master checks the query of a forwarded request.
    query: 'unchecked',
    isConditional: true,
  };
}

/** Throws a 412 if the request's `Log-Id` names another log, whose seqs are other messages. */
function requireLogId({ req }: RequestContext, { logId }: LogView): void {
  const expected = req.headers['log-id'];
  if (expected === undefined || logId === null || expected === encodeURIComponent(logId)) return;
  const detail = "'Log-Id' is not met: the cluster now has a different log; nothing was changed";
  throw new HttpProblem('precondition-failed', detail);
}

interface TrimOutcome {
  /** The eventual start of the log. */
  readonly targetStart: number;
  /** The consumers that hold messages before it. */
  readonly heldBy: readonly string[];
}

/** Resolves once the messages before `seq` are trimmed, or at the deadline. */
function awaitTrim(
  port: NodePort,
  context: RequestContext,
  seq: number,
  deadline: number,
): Promise<TrimOutcome> {
  return new Promise((resolve, reject) => {
    const outcome = requireMaster(port).requestTrim(seq, deadline, port.now(), (heldBy) => {
      const fields = { start: port.core.log.start, before: outcome as number, heldBy };
      if (heldBy.length > 0) port.logEvent({ level: 'warn', event: 'trim-held', fields });
      resolve({ targetStart: fields.before, heldBy });
    });
    if (typeof outcome !== 'number') reject(toHttpProblem(outcome));
    else if (outcome > port.core.log.start) {
      const fields = { from: port.core.log.start, before: outcome, ...describeRequester(context) };
      port.logEvent({ level: 'info', event: 'trim-requested', fields });
    }
    port.tick();
  });
}
