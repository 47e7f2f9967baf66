/** Identifies the client of a request in log lines, also at the master after a member has forwarded it. */
import { isIP } from 'node:net';
import { originFields } from '../trace.ts';
import type { RequestContext } from './request-context.ts';

/** The header in which a member forwards the address of its client. */
export const CLIENT_ADDRESS = 'replicated-log-client';

/**
 * The name of the token, the client's address, and the request's id. Any client can send the header,
 * so the fields then also have the address of the connection, as `via`.
 */
export function describeRequester(context: RequestContext): Readonly<Record<string, unknown>> {
  const { headers, socket } = context.req;
  const forwarded = String(headers[CLIENT_ADDRESS]);
  const peer = socket.remoteAddress;
  const addresses = isIP(forwarded) === 0 ? { client: peer } : { client: forwarded, via: peer };
  return { by: context.token?.name, ...addresses, ...originFields(context) };
}
