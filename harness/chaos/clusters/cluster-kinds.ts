/**
 * The two kinds of cluster: with a fixed master, and with elections. All their differences are here
 * and in the fault table.
 */
import { type Environment, FIXED_MASTER } from '../../../src/lib/launcher/topology.ts';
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
const MASTER_SETTINGS = {
  HEARTBEAT_INTERVAL_MS: 100,
  HEARTBEAT_TIMEOUT_MS: 300,
  REPLICATION_TIMEOUT_MS: 1000,
  BACKOFF_BASE_MS: 20,
  BACKOFF_MAX_MS: 500,
  RECOVERY_TIMEOUT_MS: 1000,
  RETAIN_MESSAGES,
  RETAIN_MS: 0,
  MAX_MESSAGE_BYTES,
} as const;

export interface ClusterKind {
  readonly modes: readonly Mode[];
  /** The minimum cluster size. */
  readonly nodesMin: number;
  /** The number of additional nodes that start as read replicas and may be promoted. */
  readonly readers: number;
  /** The fixed master; null with elections. */
  readonly master: string | null;
  /** How many of `members` may have lost their memory or disk at the same time. */
  lostMax(members: number): number;
  /** The links on which the nodes send requests to each other. */
  links(nodes: readonly string[]): Link[];
  /** A node's settings, apart from its identity and its peers. */
  settings(node: string): Environment;
}

/** The first node is always the master. */
export const FIXED: ClusterKind = {
  modes: ['memory', 'disk'],
  nodesMin: 2,
  readers: 0,
  master: FIXED_MASTER,
  lostMax: (members) => Math.floor(members / 2),
  links: ([from, ...secondaries]) => secondaries.map((to) => ({ from: from as string, to })),
  settings: (node) => (node === FIXED_MASTER ? MASTER_SETTINGS : {}),
};

/** Members elect the master; read replicas may be promoted. */
export const ELECTED: ClusterKind = {
  modes: ['disk'],
  nodesMin: 3,
  readers: 2,
  master: null,
  lostMax: (members) => Math.floor((members - 1) / 2),
  links: (nodes) =>
    nodes.flatMap((from) => nodes.filter((to) => to !== from).map((to) => ({ from, to }))),
  settings: () => ({ ...MASTER_SETTINGS, ELECTION_TIMEOUT_MS: 1000 }),
};
