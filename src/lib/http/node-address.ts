/** How a node is called, and where it is reached: one rule for the settings, and for what a reader says of itself. */
import type { IncomingMessage } from 'node:http';
import { isIPv6 } from 'node:net';

export const NODE_ID_RULE = 'must be 1 to 100 letters, digits, dots, dashes, underscores, colons';
export const ORIGIN_RULE = 'must be http://host:port or https://host:port';

export function isNodeId(text: string): boolean {
  return /^[\w.:[\]-]{1,100}$/.test(text);
}

/** The origin in the URL of a node; null if it is none, or of something on a node. */
export function originIn(text: string): string | null {
  const isPlain = /^https?:\/\/[^/?#@\s]+\/?$/i.test(text) && URL.canParse(text);
  return isPlain ? new URL(text).origin : null;
}

/** The port of an origin, also if it is the default one. */
export function portOf(origin: string): number {
  return Number(/:(\d+)$/.exec(origin)?.[1] ?? (origin.startsWith('https:') ? 443 : 80));
}

/** The address that a request comes from, as in a URL. */
export function hostOf({ socket }: IncomingMessage): string {
  const from = (socket.remoteAddress ?? '').replace(/^::ffff:/, '');
  return isIPv6(from) ? `[${from}]` : from;
}

/** Where a node may be reached that asks, and listens at this port. */
export function callerAt(req: IncomingMessage, port: number, isSecure = 'encrypted' in req.socket) {
  return `http${isSecure ? 's' : ''}://${hostOf(req)}:${port}`;
}
