/** A proxy that loses the response to an append, as when a gateway dies after it has stored it. */
import type { ServerResponse } from 'node:http';
import type { TestContext } from 'node:test';
import type { GatewayRun } from '../../harness/streams/gateway.ts';
import { startProxy } from '../../harness/support/http/http-proxy.ts';

/** What the client gets in place of the gateway's response. */
export const LOSSES = {
  'a 502': (res: ServerResponse) => res.writeHead(502).end(),
  'a connection reset': (res: ServerResponse) => res.socket?.resetAndDestroy(),
};

/**
 * @param lostPost which POST loses its response, counted from 1
 * @returns the proxy's URL, and the `Producer-Id` of each POST so far
 */
export async function startLossyProxy(
  t: TestContext,
  gateway: Pick<GatewayRun, 'url'>,
  lose: (res: ServerResponse) => unknown,
  lostPost = 1,
) {
  const producerIds: unknown[] = [];
  const shouldRelay = (res: ServerResponse) => {
    if (res.req.method !== 'POST') return true;
    producerIds.push(res.req.headers['producer-id']);
    if (producerIds.length !== lostPost) return true;
    lose(res);
    return false;
  };
  const { url } = await startProxy(t, gateway, { shouldRelay });
  return { url, producerIds };
}
