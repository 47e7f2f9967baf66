/** The peers that a run compares the log with, and the versions that it needs. */

const PEERS = ['redis', 'postgres', 'nats', 'etcd', 'bun', 'celery'] as const;

export type Peer = (typeof PEERS)[number];

/** Whether a run with these versions skips no peer in any scenario. */
export function hasAllPeers(versions: Readonly<Record<string, string>>): boolean {
  return PEERS.every((name) => name in versions) && canNatsSync(versions.nats);
}

export function canNatsSync(version: string | undefined): boolean {
  return version !== undefined && !isOlder(version, '2.10');
}

function isOlder(version: string, other: string): boolean {
  return version.localeCompare(other, 'en', { numeric: true }) < 0;
}
