/**
 * The routes that a secondary serves for its master: heartbeats, the replication stream, and the
 * export of its log.
 */
import type { Refusal } from '../core/refusal.ts';
import { callerAt } from '../http/node-address.ts';
import { problemOf } from '../http/problems.ts';
import { sendJson } from '../http/request-context.ts';
import { JSON_ONLY, type Route, route } from '../http/server.ts';
import { heartbeatJson, parseHeartbeatRequest } from '../wire/heartbeat.ts';
import { exportLog } from './fetch-route.ts';
import { type ReplicationPort, replicate } from './stream-route.ts';

const NDJSON = ['application/x-ndjson'];

/** The replication routes. They require `CLUSTER_TOKEN`. */
export function replicationRoutes(port: ReplicationPort): Route[] {
  return [
    route('GET', '/heartbeat', 'cluster', JSON_ONLY, (context) => {
      const request = parseHeartbeatRequest(context.req.headers);
      const other = port.otherCluster(request?.sender, request?.list);
      const answer = (refusal: Refusal | null) => {
        const from = request?.port && callerAt(context.req, request.port);
        const heartbeat = refusal ?? port.heartbeat(request, from || null);
        if ('kind' in heartbeat) throw problemOf(heartbeat);
        sendJson(context.res, 200, heartbeatJson(heartbeat));
      };
      return other === null ? answer(null) : other.then(answer);
    }),
    route('POST', '/replicate', 'cluster', NDJSON, (context) => replicate(port, context)),
    route('GET', '/replicate', 'cluster', NDJSON, (context) =>
      exportLog(port.core.secondary, context),
    ),
  ];
}
