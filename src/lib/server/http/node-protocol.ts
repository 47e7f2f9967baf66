/** The version of the protocol between nodes, and the rule by which a node accepts a peer. */

/** The header `Node-Protocol`. Increment it with any change that the previous release would misunderstand. */
export const NODE_PROTOCOL = '1';
/** The oldest protocol that this release accepts. There is no upper limit, because the newer peer decides. */
const OLDEST_PROTOCOL = 1;

/**
 * The handshake of 0.8.0 to 0.11.0, which send no protocol number. Do not shorten the list while 0.11.0 is supported:
 * it sends no consumers to a node that lacks an item, and does not vote for it.
 */
export const FEATURES = [
  'tags',
  'consumers',
  'epoch-keys',
  'delays',
  'replay',
  'rates',
  'message-status',
] as const;

/** Does not advise an upgrade: a restart of the last node that has the log in memory would lose the log. */
export const TOO_OLD = `is too old for this node, which needs Node-Protocol ${OLDEST_PROTOCOL}; read docs/operate/upgrading.md before you restart it`;

/** @param protocol the peer's `Node-Protocol`; without one, the peer must announce all features */
export function isTooOld(protocol: number | null, features: readonly string[] = []): boolean {
  if (protocol !== null) return protocol < OLDEST_PROTOCOL;
  return !FEATURES.every((feature) => features.includes(feature));
}
