/** Serves a member's routes on a real socket, with a `NodePort` that the test controls. */
import type { TestContext } from 'node:test';
import type { NodePort } from '../../../src/lib/server/api/ports.ts';
import type { MasterLength } from '../../../src/lib/server/api/read/linearizable.ts';
import { nodeRoutes } from '../../../src/lib/server/api/routes.ts';
import { createWaitLimits } from '../../../src/lib/server/api/wait-limit.ts';
import { type RequestOptions, request, type TestResponse } from '../../support/http/client.ts';
import { serve } from './serve.ts';

export const MASTER = {
  defaultW: 'majority',
  messageBytesMax: 1000,
  clusterToken: null,
  heartbeat: { intervalMs: 1000, timeoutMs: 1000 },
} as const;

/** The options of a fixed master. */
export const ROUTES = { nodeId: 'a', faultInjection: false, master: MASTER, masterLength: null };

export type CallRoute = ((path: string, init?: RequestOptions) => Promise<TestResponse>) & {
  readonly url: string;
};

/** Serves the routes until the test ends. */
export async function serveRoutes(
  t: TestContext,
  port: object,
  masterLength: MasterLength = () => Promise.resolve(0),
  electionWaitMs: number | null = null,
): Promise<CallRoute> {
  Object.assign(port, { waitLimits: createWaitLimits() });
  const routes = nodeRoutes(port as NodePort, {
    ...ROUTES,
    master: { ...MASTER, electionWaitMs },
    masterLength,
  });
  const url = await serve(t, routes);
  const call = (path: string, init?: RequestOptions) => request(url + path, init);
  return Object.assign(call, { url });
}
