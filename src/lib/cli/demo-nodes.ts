/**
 * Supervises the nodes of `replicated-log demo`. Each node runs in its own session, so Ctrl-C
 * reaches only this process, which then shuts them down in order. If this process is killed, the
 * nodes stop when their IPC channel closes. A node that exits is restarted.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { ReplicatedLogClient } from '../../client.ts';
import { handleSignals } from '../runtime/process/signals.ts';
import { DemoLog } from './demo-log.ts';
import { CommandError, EXIT, note } from './errors.ts';

/** The delay before a node is restarted, and the interval of readiness polls at startup, in ms. */
const [RESTART_DELAY_MS, READY_POLL_MS] = [3000, 50];
/** After how long a slow startup is reported, in ms. */
const SLOW_START_MS = 10_000;

interface DemoNode {
  readonly name: string;
  readonly port: number;
}

/** The master is first. */
const NAMES = ['master', 's1', 's2'];

export class DemoNodes {
  readonly #nodes: readonly DemoNode[];
  readonly #running = new Map<string, ChildProcess>();
  readonly #supervisors: Promise<void>[];
  readonly #log = new DemoLog(NAMES);
  #isReady = false;
  #isStopping = false;

  /** Starts a master on this port and two secondaries on the next two. */
  constructor(port: number) {
    this.#nodes = NAMES.map((name, index) => ({ name, port: port + index }));
    this.#supervisors = this.#nodes.map((node) => this.#supervise(node));
    // Ends the line on which the terminal has echoed ^C.
    process.once('SIGINT', () => process.stderr.isTTY && process.stderr.write('\n'));
    handleSignals({ stop: () => this.#stop(), forceExit: () => this.#stopAll() });
  }

  /** The URLs of the nodes, the master first. */
  get urls(): string[] {
    return this.#nodes.map(urlOf);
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

  async #supervise(node: DemoNode): Promise<void> {
    while (!this.#isStopping) {
      const child = this.#start(node);
      this.#running.set(node.name, child);
      // `close` fires after the last output, which explains the exit, has been read.
      const [code, signal] = await once(child, 'close');
      this.#running.delete(node.name);
      if (this.#isStopping) return;
      const exitText = `${node.name} exited (${signal ?? code})`;
      if (!this.#isReady) {
        this.#stop();
        this.#log.begin([node.name]);
        throw new CommandError(`${exitText}, so the demo cannot start`, code || EXIT.unavailable);
      }
      note(`${exitText}; restarting it in ${RESTART_DELAY_MS / 1000} s`);
      await sleep(RESTART_DELAY_MS);
    }
  }

  #start({ name, port }: DemoNode): ChildProcess {
    const { FAULT_INJECTION, LOG_FORMAT, LOG_LEVEL } = process.env;
    const folder = process.env.DATA_DIR?.trim();
    const [, ...secondaries] = this.#nodes;
    const env = {
      ...process.env,
      HOST: '127.0.0.1',
      PORT: String(port),
      NODE_ID: name,
      MEMBERS: '',
      TLS_CERT_FILE: '',
      TLS_KEY_FILE: '',
      SECONDARIES: secondaries.map((node) => `${node.name}=${urlOf(node)}`).join(),
      MASTER_URL: this.urls[0],
      DATA_DIR: folder ? join(folder, name) : '',
      // Lets the web UI inject faults into the secondaries.
      FAULT_INJECTION: FAULT_INJECTION || 'true',
      LOG_FORMAT: LOG_FORMAT || (process.stderr.isTTY ? 'pretty' : 'json'),
      // Logs each step of a message's way through the cluster.
      LOG_LEVEL: LOG_LEVEL || 'debug',
    };
    const [, script] = process.argv as [string, string];
    const command = name === 'master' ? 'master' : 'secondary';
    const child = spawn(process.execPath, [...process.execArgv, script, command], {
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
    const master = this.#running.get('master');
    if (master === undefined) this.#stopAll();
    else master.once('exit', () => this.#stopAll()).kill('SIGTERM');
  }

  #stopAll(): void {
    for (const child of this.#running.values()) child.kill('SIGTERM');
  }
}

function urlOf({ port }: DemoNode): string {
  return `http://127.0.0.1:${port}`;
}
