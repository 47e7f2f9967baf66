/**
 * Parses the configuration of a node in a cluster with elections: a member (`MEMBERS`), or a read
 * replica (`JOIN`), which can be promoted to a member.
 */
import { createHash } from 'node:crypto';
import { hostname } from 'node:os';
import { redactCredentials } from '../../../protocol/outbound/credentials.ts';
import type { MembersConfig } from '../../core/election/membership.ts';
import { ORIGIN_RULE, parseOrigin, parsePort } from '../../http/node-address.ts';
import { type MasterCore, readFaults, readMasterSettings, readNode } from './config.ts';
import { type Environment, EnvParser } from './env-parser.ts';
import { explainInvalidUrl, type ListedNode, readNodes } from './node-list.ts';

/** The length of the member list digest, in characters. */
const DIGEST_LENGTH = 16;

/** Whether the environment configures a member or a read replica. */
export function isMember(environment: Environment): boolean {
  const parser = new EnvParser(environment);
  return parser.text('MEMBERS') !== null || parser.text('JOIN') !== null;
}

/**
 * Parses a member's or read replica's configuration. Throws a `ConfigError` that lists every
 * problem.
 */
export function readMemberConfig(environment: Environment, isTerminal: boolean) {
  const parser = new EnvParser(environment);
  const named = readNodes(parser, 'MEMBERS');
  const self = named.find(({ id }) => id === parser.text('NODE_ID'));
  // All nodes can share one environment: a node that is not in MEMBERS uses JOIN.
  const join = readJoin(parser, named, self !== undefined);
  const listed = join === null ? named : [];
  const addresses = named.map(({ id, url }) => ({ id, url }));
  const members = join === null ? addresses : [];
  // By default a member listens on the port of its own entry in MEMBERS.
  const defaults =
    join === null
      ? { port: self === undefined ? 8080 : parsePort(self.url), id: () => 'master' }
      : { port: 8081, id: (port: number) => `${hostname()}-${port}` };
  const node = readNode(parser, defaults, isTerminal);
  const others = members.filter(({ id }) => id !== node.nodeId);
  const nodes = join === null ? Math.max(1, members.length) : Number.POSITIVE_INFINITY;
  const master = readMasterSettings(parser, node.nodeId, others, nodes, 'majority');
  const timeoutMs = parser.value('ELECTION_TIMEOUT_MS');
  const secondaries = parser.text('SECONDARIES');
  if (secondaries !== null) {
    const rule = `must not be set together with ${join === null ? 'MEMBERS' : 'JOIN'}`;
    parser.addProblem('SECONDARIES', rule, secondaries);
  }
  if (join === null) checkMembers(parser, self !== undefined);
  if (!master.core.quorumAppend) {
    parser.addProblem('QUORUM_APPEND', 'must be true with MEMBERS or JOIN', 'false');
  }
  const membersText = canonicalText(listed);
  const core = capToElectionTimeout(master.core, timeoutMs);
  const digest = createHash('sha256').update(membersText).digest('base64url');
  const election: MembersConfig = {
    members,
    addresses,
    ownUrl: self?.url ?? join?.advertised ?? null,
    membersDigest: digest.slice(0, DIGEST_LENGTH),
    timeoutMs,
    heartbeatIntervalMs: core.heartbeat.intervalMs,
  };
  const faults = readFaults(parser, node.faultInjection);
  return parser.finish({ ...node, ...master, ...faults, core, election, membersText, join });
}

/**
 * Parses a read replica's join targets and advertised URL. Returns null if the node is not a read
 * replica.
 */
function readJoin(parser: EnvParser, named: readonly ListedNode[], isNamed: boolean) {
  const url = readOrigin(parser, 'JOIN');
  const advertised = readOrigin(parser, 'ADVERTISE_URL');
  if (isNamed || parser.text('JOIN') === null) return null;
  const urls = [url ?? [], ...named.map((entry) => entry.url)].flat();
  return { urls: [...new Set(urls)], advertised };
}

function readOrigin(parser: EnvParser, name: 'JOIN' | 'ADVERTISE_URL'): string | null {
  const text = parser.value(name);
  if (text === null) return null;
  const origin = parseOrigin(text);
  if (origin === null) parser.addProblem(name, explainInvalidUrl(text, ORIGIN_RULE), text);
  return origin;
}

/**
 * The member list as one line. It ignores order and scheme, so that a cluster can switch to TLS.
 */
function canonicalText(members: readonly ListedNode[]): string {
  const entries = members.map(({ id, address }) => `${id}=${new URL(`http://${address}`).origin}`);
  return entries.sort().join(',');
}

function checkMembers(parser: EnvParser, isListed: boolean): void {
  if (parser.text('DATA_DIR') === null) {
    parser.addProblem('DATA_DIR', 'must be set with MEMBERS: a member must persist its votes', '');
  }
  if (!isListed) {
    const rule = `must be a name in MEMBERS, which is ${redactCredentials(parser.text('MEMBERS') ?? '')}`;
    parser.addProblem('NODE_ID', rule, parser.text('NODE_ID') ?? '');
  }
}

/**
 * Caps the heartbeat interval and the peer timeouts, so that several heartbeats fit into one
 * election timeout.
 */
function capToElectionTimeout(core: MasterCore, timeoutMs: number): MasterCore {
  const cap = (ms: number, divisor: number) =>
    Math.max(1, Math.min(ms, Math.floor(timeoutMs / divisor)));
  return {
    ...core,
    heartbeat: {
      intervalMs: cap(core.heartbeat.intervalMs, 3),
      timeoutMs: cap(core.heartbeat.timeoutMs, 2),
    },
    recoveryTimeoutMs: cap(core.recoveryTimeoutMs, 2),
  };
}
