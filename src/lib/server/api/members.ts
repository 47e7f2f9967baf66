/**
 * Cluster membership: `GET /members`, membership changes by an operator, and the join request of a
 * read replica.
 */

import { HttpProblem } from '../../protocol/problems.ts';
import { locateCaller } from '../core/election/address-check.ts';
import { type Member, type MemberList, parseMemberList } from '../core/member-list.ts';
import type { MasterInfo } from '../core/node-ports.ts';
import type { Rejection } from '../core/rejection.ts';
import { requireConditions } from '../http/headers.ts';
import { requireOpen } from '../http/inbound/closed.ts';
import { decodePathSegment } from '../http/inbound/query.ts';
import { type RequestContext, sendJson } from '../http/inbound/request-context.ts';
import { JSON_ONLY, type Route, route } from '../http/inbound/server.ts';
import { TIMER_MS_MAX } from '../http/limits.ts';
import { isLoopback } from '../http/loopback.ts';
import {
  callerUrl,
  formatRemoteHost,
  isNodeId,
  NODE_ID_RULE,
  ORIGIN_RULE,
  parseOrigin,
} from '../http/node-address.ts';
import { toHttpProblem } from '../http/rejections.ts';
import { runProbes } from '../replication/run-probes.ts';
import { badRequest, isCount, isPeerName, parseJson, requireObject } from '../wire/fields.ts';
import { readJsonBody } from './json-body.ts';
import { confirmLeadership } from './leadership-check.ts';
import { SMALL_BODY_BYTES_MAX } from './limits.ts';
import { type NodePort, requireMaster } from './ports.ts';
import { parseReadWait } from './read/linearizable.ts';

/**
 * @param hasClusterToken whether nodes need a token; without one, read replicas on other machines
 *   are rejected
 */
export function membersRoutes(port: NodePort, hasClusterToken: boolean): Route[] {
  const change = (isMember: boolean) => (context: RequestContext) =>
    changeMembers(port, context, decodePathSegment(context.parameter), isMember);
  return [
    route('GET', '/members', 'client', JSON_ONLY, async ({ res }) => {
      sendJson(res, 200, JSON.stringify(await buildMembersBody(port)));
    }),
    { ...route('PUT', '/members/{}', 'cluster', JSON_ONLY, change(true)), isConditional: true },
    { ...route('DELETE', '/members/{}', 'cluster', JSON_ONLY, change(false)), isConditional: true },
    route('POST', '/readers', 'cluster', JSON_ONLY, (context) => {
      readJsonBody(context, SMALL_BODY_BYTES_MAX, (body) =>
        join(port, context, parseJoinRequest(body), hasClusterToken),
      );
    }),
  ];
}

/** The body of `GET /members`: this node's view of the members, and the read replicas. */
async function buildMembersBody(port: NodePort): Promise<object> {
  const readers = (await port.readers()).map(({ id, url }) => ({ id, url }));
  const { core } = port;
  const { memberList } = core;
  if (memberList === null || core.members === null) {
    return { epoch: core.epoch, version: 0, members: core.fixedMembers, readers };
  }
  const { epoch, version, members } = memberList;
  return { epoch, version, members, readers };
}

/**
 * Responds 200 with the new member list once a majority of that list stores it, or 202 if it is
 * written but not yet committed.
 */
async function changeMembers(
  port: NodePort,
  context: RequestContext,
  id: string,
  isMember: boolean,
): Promise<void> {
  const { core } = port;
  const { waitMs, applied } = parseReadWait(port, context);
  // A read replica learns that the master is fixed when a master contacts it without a member list.
  const isFixed = core.memberList === null || (core.members === null && core.hasSeenMaster);
  if (isFixed) {
    requireConditions(context.req, []);
    throw toHttpProblem({ kind: 'rejected', problem: 'fixed-members' });
  }
  if (core.activeMaster !== null) await confirmLeadership(port);
  requireOpen(context.res);
  const master = requireMaster(port);
  requireConditions(context.req, [], core.members?.some((member) => member.id === id) === true);
  const outcome = await new Promise<Rejection | 200 | 202>((resolve) => {
    const onEnd = (end: MemberList | Rejection) => {
      clearTimeout(timer);
      resolve('kind' in end ? end : 200);
    };
    const request = { id, isMember, onEnd };
    const giveUp = () => {
      clearTimeout(timer);
      resolve(master.cancelChange(request) ?? 202);
    };
    // Even with `wait=0` the master needs one round of heartbeats to learn which disks are
    // available.
    const timer = setTimeout(
      giveUp,
      Math.min(Math.max(waitMs, port.responseTimeoutMs), TIMER_MS_MAX),
    );
    // A pending change blocks all others, so it is abandoned when its client disconnects.
    context.res.once('close', giveUp);
    const rejection = master.changeMembers(request, port.now());
    if (rejection !== null) onEnd(rejection);
    port.tick();
  });
  if (typeof outcome !== 'number') throw toHttpProblem(outcome);
  sendJson(context.res, outcome, JSON.stringify(await buildMembersBody(port)), applied);
}

