/**
 * Supervises the nodes of `replicated-log demo`. Each node runs in its own session, so Ctrl-C
 * reaches only this process, which then shuts them down in order. If this process is killed, the
 * nodes stop when their IPC channel closes. A node that exits is restarted.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { ReplicatedLogClient } from '../../client.ts';
import { configureNode, FIXED_MASTER, type Topology } from '../launcher/topology.ts';
import { handleSignals } from '../runtime/process/signals.ts';
import { DemoLog } from './demo-log.ts';
import { CommandError, EXIT, note } from './errors.ts';

/** The delay before a node is restarted, in ms. */
const RESTART_DELAY_MS = 3000;
/** The interval of readiness polls at startup, in ms. */
const READY_POLL_MS = 50;
/** After how long a slow startup is reported, in ms. */
const SLOW_START_MS = 10_000;

/** The master is first. */
const NAMES = [FIXED_MASTER, 's1', 's2'];

export class DemoNodes {
  readonly #topology: Topology;
  readonly #running = new Map<string, ChildProcess>();
  readonly #supervisors: Promise<void>[];
  readonly #log = new DemoLog(NAMES);
  #isReady = false;
  #isStopping = false;

  /** Starts a master on this port and two secondaries on the next two. */
  constructor(port: number) {
    this.#topology = {
      hasElections: false,
      members: NAMES,
      directory: process.env.DATA_DIR?.trim() || null,
      peerUrl: (name) => `http://127.0.0.1:${port + NAMES.indexOf(name)}`,
    };
    this.#supervisors = NAMES.map((name, index) => this.#supervise(name, port + index));
    // Ends the line on which the terminal has echoed ^C.
    process.once('SIGINT', () => process.stderr.isTTY && process.stderr.write('\n'));
    handleSignals({ stop: () => this.#stop(), forceExit: () => this.#stopAll() });
  }

  /** The URLs of the nodes, the master first. */
  get urls(): string[] {
    return NAMES.map(this.#topology.peerUrl);
  }

  /**
   * Resolves when the master reports `ok`. If startup is slow, prints the nodes' logs to show why.
   */
  async ready(): Promise<void> {
    const client = new ReplicatedLogClient({ nodes: this.urls.slice(0, 1) });
    const isOk = async () => (await client.health().catch(() => null))?.status === 'ok';
    const slow = setTimeout(() => {
      note('the nodes are not ready yet; their logs follow:');
      this.#log.begin(NAMES);
    }, SLOW_START_MS);
    while (!(await isOk())) await sleep(READY_POLL_MS);
    clearTimeout(slow);
    this.#log.begin([]);
    this.#isReady = true;
  }

  /**
   * Resolves when all nodes have stopped after a signal. Rejects if a node exits before the cluster
   * is ready.
   */
  async stopped(): Promise<void> {
    await Promise.all(this.#supervisors);
  }

  async #supervise(name: string, port: number): Promise<void> {
    while (!this.#isStopping) {
      const child = this.#start(name, port);
      this.#running.set(name, child);
      // `close` fires after the last output, which explains the exit, has been read.
      const [code, signal] = await once(child, 'close');
      this.#running.delete(name);
      if (this.#isStopping) return;
      const exitText = `${name} exited (${signal ?? code})`;
      if (!this.#isReady) {
        this.#stop();
        this.#log.begin([name]);
        throw new CommandError(`${exitText}, so the demo cannot start`, code || EXIT.unavailable);
      }
      note(`${exitText}; restarting it in ${RESTART_DELAY_MS / 1000} s`);
      await sleep(RESTART_DELAY_MS);
    }
  }

  #start(name: string, port: number): ChildProcess {
    const { FAULT_INJECTION, LOG_FORMAT, LOG_LEVEL } = process.env;
    const { entry, environment } = configureNode(this.#topology, name, port);
    const env = {
      ...process.env,
      HOST: '127.0.0.1',
      MEMBERS: '',
      TLS_CERT_FILE: '',
      TLS_KEY_FILE: '',
      DATA_DIR: '',
      ...environment,
      MASTER_URL: this.urls[0],
      // Lets the web UI inject faults into the secondaries.
      FAULT_INJECTION: FAULT_INJECTION || 'true',
      LOG_FORMAT: LOG_FORMAT || (process.stderr.isTTY ? 'pretty' : 'json'),
      // Logs each step of a message's way through the cluster.
      LOG_LEVEL: LOG_LEVEL || 'debug',
    };
    const [, script] = process.argv as [string, string];
    const child = spawn(process.execPath, [...process.execArgv, script, entry], {
      env,
      detached: true,
      stdio: ['ignore', 'pipe', 'inherit', 'ipc'],
    });
    if (child.stdout !== null) this.#log.follow(name, child.stdout);
    return child;
  }

  /** Stops the master first, so that it can finish replicating, and then the secondaries. */
  #stop(): void {
    this.#isStopping = true;
    const master = this.#running.get(FIXED_MASTER);
    if (master === undefined) this.#stopAll();
    else master.once('exit', () => this.#stopAll()).kill('SIGTERM');
  }

  #stopAll(): void {
    for (const child of this.#running.values()) child.kill('SIGTERM');
  }
}
