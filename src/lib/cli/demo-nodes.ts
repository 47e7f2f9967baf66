/**
 * Supervises the nodes of `replicated-log demo`. Each node runs in its own session, so Ctrl-C
 * reaches only this process, which then shuts them down in order. If this process is killed, the
 * nodes stop when their IPC channel closes. A node that exits is restarted.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { ReplicatedLogClient } from '../../client.ts';
import { areAllNodesUp } from '../launcher/cluster-health.ts';
import { Launcher, nameNodes } from '../launcher/launcher.ts';
import type { ClusterNode } from '../launcher/node.ts';
import { ServerProcess } from '../launcher/server-process.ts';
import { type Entry, type Environment, FIXED_MASTER } from '../launcher/topology.ts';
import { handleSignals } from '../server/runtime/process/signals.ts';
import { DemoLog } from './demo-log.ts';
import { CommandError, EXIT, note } from './errors.ts';

/** The delay before a node is restarted, in ms. */
const RESTART_DELAY_MS = 3000;
/** The interval of readiness polls at startup, in ms. */
const READY_POLL_MS = 50;
/** After how long a slow startup is reported, in ms. */
const SLOW_START_MS = 10_000;

/** The master is first. */
const NAMES = nameNodes(3, false);

export class DemoNodes {
  /** The parent of the nodes' directories; null if the logs are in memory. */
  readonly dataDir = process.env.DATA_DIR?.trim() || null;
  readonly #launcher: Launcher<ServerProcess> = new Launcher({
    runtime: { spawn: (entry, environment) => this.#spawn(entry, environment) },
    disks: this.dataDir ?? false,
  });
  #supervisors: Promise<void>[] = [];
  readonly #log = new DemoLog(NAMES);
  #isReady = false;
  #isStopping = false;

  /** Starts a master on this port and two secondaries on the next two. */
  async start(port: number): Promise<void> {
    for (const [index, name] of NAMES.entries())
      await this.#launcher.add(name, { port: port + index });
    this.#supervisors = this.#launcher.nodes.map((node) => this.#supervise(node));
    // Ends the line on which the terminal has echoed ^C.
    process.once('SIGINT', () => process.stderr.isTTY && process.stderr.write('\n'));
    handleSignals({ stop: () => this.#stop(), forceExit: () => this.#stopAll() });
  }

  /** The URLs of the nodes, the master first. */
  get urls(): string[] {
    return this.#launcher.urls;
  }

  /**
   * Resolves when the master reports all nodes up. If startup is slow, prints the nodes' logs to show why.
   */
  async ready(): Promise<void> {
    const client = new ReplicatedLogClient({ nodes: this.urls.slice(0, 1) });
    const isOk = async () => {
      const health = await client.health().catch(() => null);
      return health?.role === 'master' && areAllNodesUp(health);
    };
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

  async #supervise(node: ClusterNode<ServerProcess>): Promise<void> {
    while (!this.#isStopping) {
      const code = await node.spawn().exited();
      if (this.#isStopping) return;
      const exitText = `${node.id} exited (${node.process.exitStatus})`;
      if (!this.#isReady) {
        this.#stop();
        this.#log.begin([node.id]);
        // The code is negative if the process could not be spawned.
        const exitCode = code !== null && code > 0 ? code : EXIT.unavailable;
        throw new CommandError(`${exitText}, so the demo cannot start`, exitCode);
      }
      note(`${exitText}; restarting it in ${RESTART_DELAY_MS / 1000} s`);
      await sleep(RESTART_DELAY_MS);
    }
  }

  #spawn(entry: Entry, settings: Environment): ServerProcess {
    const { FAULT_INJECTION, LOG_FORMAT, LOG_LEVEL } = process.env;
    const environment = {
      ...process.env,
      HOST: '127.0.0.1',
      MEMBERS: '',
      TLS_CERT_FILE: '',
      TLS_KEY_FILE: '',
      DATA_DIR: '',
      ...settings,
      MASTER_URL: this.urls[0],
      // Lets the web UI inject faults into the secondaries.
      FAULT_INJECTION: FAULT_INJECTION || 'true',
      LOG_FORMAT: LOG_FORMAT || (process.stderr.isTTY ? 'pretty' : 'json'),
      // Logs each step of a message's way through the cluster.
      LOG_LEVEL: LOG_LEVEL || 'debug',
    };
    const [, script] = process.argv as [string, string];
    return new ServerProcess({
      command: [process.execPath, ...process.execArgv, script, entry],
      environment,
      isSupervised: true,
      stderr: 'inherit',
      onLine: (text) => this.#log.add(String(settings.NODE_ID), text),
    });
  }

  /** Stops the master first, so that it can finish replicating, and then the secondaries. */
  #stop(): void {
    this.#isStopping = true;
    const master = this.#launcher.node(FIXED_MASTER);
    master.stop().then(() => this.#stopAll());
  }

  #stopAll(): void {
    for (const node of this.#launcher.awake) node.stop();
  }
}