/**
 * Responds 200 with the master. If this node is the master, it starts replicating to the read
 * replica; otherwise the replica repeats the request at the master. A 421 is avoided, because
 * `fetch` would resend the request without its body.
 */
async function join(
  port: NodePort,
  { req, res }: RequestContext,
  { id, bootId, url, port: listenPort, isSecure, list }: ReturnType<typeof parseJoinRequest>,
  hasClusterToken: boolean,
): Promise<void> {
  const { core } = port;
  const rejection = await port.checkCluster({ id, bootId }, list, true);
  if (rejection !== null) throw toHttpProblem(rejection);
  const master = core.masterAt(port.now()) ?? fixedMaster(port);
  if (master === null) throw toHttpProblem(core.notMasterRejection(port.now()));
  if (core.activeMaster === null) {
    sendJson(res, 200, JSON.stringify({ joined: false, master }));
    return;
  }
  const caller = callerUrl(req, listenPort, isSecure);
  const announced: Member = { id, url: url ?? caller };
  const from = formatRemoteHost(req);
  if (!hasClusterToken && !(isLoopback(from) && isLoopback(new URL(announced.url).hostname))) {
    const detail =
      'joining from another machine needs a token, because the whole log is sent to any node that joins: set CLUSTER_TOKEN on all nodes';
    throw new HttpProblem('unauthorized', detail);
  }
  const isExplicitJoin = list === undefined;
  const sourceUrl = !isExplicitJoin && listenPort > 0 ? caller : null;
  const probes = locateCaller(announced, bootId, sourceUrl);
  const { address, reason } = await runProbes(probes, (at) => port.identify(at));
  if (reason !== null) throw new HttpProblem('not-reachable', reason, { ...address });
  const joinRejection = requireMaster(port).join(address, port.now(), isExplicitJoin);
  port.tick();
  if (joinRejection !== null) throw toHttpProblem(joinRejection);
  const joined = { joined: true, master: { id: master.id, epoch: master.epoch }, reader: address };
  sendJson(res, 200, JSON.stringify(joined));
}

/**
 * The fixed master, of which a secondary knows only the address. Null if the master is elected, or
 * has not contacted this node.
 */
function fixedMaster({ core, lastMasterUrl }: NodePort): MasterInfo | null {
  const isKnown = core.memberList === null && lastMasterUrl !== null;
  return isKnown ? { id: 'master', url: lastMasterUrl, epoch: core.epoch } : null;
}

/**
 * Parses the join request of a read replica. Without `url`, the replica is reached at the request's
 * source address. Without `list`, it was explicitly configured to join this cluster. Throws a 400
 * for values that `NODE_ID`, `PORT` and `ADVERTISE_URL` do not allow, because member lists are sent
 * in headers.
 */
function parseJoinRequest(body: Uint8Array) {
  const fields = requireObject(parseJson(body));
  const { id, bootId, url = null, port = 0, secure = false } = fields;
  if (typeof id !== 'string' || !isNodeId(id)) throw badRequest(`'id' ${NODE_ID_RULE}`);
  if (!isPeerName(bootId)) throw badRequest("'bootId' must be 1 to 255 characters");
  const origin = typeof url === 'string' ? parseOrigin(url) : null;
  if (url !== null && origin === null) throw badRequest(`'url' ${ORIGIN_RULE}`);
  if (!isCount(port) || port > 65_535 || (url === null && port === 0)) {
    throw badRequest("'port' must be an integer from 1 to 65535, unless 'url' is given");
  }
  const list = fields.list === undefined ? undefined : parseMemberList(fields.list);
  if (list === null) throw badRequest("'list' must be a list of members");
  return { id, bootId, url: origin, port, isSecure: secure === true, list };
}
