/** `GET /messages/{seq}`: one entry; on a master also which nodes hold it. */
import type { Accepted } from '../core/appends.ts';
import type { WaitEnd } from '../core/concerns/write-concern.ts';
import { parsePrefer } from '../http/headers.ts';
import { parseQuery } from '../http/query.ts';
import { type HeaderList, type RequestContext, sendJson } from '../http/request-context.ts';
import { parseWText } from '../wire/append-body.ts';
import { deadlineOf, HeldAnswer } from './held-answer.ts';
import type { MasterLength } from './linearizable.ts';
import { entryJson } from './message-writers.ts';
import { passReadConcern, readConcernIn, requireSeq } from './messages.ts';
import { type NodePort, requireMaster } from './ports.ts';

/**
 * Answers with the entry. A master adds which nodes hold it; with `w` it waits until enough do, or the client's wait ends.
 * @param mayBeMaster whether this node knows the parameter `w`
 */
export async function readEntry(
  port: NodePort,
  masterLength: MasterLength | null,
  mayBeMaster: boolean,
  context: RequestContext,
): Promise<void> {
  const { core } = port;
  context.log = core;
  const parameters = parseQuery(
    context.query,
    mayBeMaster ? ['w', 'readConcern'] : ['readConcern'],
  );
  const wished = readConcernIn(parameters);
  const wText = parameters.get('w');
  const w = wText === undefined ? null : parseWText(wText);
  if (w !== null) requireMaster(port);
  const { concern } = await passReadConcern(port, masterLength, context, wished);
  const seq = requireSeq(core, context.parameter, concern);
  if (w === null) {
    const { activeMaster: master, log } = core;
    const members = master === null ? {} : { epoch: log.epochAt(seq), ...master.holders(seq) };
    sendJson(context.res, 200, entryJson(log, seq, members), context.logHeaders());
    return;
  }
  const preference = parsePrefer(context.req.headers.prefer);
  const answer = new AwaitedEntry(port, context, preference);
  answer.answerTo(port.await(seq, w, deadlineOf(port, preference), answer));
}

class AwaitedEntry extends HeldAnswer {
  protected members({ seq }: Accepted): object {
    return { epoch: this.epoch, ...this.master.holders(seq) };
  }

  protected send(members: object, { seq }: Accepted, end: WaitEnd, headers: HeaderList): void {
    const status = end === 'holds' ? 200 : 202;
    sendJson(this.context.res, status, entryJson(this.port.core.log, seq, members), headers);
  }
}
