/**
 * Parses the configuration from environment variables and validates all of it before the node
 * starts.
 */

import type { WriteConcern } from '../core/concerns/write-concern.ts';
import type { Faults } from '../core/faults.ts';
import type { MasterConfig } from '../core/master-ports.ts';
import { readCertificateFiles } from './certificate.ts';
import { checkNodeId, checkPort, hasPath, itemsOf, NO_PATH, readNodes } from './node-list.ts';
import { readDataDirectory } from './paths.ts';
import { type Environment, Reader } from './reader.ts';
import { CLUSTER_TOKEN_LENGTH_MIN, type SettingName } from './settings.ts';

/** sysexits.h EX_CONFIG. */
export const EXIT_CONFIG = 78;

export const NO_FAULTS: Faults = { delayMs: 0, errorRate: 0, errorAfterApplyRate: 0 };

/** The settings common to all nodes. */
export type NodeConfig = Readonly<ReturnType<typeof readNode>>;

/**
 * The core's master configuration, without the values that are generated per incarnation or per
 * election.
 */
export type MasterCore = Omit<
  MasterConfig,
  'writer' | 'newLogId' | 'election' | 'isElection' | 'handover' | 'handedOverBy'
>;

/** Parses a master's configuration. Throws a `ConfigError` that lists every problem. */
export function readMasterConfig(environment: Environment, isTerminal: boolean) {
  const reader = new Reader(environment);
  const node = readNode(reader, { port: 8080, id: () => 'master' }, isTerminal);
  const secondaries = readNodes(reader, 'SECONDARIES');
  const namesake = secondaries.find(({ id }) => id === node.nodeId);
  if (namesake !== undefined) {
    reader.problem('SECONDARIES', `must not use the master's own NODE_ID as a name`, namesake.text);
  }
  // Count invalid entries too, so that a bad entry does not cause a second error about DEFAULT_W.
  const nodes = itemsOf(reader, 'SECONDARIES').length + 1;
  const peers = secondaries.map(({ id, url }) => ({ id, url }));
  return reader.finish({
    ...node,
    ...readMasterSettings(reader, node.nodeId, peers, nodes, 'all'),
  });
}

/** Parses the settings of a node that is, or can become, the master. */
export function readMasterSettings(
  reader: Reader,
  nodeId: string,
  secondaries: MasterCore['secondaries'],
  nodes: number,
  defaultW: WriteConcern,
) {
  const [suspectedAfterMisses, unhealthyAfterMisses] = readOrdered(
    reader,
    'SUSPECTED_AFTER_MISSES',
    'UNHEALTHY_AFTER_MISSES',
  );
  const [backoffBaseMs, backoffMaxMs] = readOrdered(reader, 'BACKOFF_BASE_MS', 'BACKOFF_MAX_MS');
  const core: MasterCore = {
    nodeId,
    secondaries,
    quorumAppend: reader.value('QUORUM_APPEND'),
    heartbeat: {
      intervalMs: reader.value('HEARTBEAT_INTERVAL_MS'),
      timeoutMs: reader.value('HEARTBEAT_TIMEOUT_MS'),
    },
    failureDetector: { suspectedAfterMisses, unhealthyAfterMisses },
    recoveryTimeoutMs: reader.value('RECOVERY_TIMEOUT_MS'),
    replicationTimeoutMs: reader.value('REPLICATION_TIMEOUT_MS'),
    backoffBaseMs,
    backoffMaxMs,
    logBytesMax: reader.value('MAX_LOG_BYTES'),
    retention: {
      messages: reader.value('RETAIN_MESSAGES'),
      bytes: reader.value('RETAIN_BYTES'),
      ms: reader.value('RETAIN_MS'),
    },
    waitingMax: reader.value('MAX_WAITING'),
    readerGoneMs: reader.value('READER_GONE_MS'),
  };
  const messageBytesMax = reader.value('MAX_MESSAGE_BYTES');
  return { core, defaultW: readDefaultW(reader, nodes, defaultW), messageBytesMax };
}

