/** The inbound half of the injected partition: it closes the connections of other nodes. */
import { requireOpen, whenClosed } from '../http/inbound/closed.ts';
import type { RequestContext } from '../http/inbound/request-context.ts';
import type { Route } from '../http/inbound/server.ts';
import { isForwarded } from './forward/master-retry.ts';
import type { NodePort } from './ports.ts';

/** The routes that only nodes call. Their requests to other routes are marked as forwarded. */
const NODE_PATHS = [
  '/heartbeat',
  '/replicate',
  '/replicate/consumers',
  '/repair',
  '/readers',
  '/read-index',
];

/** The same route, but a partition ends another node's request without a response. */
export function withPartitionGate(port: NodePort, route: Route): Route {
  const isForNodes = NODE_PATHS.includes(route.path);
  const prepare = (context: RequestContext) => {
    if (isForNodes || isForwarded(context)) {
      const { req, res } = context;
      const unwatch = port.partition.watch(() => req.socket.destroy());
      whenClosed(res, unwatch);
      requireOpen(res);
    }
    route.prepare?.(context);
  };
  return { ...route, prepare };
}
