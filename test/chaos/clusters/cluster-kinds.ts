/**
 * The two kinds of cluster: with a fixed master, and with elections. All their differences are here
 * and in the fault table.
 */
import type { Environment } from '../../support/nodes/cluster.ts';
import type { Link } from './cluster.ts';

/** Where nodes store the log: in memory only, or on disk with a sync before every ack. */
export type Mode = 'memory' | 'disk';

export const TOKEN = 'the-token-of-chaos';
/** The minimum number of retained messages; empty to retain all. */
export const { RETAIN_MESSAGES = '' } = process.env;
/** Below the default, so that exceeding it is cheap. */
export const MAX_MESSAGE_BYTES = 4000;

/**
 * The master's settings. Timeouts are short, so that a one-minute run has many failures and
 * retries. Only the recovery timeout keeps its default: a secondary that is merely slow on a busy
 * machine must not count as unreachable, because the checker allows no loss for it.
 */
const MASTER_TIMES = {
  HEARTBEAT_INTERVAL_MS: 100,
  HEARTBEAT_TIMEOUT_MS: 300,
  REPLICATION_TIMEOUT_MS: 1000,
  BACKOFF_BASE_MS: 20,
  BACKOFF_MAX_MS: 500,
  RECOVERY_TIMEOUT_MS: 1000,
  RETAIN_MESSAGES,
  MAX_MESSAGE_BYTES,
} as const;

export interface ClusterKind {
  readonly modes: readonly Mode[];
  /** The minimum cluster size. */
  readonly nodesMin: number;
  /** The number of additional nodes that start as read replicas and may be promoted. */
  readonly readers: number;
  /** The ids of `count` nodes. */
  nodes(count: number): string[];
  /** The fixed master; null with elections. */
  readonly master: string | null;
  /** How many of `members` may have lost their memory or disk at the same time. */
  lostMax(members: number): number;
  /** The links on which the nodes send requests to each other. */
  links(nodes: readonly string[]): Link[];
  /**
   * The entry point and environment of a node. `urlOf` returns the URL at which it reaches a peer.
   */
  launch(
    node: string,
    members: readonly string[],
    urlOf: (node: string) => string,
  ): { entry: 'master' | 'secondary'; environment: Environment };
}

/** The first node is always the master. */
export const FIXED: ClusterKind = {
  modes: ['memory', 'disk'],
  nodesMin: 2,
  readers: 0,
  nodes: (count) => ['master', ...Array.from({ length: count - 1 }, (_, index) => `s${index + 1}`)],
  master: 'master',
  lostMax: (members) => Math.floor(members / 2),
  links: ([from, ...secondaries]) => secondaries.map((to) => ({ from: from as string, to })),
  launch(node, [master, ...secondaries], urlOf) {
    if (node !== master) return { entry: 'secondary', environment: { FAULT_INJECTION: 'true' } };
    const SECONDARIES = secondaries.map((id) => `${id}=${urlOf(id)}`).join();
    return { entry: 'master', environment: { ...MASTER_TIMES, SECONDARIES } };
  },
};

/** Members elect the master; read replicas may be promoted. */
export const ELECTED: ClusterKind = {
  modes: ['disk'],
  nodesMin: 3,
  readers: 2,
  nodes: (count) => Array.from({ length: count }, (_, index) => String.fromCharCode(97 + index)),
  master: null,
  lostMax: (members) => Math.floor((members - 1) / 2),
  links: (nodes) =>
    nodes.flatMap((from) => nodes.filter((to) => to !== from).map((to) => ({ from, to }))),
  launch(node, members, urlOf) {
    const environment = {
      ...MASTER_TIMES,
      ELECTION_TIMEOUT_MS: 1000,
      MEMBERS: members.map((id) => `${id}=${urlOf(id)}`).join(),
      // For nodes that are not in `MEMBERS`.
      JOIN: urlOf(members[0] as string),
      ADVERTISE_URL: urlOf(node),
    };
    return { entry: 'master', environment };
  },
};