/** Parses a secondary's configuration. Throws a `ConfigError` that lists every problem. */
export function readSecondaryConfig(environment: Environment, isTerminal: boolean) {
  const reader = new Reader(environment);
  const node = readNode(reader, { port: 8081, id: (port) => `secondary-${port}` }, isTerminal);
  const masterUrl = reader.value('MASTER_URL');
  if (masterUrl !== null && !/^https?:\/\/[^\s/]+\/?$/.test(masterUrl)) {
    const rule = "must be the master's http://host:port as browsers reach it";
    reader.problem('MASTER_URL', hasPath(masterUrl) ? NO_PATH : rule, masterUrl);
  }
  return reader.finish({ ...node, masterUrl, ...readFaults(reader, node.faultInjection) });
}

/** Parses the settings common to all nodes. `defaults` depends on the kind of node. */
export function readNode(
  reader: Reader,
  defaults: { readonly port: number; readonly id: (port: number) => string },
  isTerminal: boolean,
) {
  const port = reader.value('PORT', defaults.port);
  checkPort(reader, 'PORT', port);
  const nodeId = reader.value('NODE_ID', defaults.id(port));
  checkNodeId(reader, 'NODE_ID', nodeId);
  const host = reader.value('HOST');
  if (/[\s/]/.test(host)) reader.problem('HOST', 'must be an address or a host name', host);
  return {
    host,
    port,
    nodeId,
    ...readDataDirectory(reader),
    fsync: reader.value('FSYNC'),
    clusterToken: reader.token('CLUSTER_TOKEN', CLUSTER_TOKEN_LENGTH_MIN),
    apiToken: reader.token('API_TOKEN', 1),
    keepAliveTimeoutMs: reader.value('KEEP_ALIVE_TIMEOUT_MS'),
    tls: readCertificateFiles(reader),
    logLevel: reader.value('LOG_LEVEL'),
    logFormat: reader.value('LOG_FORMAT', isTerminal ? 'pretty' : 'json'),
    startedBy: reader.value('STARTED_BY'),
    faultInjection: reader.value('FAULT_INJECTION'),
  };
}

function readDefaultW(reader: Reader, nodes: number, fallback: WriteConcern): WriteConcern {
  const text = reader.value('DEFAULT_W', String(fallback)).toLowerCase();
  if (text === 'all' || text === 'majority') return text;
  const w = /^[0-9]{1,9}$/.test(text) ? Number(text) : 0;
  if (w < 1) reader.problem('DEFAULT_W', 'must be a positive integer, majority or all', text);
  else if (w > nodes) {
    reader.problem(
      'DEFAULT_W',
      `must be at most ${nodes}, the number of nodes in the cluster`,
      text,
    );
  }
  return w;
}

/**
 * Parses the fault injection settings of a node that receives frames. A null seed means a random
 * seed.
 */
export function readFaults(reader: Reader, isInjected: boolean) {
  const faults: Faults = {
    delayMs: reader.value('FAULT_DELAY_MS'),
    errorRate: reader.value('FAULT_ERROR_RATE'),
    errorAfterApplyRate: reader.value('FAULT_ERROR_AFTER_APPLY_RATE'),
    ...(reader.value('FAULT_REORDER') ? { reorder: true } : {}),
  };
  return { faults: isInjected ? faults : NO_FAULTS, faultSeed: reader.value('FAULT_SEED') };
}

/** Parses two numeric settings and checks that `lower` <= `upper`. */
function readOrdered(reader: Reader, lower: SettingName, upper: SettingName): [number, number] {
  const [low, high] = [Number(reader.value(lower)), Number(reader.value(upper))];
  if (low > high) reader.problem(upper, `must be at least ${lower}, which is ${low}`, String(high));
  return [low, high];
}
