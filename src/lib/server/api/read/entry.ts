/** `GET /messages/{seq}`: one entry. A master also reports which nodes have acknowledged it. */

import type { WriteConcern } from '../../../protocol/appends/write-concern-value.ts';
import { HttpProblem } from '../../../protocol/problems.ts';
import { type ReadConcern, visibleLengthFor } from '../../../protocol/reads/read-concern.ts';
import type { WaitEnd } from '../../core/concerns/write-concern.ts';
import type { Master } from '../../core/master.ts';
import { parsePrefer, type WaitPreference } from '../../http/headers.ts';
import { requireReadable } from '../../http/inbound/client-tokens.ts';
import { whenClosed } from '../../http/inbound/closed.ts';
import { parsePosition, parseQuery } from '../../http/inbound/query.ts';
import type { HeaderList, ReadContext } from '../../http/inbound/request-context.ts';
import { isResponseBudgetExhausted } from '../../http/memory-budget.ts';
import { toHttpProblem } from '../../http/rejections.ts';
import { parseWText } from '../../wire/append-body.ts';
import { writeConcernError } from '../append/receipt.ts';
import { computeDeadline, type LogView, type NodePort, requireMaster } from '../ports.ts';
import { addEntry } from './entry-json.ts';
import type { MasterLength } from './linearizable.ts';
import { prepareRead } from './prepare-read.ts';
import { ResponseWriter } from './response-writer.ts';
import { parseReadConcern, requireNotTrimmed, resolveReadConcern } from './visibility.ts';

/**
 * Responds with the entry. A master adds which nodes have acknowledged it; with `w` it waits until
 * enough have, or until the client's wait ends.
 * @param mayBeMaster whether this node accepts the parameter `w`
 */
export async function readEntry(
  port: NodePort,
  masterLength: MasterLength | null,
  mayBeMaster: boolean,
  context: ReadContext,
): Promise<void> {
  // The router does not see the lines of `POST /reads`.
  requireReadable(context.token, null);
  const { core } = port;
  context.log = core;
  const parameters = parseQuery(
    context.query,
    mayBeMaster ? ['w', 'readConcern'] : ['readConcern'],
  );
  const requested = parseReadConcern(parameters);
  const wText = parameters.get('w');
  const w = wText === undefined ? null : parseWText(wText);
  if (w !== null) requireMaster(port);
  const { concern } = await resolveReadConcern(port, masterLength, context, requested);
  if (w === null) await prepareRead(context.res, core.log, [parsePosition(context.parameter) ?? 0]);
  const seq = requireSeq(core, context.parameter, concern);
  if (w === null) {
    const { activeMaster: master, log } = core;
    const fields = master === null ? {} : { epoch: log.epochAt(seq), ...master.holders(seq) };
    return sendEntry(core, context, { seq, fields, status: 200, headers: context.logHeaders() });
  }
  const preference = parsePrefer(context.req.headers.prefer);
  awaitEntry(port, context, seq, w, preference);
}

function sendEntry(
  { log }: LogView,
  { res }: ReadContext,
  response: { seq: number; fields: object; status: number; headers: HeaderList },
): Promise<void> {
  const writer = new ResponseWriter(res, log);
  addEntry(writer, response.seq, response.fields);
  return writer.endAsJson(response.status, response.headers);
}

/**
 * Parses the seq in a path. Throws a 404 if the entry is not visible at this read concern, and a
 * 410 if it is trimmed.
 */
function requireSeq(view: LogView, text: string, concern: ReadConcern): number {
  const seq = parsePosition(text);
  if (seq !== null) requireNotTrimmed(view, seq);
  if (seq !== null && seq <= visibleLengthFor(view, concern)) return seq;
  const { length, committed } = view;
  const committedPart =
    concern === 'local' ? '' : `, of which ${committed} are known to be committed`;
  const hint =
    seq === null ? '; GET /messages lists all messages, and /messages/1 returns the first' : '';
  const detail = `no such message; the log's length is ${length}${committedPart}${hint}`;
  throw new HttpProblem('not-found', detail, { length });
}

/** Responds when `w` nodes have acknowledged the entry, or when the client's wait ends. */
function awaitEntry(
  port: NodePort,
  context: ReadContext,
  seq: number,
  w: WriteConcern,
  preference: WaitPreference | null,
): void {
  // This master may have stepped down by the end of the wait, and the entry may be trimmed.
  const master = port.core.master as Master;
  const epoch = master.log.epochAt(seq);
  const holders = () => ({ epoch, ...master.holders(seq) });
  const { core } = port;
  const { truncations } = core.log;
  const sendResult = async (end: WaitEnd, fields: object) => {
    if (end !== 'acked' && end !== 'timeout') {
      context.sendProblem(writeConcernError(port, master, end, fields));
      return;
    }
    if (seq <= core.log.coldLength || isResponseBudgetExhausted())
      await prepareRead(context.res, core.log, [seq]);
    if (core.log.lowestTruncationSince(truncations) < seq) {
      const detail = 'no such message; a new master has truncated it';
      throw new HttpProblem('not-found', detail, { length: core.length });
    }
    requireNotTrimmed(core, seq);
    const headers = context.logHeaders();
    if (preference !== null) headers.push('Preference-Applied', preference.applied);
    await sendEntry(core, context, { seq, fields, status: end === 'acked' ? 200 : 202, headers });
  };
  // This may run within a step of the core, which a failed read of the entry must not interrupt.
  const respond = (end: WaitEnd, fields: object) =>
    sendResult(end, fields).catch((error: unknown) => context.fail(error));
  const outcome = port.await(seq, w, computeDeadline(port, preference), {
    onWaitEnd: (end) => respond(end, holders()),
  });
  if (outcome.kind === 'rejected') throw toHttpProblem(outcome);
  const { wait } = outcome;
  if (typeof wait !== 'string') {
    whenClosed(context.res, () => master.cancel(wait));
    return;
  }
  // The acknowledgements are read now. A node may restart, and lose its acknowledgement, before the
  // response is sent.
  const fields = holders();
  context.respondSoon(() => respond(wait, fields));
}
