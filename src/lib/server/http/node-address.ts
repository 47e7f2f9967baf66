/**
 * Node ids and URLs. The same rules apply to the settings and to the join request of a read
 * replica.
 */
import type { IncomingMessage } from 'node:http';
import { isIPv6 } from 'node:net';

export const NODE_ID_RULE = 'must be 1 to 100 letters, digits, dots, dashes, underscores, colons';
export const ORIGIN_RULE = 'must be http://host:port or https://host:port';

export function isNodeId(text: string): boolean {
  return /^[\w.:[\]-]{1,100}$/.test(text);
}

/**
 * The origin of a node's URL; null if the URL is invalid, or has a path, a query or credentials.
 */
export function parseOrigin(text: string): string | null {
  const isPlain = /^https?:\/\/[^/?#@\s]+\/?$/i.test(text) && URL.canParse(text);
  return isPlain ? new URL(text).origin : null;
}

/** The port of an origin, or the default port of its scheme. */
export function parsePort(origin: string): number {
  return Number(/:(\d+)$/.exec(origin)?.[1] ?? (origin.startsWith('https:') ? 443 : 80));
}

/** The source address of a request, formatted for use in a URL. */
export function formatRemoteHost({ socket }: IncomingMessage): string {
  const from = (socket.remoteAddress ?? '').replace(/^::ffff:/, '');
  return isIPv6(from) ? `[${from}]` : from;
}

/** The URL of the node that sent this request, given the port that it listens on. */
export function callerUrl(
  req: IncomingMessage,
  port: number,
  isSecure = 'encrypted' in req.socket,
) {
  return `http${isSecure ? 's' : ''}://${formatRemoteHost(req)}:${port}`;
}
