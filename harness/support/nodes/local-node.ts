/**
 * An in-process node. It uses the same code and sockets as a child process, which takes a hundred
 * times as long to start. It has no scrubber, and even a kill closes its storage cleanly, so tests
 * of crashes, damage, signals, exit codes and memory need `NodeProcess`.
 */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { AddressInfo, Socket } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Incarnation } from '../../../src/lib/launcher/node.ts';
import type { LogLine } from '../../../src/lib/launcher/server-process.ts';
import type { Entry, Environment } from '../../../src/lib/launcher/topology.ts';
import { ConsumerReplica } from '../../../src/lib/server/consumers/table/replica.ts';
import { MEMORY } from '../../../src/lib/server/core/log/journal.ts';
import type { NodeEffects } from '../../../src/lib/server/core/node-ports.ts';
import { createServer, type NodeServer } from '../../../src/lib/server/http/inbound/server.ts';
import type { NodeDriver } from '../../../src/lib/server/runtime/driver.ts';
import { Logger } from '../../../src/lib/server/runtime/logging/logger.ts';
import { DRAIN_MS } from '../../../src/lib/server/runtime/process/lifecycle.ts';
import { randomHashKey } from '../../../src/lib/server/runtime/random.ts';
import { buildRole, parseConfig } from '../../../src/lib/server/runtime/start.ts';
import { serveTokensFile } from '../../../src/lib/server/runtime/tokens-file.ts';
import type { Storage } from '../../../src/lib/server/storage/storage.ts';
import { realPorts } from '../http/response-validation.ts';
import { openLocalStorage } from './local-storage.ts';
import { urlAt } from './transport.ts';

/**
 * The libuv handle of a socket. The HTTP server reads from it directly, so `socket.pause()` has no
 * effect.
 */
function libuvHandle(socket: Socket): { readStop(): void; readStart(): void } | null {
  return (socket as unknown as { _handle: ReturnType<typeof libuvHandle> })._handle;
}

/** Replaces the requests of a stopped node, whose core still gets the responses to earlier ones. */
const NO_REQUESTS: Partial<NodeEffects> = {
  openStream() {},
  sendHeartbeat() {},
  fetchLog() {},
  fetchTable() {},
  probe() {},
};

interface Parts {
  readonly server: NodeServer['server'];
  readonly driver: NodeDriver;
  readonly storage: Storage | null;
}

export class LocalNode implements Incarnation {
  readonly log: LogLine[] = [];
  readonly #config: ReturnType<typeof parseConfig>;
  readonly #sockets = new Set<Socket>();
  /** Null until `listening` is called. */
  #started: Promise<void> | null = null;
  /** Null until the storage is open. */
  #parts: Parts | null = null;
  #closed: Promise<void> | null = null;
  #isStopping = false;
  #hasStopped = false;
  #isPaused = false;
  #port = 0;

  constructor(entry: Entry, environment: Environment) {
    const env = Object.fromEntries(Object.entries(environment).map(([k, v]) => [k, String(v)]));
    this.#config = parseConfig(entry, env);
  }

  get port(): number {
    return this.#port;
  }

  get url(): string {
    return urlAt(this.#port);
  }

  get isRunning(): boolean {
    return this.#parts?.server.listening ?? false;
  }

  events(event: string): LogLine[] {
    return this.log.filter((line) => line.event === event);
  }

  async listening(): Promise<this> {
    this.#started ??= this.#start();
    await this.#started;
    return this;
  }

  async #start(): Promise<void> {
    const config = this.#config;
    const logger = new Logger(config.nodeId, config.logLevel, 'json', (line, onWritten) => {
      if (!this.#hasStopped) this.log.push(JSON.parse(line));
      onWritten();
    });
    const storage = await openLocalStorage(config, logger, () => driver.synced());
    const { journal = MEMORY, restored = null } = storage ?? {};
    const replica = new ConsumerReplica(journal, restored, randomHashKey());
    const { driver, routes, pages, facts, onListening } = buildRole(config, logger, replica);
    const node = createServer({
      ...config,
      routes,
      isAllowedOrigin: (req) => pages.isAllowed(req),
      logger,
      certificate: null,
    });
    if (config.tokensFile !== null) void serveTokensFile(config.tokensFile, node, driver, logger);
    const { server } = node;
    this.#parts = { server, driver, storage };
    server.on('connection', (socket) => {
      this.#sockets.add(socket);
      socket.on('close', () => this.#sockets.delete(socket));
      if (this.#isPaused) libuvHandle(socket)?.readStop();
    });
    await once(server.listen(config.port, config.host), 'listening');
    this.#port = (server.address() as AddressInfo).port;
    realPorts.add(this.#port);
    logger.announce('listening', { url: this.url, port: this.#port, ...facts });
    onListening(this.#port);
    driver.start();
  }

  /**
   * Only the secondary of a fixed master can be paused in-process, because all its work is triggered
   * by incoming data.
   */
  pause(): void {
    assert.equal(this.#config.core, null, 'a master or a member must be a process to be paused');
    this.#isPaused = true;
    for (const socket of this.#sockets) libuvHandle(socket)?.readStop();
  }

  resume(): void {
    this.#isPaused = false;
    for (const socket of this.#sockets) libuvHandle(socket)?.readStart();
  }

  /**
   * Breaks the node's connections. Except for SIGKILL or a second call, a node with a disk first
   * transfers leadership and lets waiting clients finish.
   */
  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    // `listening` reports a failed start.
    if (!this.isRunning) await this.#started?.catch(() => {});
    const parts = this.#parts;
    if (parts === null) return;
    const isGraceful = signal !== 'SIGKILL' && parts.storage !== null && !this.#isStopping;
    this.#isStopping = true;
    if (isGraceful) {
      this.resume();
      // A second call closes the driver, which then never ends a leadership transfer.
      const { driver } = parts;
      await Promise.race([driver.drain(DRAIN_MS), once(driver.stopping, 'abort')]);
      // Responses are written at the end of a turn.
      await nextTurn();
    }
    this.#closed ??= this.#close(parts);
    await this.#closed;
  }

  async #close({ server, driver, storage }: Parts): Promise<void> {
    realPorts.delete(this.#port);
    driver.close();
    Object.assign(driver, NO_REQUESTS);
    const closed = once(server, 'close');
    server.close();
    server.closeAllConnections();
    await closed;
    // `fetch` must drop its idle connections before the port is reused. It reads their end in the
    // next whole turn of the event loop, and closes them in the one after.
    for (let turn = 0; turn < 3; turn += 1) await nextTurn();
    await storage?.close();
    this.#hasStopped = true;
  }
}
