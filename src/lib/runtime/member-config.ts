/**
 * Parses the configuration of a node in a cluster with elections: a member (`MEMBERS`), or a read
 * replica (`JOIN`), which can be promoted to a member.
 */
import { createHash } from 'node:crypto';
import { hostname } from 'node:os';
import type { MembersConfig } from '../core/election/membership.ts';
import { ORIGIN_RULE, originIn, portOf } from '../http/node-address.ts';
import { type MasterCore, readFaults, readMasterSettings, readNode } from './config.ts';
import { hasPath, type ListedNode, NO_PATH, readNodes } from './node-list.ts';
import { type Environment, Reader } from './reader.ts';

/** The length of the member list digest, in characters. */
const DIGEST_LENGTH = 16;

/** Whether the environment configures a member or a read replica. */
export function isMember(environment: Environment): boolean {
  const reader = new Reader(environment);
  return reader.text('MEMBERS') !== null || reader.text('JOIN') !== null;
}

/**
 * Parses a member's or read replica's configuration. Throws a `ConfigError` that lists every
 * problem.
 */
export function readMemberConfig(environment: Environment, isTerminal: boolean) {
  const reader = new Reader(environment);
  const named = readNodes(reader, 'MEMBERS');
  const own = named.find(({ id }) => id === reader.text('NODE_ID'));
  // All nodes can share one environment: a node that is not in MEMBERS uses JOIN.
  const join = readJoin(reader, named, own !== undefined);
  const listed = join === null ? named : [];
  const members = listed.map(({ id, url }) => ({ id, url }));
  // By default a member listens on the port of its own entry in MEMBERS.
  const defaults =
    join === null
      ? { port: own === undefined ? 8080 : portOf(own.url), id: () => 'master' }
      : { port: 8081, id: (port: number) => `${hostname()}-${port}` };
  const node = readNode(reader, defaults, isTerminal);
  const others = members.filter(({ id }) => id !== node.nodeId);
  const nodes = join === null ? Math.max(1, members.length) : Number.POSITIVE_INFINITY;
  const master = readMasterSettings(reader, node.nodeId, others, nodes, 'majority');
  const timeoutMs = reader.value('ELECTION_TIMEOUT_MS');
  const secondaries = reader.text('SECONDARIES');
  if (secondaries !== null) {
    const rule = `must not be set together with ${join === null ? 'MEMBERS' : 'JOIN'}`;
    reader.problem('SECONDARIES', rule, secondaries);
  }
  if (join === null) checkMembers(reader, own !== undefined);
  if (!master.core.quorumAppend) {
    reader.problem('QUORUM_APPEND', 'must be true with MEMBERS or JOIN', 'false');
  }
  const membersText = textOf(listed);
  const core = withinTimeout(master.core, timeoutMs);
  const digest = createHash('sha256').update(membersText).digest('base64url');
  const election: MembersConfig = {
    members,
    membersDigest: digest.slice(0, DIGEST_LENGTH),
    timeoutMs,
    heartbeatIntervalMs: core.heartbeat.intervalMs,
  };
  const faults = readFaults(reader, node.faultInjection);
  return reader.finish({ ...node, ...master, ...faults, core, election, membersText, join });
}

/**
 * Parses a read replica's join targets and advertised URL. Returns null if the node is not a read
 * replica.
 */
function readJoin(reader: Reader, named: readonly ListedNode[], isNamed: boolean) {
  const url = readOrigin(reader, 'JOIN');
  const advertised = readOrigin(reader, 'ADVERTISE_URL');
  if (isNamed || reader.text('JOIN') === null) return null;
  const urls = [url ?? [], ...named.map((one) => one.url)].flat();
  return { urls: [...new Set(urls)], advertised };
}

function readOrigin(reader: Reader, name: 'JOIN' | 'ADVERTISE_URL'): string | null {
  const text = reader.value(name);
  if (text === null) return null;
  const origin = originIn(text);
  if (origin === null) reader.problem(name, hasPath(text) ? NO_PATH : ORIGIN_RULE, text);
  return origin;
}

/**
 * The member list as one line. It ignores order and scheme, so that a cluster can switch to TLS.
 */
function textOf(members: readonly ListedNode[]): string {
  const entries = members.map(({ id, address }) => `${id}=${new URL(`http://${address}`).origin}`);
  return entries.sort().join(',');
}

function checkMembers(reader: Reader, isListed: boolean): void {
  if (reader.text('DATA_DIR') === null) {
    reader.problem('DATA_DIR', 'must be set with MEMBERS: a member must persist its votes', '');
  }
  if (!isListed) {
    const rule = `must be a name in MEMBERS, which is ${reader.text('MEMBERS')}`;
    reader.problem('NODE_ID', rule, reader.text('NODE_ID') ?? '');
  }
}

/**
 * Caps the heartbeat interval and the peer timeouts, so that several heartbeats fit into one
 * election timeout.
 */
function withinTimeout(core: MasterCore, timeoutMs: number): MasterCore {
  const within = (ms: number, part: number) =>
    Math.max(1, Math.min(ms, Math.floor(timeoutMs / part)));
  return {
    ...core,
    heartbeat: {
      intervalMs: within(core.heartbeat.intervalMs, 3),
      timeoutMs: within(core.heartbeat.timeoutMs, 2),
    },
    recoveryTimeoutMs: within(core.recoveryTimeoutMs, 2),
  };
}
