/**
 * An in-process node. It uses the same code and sockets as a child process, which takes a hundred
 * times as long to start. Tests of signals, data directories or terminals need `NodeProcess`.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { AddressInfo, Socket } from 'node:net';
import { MEMORY } from '../../../src/lib/core/log/journal.ts';
import { Replica } from '../../../src/lib/core/log/replica.ts';
import { createServer, type NodeServer } from '../../../src/lib/http/server/server.ts';
import type { Incarnation } from '../../../src/lib/launcher/node.ts';
import type { LogLine } from '../../../src/lib/launcher/server-process.ts';
import type { Entry, Environment } from '../../../src/lib/launcher/topology.ts';
import type { NodeDriver } from '../../../src/lib/runtime/driver.ts';
import { Logger } from '../../../src/lib/runtime/logging/logger.ts';
import { randomHashKey } from '../../../src/lib/runtime/random.ts';
import { buildRole, parseConfig } from '../../../src/lib/runtime/start.ts';
import { realPorts } from '../http/response-validation.ts';
import { urlAt } from './transport.ts';

/**
 * The libuv handle of a socket. The HTTP server reads from it directly, so `socket.pause()` has no
 * effect.
 */
function libuvHandle(socket: Socket): { readStop(): void; readStart(): void } | null {
  return (socket as unknown as { _handle: ReturnType<typeof libuvHandle> })._handle;
}

export class LocalNode implements Incarnation {
  readonly log: LogLine[] = [];
  readonly #logger: Logger;
  readonly #facts: object;
  readonly #driver: NodeDriver;
  readonly #server: NodeServer;
  readonly #address: { readonly port: number; readonly host: string };
  readonly #sockets = new Set<Socket>();
  #isPaused = false;
  #port = 0;

  constructor(entry: Entry, environment: Environment) {
    const env = Object.fromEntries(Object.entries(environment).map(([k, v]) => [k, String(v)]));
    const config = parseConfig(entry, env);
    const logger = new Logger(config.nodeId, config.logLevel, 'json', (line, onWritten) => {
      this.log.push(JSON.parse(line));
      onWritten();
    });
    const { driver, routes, facts } = buildRole(
      config,
      logger,
      new Replica(MEMORY, null, randomHashKey()),
    );
    this.#logger = logger;
    this.#facts = facts;
    this.#driver = driver;
    this.#server = createServer({ ...config, routes, logger, certificate: null });
    this.#address = config;
    this.#server.server.on('connection', (socket) => {
      this.#sockets.add(socket);
      socket.on('close', () => this.#sockets.delete(socket));
      if (this.#isPaused) libuvHandle(socket)?.readStop();
    });
  }

  get port(): number {
    return this.#port;
  }

  get url(): string {
    return urlAt(this.#port);
  }

  get isRunning(): boolean {
    return this.#server.server.listening;
  }

  events(event: string): LogLine[] {
    return this.log.filter((line) => line.event === event);
  }

  async listening(): Promise<this> {
    const { server } = this.#server;
    await once(server.listen(this.#address), 'listening');
    this.#port = (server.address() as AddressInfo).port;
    realPorts.add(this.#port);
    this.#logger.announce('listening', { url: this.url, port: this.#port, ...this.#facts });
    this.#driver.start();
    return this;
  }

  /**
   * Only a secondary can be paused in-process, because all its work is triggered by incoming data.
   */
  pause(): void {
    assert.equal(
      this.#driver.core.activeMaster,
      null,
      'only a master in a child process can be paused',
    );
    this.#isPaused = true;
    for (const socket of this.#sockets) libuvHandle(socket)?.readStop();
  }

  resume(): void {
    this.#isPaused = false;
    for (const socket of this.#sockets) libuvHandle(socket)?.readStart();
  }

  /** Stops the node like a crash: its connections break and its state is lost. */
  async stop(): Promise<void> {
    if (!this.isRunning) return;
    realPorts.delete(this.#port);
    this.#driver.close();
    const closed = once(this.#server.server, 'close');
    this.#server.server.close();
    this.#server.server.closeAllConnections();
    await closed;
  }
}
