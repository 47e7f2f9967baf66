/**
 * Operator commands for a cluster with elections: `POST /handover` (leadership transfer) and
 * `POST /recovery` (forced recovery).
 */

import { HttpProblem } from '../../protocol/problems.ts';
import type { HandoverEnd } from '../core/election/handover.ts';
import type { MasterInfo } from '../core/node-ports.ts';
import { isBrowser } from '../http/inbound/csrf.ts';
import { type RequestContext, sendJson } from '../http/inbound/request-context.ts';
import { JSON_ONLY, type Route, route } from '../http/inbound/server.ts';
import { type BodyOf, badRequest, type Fields, parseJson, requireObject } from '../wire/fields.ts';
import { readJsonBody } from './json-body.ts';
import { SMALL_BODY_BYTES_MAX } from './limits.ts';
import { type NodePort, requireMaster } from './ports.ts';

/** The operator routes. They require `CLUSTER_TOKEN`. */
export function adminRoutes(port: NodePort): Route[] {
  return [
    route('POST', '/handover', 'cluster', JSON_ONLY, (context) =>
      readFields(context, 'POST /handover', ({ to }) => handleHandover(port, context, to)),
    ),
    route('POST', '/recovery', 'cluster', JSON_ONLY, (context) =>
      readFields(context, 'POST /recovery', ({ acceptLoss }) =>
        handleRecovery(port, context, acceptLoss),
      ),
    ),
  ];
}

/** Calls `onFields` with the fields of the JSON body, or with no fields if there is no body. */
function readFields(
  context: RequestContext,
  route: BodyOf,
  onFields: (fields: Fields) => Promise<void>,
): void | Promise<void> {
  const { req } = context;
  const { 'content-length': length, 'transfer-encoding': coding } = req.headers;
  const hasBody = coding !== undefined || (length ?? '0') !== '0';
  // CSRF protection: a cross-site page can send a POST without a body, but cannot send JSON. So
  // browsers must send JSON.
  if (!hasBody && !isBrowser(req)) return onFields({});
  readJsonBody(context, SMALL_BODY_BYTES_MAX, (body) =>
    onFields(body.length === 0 ? {} : requireObject(parseJson(body), route)),
  );
}

/**
 * Responds 200 with the new master and its epoch, or 503 `handover-failed` if the transfer does not
 * complete in time.
 */
async function handleHandover(port: NodePort, context: RequestContext, to: unknown): Promise<void> {
  const { core } = port;
  const ids = (core.members ?? []).map(({ id }) => id);
  if (to !== undefined && !ids.includes(to as string)) {
    throw badRequest(`'to' must be a member: ${ids.join(', ')}`);
  }
  requireMaster(port);
  const currentMaster = core.masterAt(port.now());
  const outcome =
    currentMaster?.id === to
      ? currentMaster
      : await handOver(port, (to as string | undefined) ?? null);
  if (typeof outcome === 'string') throw new HttpProblem('handover-failed', outcome);
  const { id, epoch } = outcome as { id: string; epoch: number };
  sendJson(context.res, 200, JSON.stringify({ master: id, epoch }));
}

/** Transfers leadership to the member `to`, or to the best candidate if `to` is null. */
export function handOver(port: NodePort, to: string | null): Promise<HandoverEnd> {
  return new Promise((resolve) => {
    port.core.handOver(to, port.now(), resolve);
    port.tick();
  });
}

/**
 * Responds 200 with this node as the master and its epoch, or 503 `not-recovered` if it could not
 * become the master.
 */
async function handleRecovery(
  port: NodePort,
  context: RequestContext,
  acceptLoss: unknown,
): Promise<void> {
  if (acceptLoss !== true) throw badRequest("'acceptLoss' must be true: messages may be lost");
  const outcome = await new Promise<MasterInfo | string>((resolve) => {
    port.core.acceptLoss(port.now(), Math.random, resolve);
    port.after();
  });
  if (typeof outcome === 'string') throw new HttpProblem('not-recovered', outcome);
  sendJson(context.res, 200, JSON.stringify({ master: outcome.id, epoch: outcome.epoch }));
}
