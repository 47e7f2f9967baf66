/**
 * Divides the process's limit on open files, so that incoming connections cannot use up the
 * descriptors that storage and outgoing requests need.
 */
import { readFileSync } from 'node:fs';
import type { Node } from '../../core/node.ts';
import { SPARE_CONNECTIONS } from '../../http/inbound/connection-limit.ts';
import type { ServerOptions } from '../../http/inbound/server.ts';
import { CONNECTIONS_MAX } from '../../http/limits.ts';
import type { Logger } from '../logging/logger.ts';

/** The runtime's own descriptors, standard I/O, DNS lookups and the listener: about 22 on Node. */
const RUNTIME_FILES = 32;
/** Segments, indexes, the directory and its lock, and the files that are being replaced. */
const STORAGE_FILES = 32;
/** A replication stream, a heartbeat, and a fetch or a probe. */
const FILES_PER_PEER = 3;
/** Read replicas and members that join after the start. */
const LATER_PEERS = 16;
/** A very low limit leaves a smaller reserve, so that the node still serves clients. */
const UNRESERVED_SHARE_MIN = 1 / 4;

/**
 * The number of connections that a node with a disk accepts.
 * @param peers how many other nodes it knows at its start
 * @param mayForward whether each connection may need an outgoing one, for a request to the master
 */
export function computeConnectionsMax(
  openFilesMax: number,
  peers: number,
  mayForward: boolean,
): number {
  const outgoing = FILES_PER_PEER * (peers + LATER_PEERS);
  const reserve = RUNTIME_FILES + STORAGE_FILES + SPARE_CONNECTIONS + outgoing;
  const available = Math.max(openFilesMax - reserve, UNRESERVED_SHARE_MIN * openFilesMax);
  return Math.min(CONNECTIONS_MAX, Math.floor(mayForward ? available / 2 : available));
}

/**
 * The soft limit on open files, which Node and Bun raise to the hard limit when they start.
 * Infinity if there is none or it is unknown.
 */
export function readOpenFilesMax(limitsPath = '/proc/self/limits'): number {
  let soft: unknown;
  try {
    soft = /^Max open files +(\S+)/m.exec(readFileSync(limitsPath, 'utf8'))?.[1];
  } catch {
    // Not on Linux. A diagnostic report has the limit too, but takes about 20 ms.
    const report = process.report?.getReport() as Report | undefined;
    soft = report?.userLimits?.open_files?.soft;
  }
  return Number(soft) || Number.POSITIVE_INFINITY;
}

interface Report {
  readonly userLimits?: { readonly open_files?: { readonly soft: number | 'unlimited' } };
}

/** The server options that limit a node's connections. A node without a disk reserves nothing. */
export function limitConnections(
  node: Node,
  hasDisk: boolean,
  logger: Logger,
): Pick<ServerOptions, 'connectionsMax' | 'onConnectionLimit'> {
  const openFiles = hasDisk ? readOpenFilesMax() : Number.POSITIVE_INFINITY;
  const peers = Math.max(0, (node.members ?? node.fixedMembers).length - 1);
  const limit = computeConnectionsMax(openFiles, peers, node.memberList !== null);
  const advice =
    limit < CONNECTIONS_MAX
      ? `raise the limit of ${openFiles} open files (ulimit -n, or LimitNOFILE in systemd)`
      : 'spread the clients over more nodes';
  return {
    connectionsMax: limit,
    onConnectionLimit: (excess) => logger.warn('connection-limit', { limit, excess, advice }),
  };
}
