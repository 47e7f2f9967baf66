/** A node as a process: start, listen, stop by signal, exit codes. */
import type { AddressInfo } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ClusterPages } from '../api/cluster-pages.ts';
import { Replica } from '../core/log/replica.ts';
import { isLoopback } from '../http/loopback.ts';
import { createServer, type NodeServer, type Route, useCertificate } from '../http/server.ts';
import { isSystemError } from '../storage/disk.ts';
import { keepRenewed } from './certificate.ts';
import { EXIT_CONFIG, type NodeConfig } from './config.ts';
import type { NodeDriver } from './driver.ts';
import { Logger } from './logger.ts';
import { type NodeStorage, storageOrExit } from './node-storage.ts';
import { printableJson } from './printable.ts';
import { drawHashKey } from './random.ts';
import { handleSignals, obeyNohup } from './signals.ts';
import { keepYoungObjectsApart } from './young-objects.ts';

/** How long a stopping node lets clients wait or read on, in ms. */
export const DRAIN_MS = 5000;
/** How long it waits then for the reader of its log, in ms. */
const LAST_LINES_MS = 1000;
/** sysexits.h EX_SOFTWARE. */
const EXIT_DEFECT = 70;

/** Prints each problem on stderr, and exits with 78. */
export function exitMisconfigured(...problems: string[]): never {
  for (const problem of problems) process.stderr.write(`configuration: ${problem}\n`);
  process.exit(EXIT_CONFIG);
}

/** The parts of a process that depend on its role. */
export interface NodeRole {
  readonly driver: NodeDriver;
  readonly routes: readonly Route[];
  /** The pages that may ask this node besides its own. */
  readonly pages: ClusterPages;
  /** Further fields of the log line `listening`. */
  readonly facts: object;
  /** Called when the node listens, with its port. */
  readonly onListening: (port: number) => void;
}

/** Starts a node: opens its storage, begins its role, and serves the routes until a signal stops the process. */
export async function startNode(
  config: NodeConfig & { readonly membersText?: string },
  begin: (logger: Logger, replica: Replica) => NodeRole,
): Promise<void> {
  keepYoungObjectsApart();
  const logger = new Logger(config.nodeId, config.logLevel, config.logFormat);
  const survive = endOnDefects(logger);
  obeyNohup();
  const storage = await storageOrExit(config, logger, () => driver.synced());
  const replica = new Replica(storage.journal, storage.restored, drawHashKey());
  const { driver, routes, pages, facts, onListening } = begin(logger, replica);
  const node = createServer({
    ...config,
    routes,
    isPermittedPage: (req) => pages.hasSent(req),
    logger,
    certificate: config.tls?.certificate ?? null,
  });
  const look =
    config.tls && keepRenewed(config.tls, logger, (pair) => useCertificate(node.server, pair));
  obeySignals(node, logger, driver, storage, () => look?.(true));
  listen(node, config, logger, facts, (port) => {
    survive();
    onListening(port);
  });
  driver.start();
}

/** Listens, logs a line when it does, and calls `onListening`; exits with 78 or 1 if the address is not available. */
function listen(
  { server }: NodeServer,
  config: NodeConfig,
  logger: Logger,
  fields: object,
  onListening: (port: number) => void,
): void {
  const { host, port, clusterToken, tls } = config;
  server.once('error', (error: NodeJS.ErrnoException) => {
    // An address that this machine does not have is an error of the configuration; an address in use is not.
    if (error.code !== 'EADDRINUSE' && error.code !== 'EACCES') {
      const problem = `HOST must be an address of this machine (${error.code})`;
      exitMisconfigured(`${problem}; got ${printableJson(host)}`);
    }
    logger.error('listen-failed', { host, port, reason: error.message });
    process.exit(1);
  });
  server.listen(port, host, () => {
    const { port: actual } = server.address() as AddressInfo;
    const name = host.includes(':') ? `[${host}]` : host;
    const url = `${tls === null ? 'http' : 'https'}://${name}:${actual}`;
    logger.announce('listening', { url, port: actual, ...fields });
    if (clusterToken === null && !isLoopback(host)) {
      logger.warn('no-cluster-token', {
        host,
        advice:
          'ANYONE WHO REACHES THIS ADDRESS CAN WRITE TO THE LOG: set CLUSTER_TOKEN on all nodes',
      });
    }
    onListening(actual);
  });
}

/** Told to stop, drains the driver, closes server and storage, and exits with 0. Told again, exits with 1 at once. */
function obeySignals(
  { server, connections }: NodeServer,
  logger: Logger,
  driver: NodeDriver,
  storage: NodeStorage,
  renew: () => void,
): void {
  const stop = async (signal: NodeJS.Signals) => {
    logger.info('stopping', { signal });
    const deadline = sleep(DRAIN_MS);
    await driver.drain(DRAIN_MS);
    driver.close();
    server.close();
    // `closeIdleConnections()` of node takes a connection that never asked anything for busy.
    await Promise.race([connections.idle(), deadline]);
    server.closeAllConnections();
    // The storage is closed last, because requests may write until now.
    await storage.close();
    logger.info('stopped');
  };
  const exit = async (exitCode: number) => {
    await logger.written(LAST_LINES_MS);
    process.exit(exitCode);
  };
  const fail = (error: unknown) => {
    logger.error('defect', { stack: stackOf(error) });
    return exit(EXIT_DEFECT);
  };
  handleSignals({
    stop: (signal) => stop(signal).then(() => exit(0), fail),
    endNow: () => process.exit(1),
    renew,
  });
}

/**
 * Ends the process at an error that nothing expects, until the function that it returns is called. From then on such an
 * error is logged as a defect, and the process lives on: it may hold the only copy of a message. Its state is still
 * consistent, because every step of the core checks before it changes anything.
 */
function endOnDefects(logger: Logger): () => void {
  let report: (error: unknown) => void = endFailedStart;
  process.on('uncaughtException', (error) => report(error));
  process.on('unhandledRejection', (error) => report(error));
  // A closed pipe for the log must not end the node.
  process.stdout.on('error', () => {});
  return () => {
    report = (error) => logger.error('defect', { stack: stackOf(error) });
  };
}

/** Ends the process of a node that cannot start for a reason that nothing has expected. */
export function endFailedStart(error: unknown): never {
  const reason = isSystemError(error) ? (error as Error).message : `a defect: ${stackOf(error)}`;
  process.stderr.write(`the node cannot start: ${reason}\n`);
  process.exit(EXIT_DEFECT);
}

function stackOf(error: unknown): string {
  return error instanceof Error ? (error.stack ?? error.message) : String(error);
}
