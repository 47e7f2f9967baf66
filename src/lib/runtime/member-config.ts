/**
 * The configuration of a member of a cluster that elects its master, `MEMBERS` and what goes with it; and of a reader,
 * `JOIN`, which may become one.
 */
import { createHash } from 'node:crypto';
import { hostname } from 'node:os';
import type { MembersConfig } from '../core/election/membership.ts';
import { ORIGIN_RULE, originIn, portOf } from '../http/node-address.ts';
import { type MasterCore, readFaults, readMasterSettings, readNode } from './config.ts';
import { hasPath, type ListedNode, NO_PATH, readNodes } from './node-list.ts';
import { type Environment, Reader } from './reader.ts';

/** Characters of the digest of a list of members. */
const DIGEST_LENGTH = 16;

/** Whether this environment is that of a member, or of a reader, which may become one. */
export function isMember(environment: Environment): boolean {
  const reader = new Reader(environment);
  return reader.text('MEMBERS') !== null || reader.text('JOIN') !== null;
}

/** The configuration of a member. Throws a `ConfigError` with every problem. */
export function readMemberConfig(environment: Environment, isTerminal: boolean) {
  const reader = new Reader(environment);
  const named = readNodes(reader, 'MEMBERS');
  const own = named.find(({ id }) => id === reader.text('NODE_ID'));
  // One environment can be that of all nodes: those that MEMBERS does not name join.
  const join = readJoin(reader, named, own !== undefined);
  const listed = join === null ? named : [];
  const members = listed.map(({ id, url }) => ({ id, url }));
  // A member listens where the others look for it.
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

/** Which nodes a reader asks for its cluster, and where the master reaches it; null for a node that is no reader. */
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

/** The list in one line, the same for any order, and for http and https, so that a cluster can change to TLS. */
function textOf(members: readonly ListedNode[]): string {
  const entries = members.map(({ id, address }) => `${id}=${new URL(`http://${address}`).origin}`);
  return entries.sort().join(',');
}

function checkMembers(reader: Reader, isListed: boolean): void {
  if (reader.text('DATA_DIR') === null) {
    reader.problem('DATA_DIR', 'must be set with MEMBERS: a member must remember its promises', '');
  }
  if (!isListed) {
    const rule = `must be a name in MEMBERS, which is ${reader.text('MEMBERS')}`;
    reader.problem('NODE_ID', rule, reader.text('NODE_ID') ?? '');
  }
}

/** Heartbeats are so frequent, and nobody is waited for so long, that the election time-out leaves room for some. */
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
