/** A node of a local cluster. It keeps its id, port and data directory across restarts. */
import { rmSync } from 'node:fs';
import type { LogLine } from './server-process.ts';
import type { Entry, Environment } from './topology.ts';

/** A node from one start to its exit; usually a `ServerProcess`. */
export interface Incarnation {
  readonly url: string;
  readonly port: number;
  readonly isRunning: boolean;
  readonly log: readonly LogLine[];
  /** The log lines so far that have this event. */
  events(event: string): LogLine[];
  /** Resolves when the node listens. */
  listening(): Promise<this>;
  /** Suspends the node: its connections stay open, but it does not respond until `resume`. */
  pause(): void;
  resume(): void;
  /** Resolves when the node has exited; a process resolves with its exit code. */
  stop(signal?: NodeJS.Signals): Promise<unknown>;
}

/** Decides which code a node runs, and how: for example with Bun, or from an earlier release. */
export interface Runtime<Process extends Incarnation> {
  spawn(entry: Entry, environment: Environment): Process;
}

/** What a node needs from its cluster. */
export interface NodeOwner {
  url(port: number): string;
  directory(id: string): string;
  configure(id: string, port: number): { entry: Entry; environment: Environment };
}

export class ClusterNode<Process extends Incarnation> {
  readonly id: string;
  /** The port of the next incarnations. */
  port: number;
  /** The runtime of the next incarnations. */
  runtime: Runtime<Process>;
  readonly #cluster: NodeOwner;
  readonly #incarnations: Process[] = [];
  #isPaused = false;

  constructor(cluster: NodeOwner, id: string, port: number, runtime: Runtime<Process>) {
    this.#cluster = cluster;
    this.id = id;
    this.port = port;
    this.runtime = runtime;
  }

  get url(): string {
    return this.#cluster.url(this.port);
  }

  /** The data directory. Throws if the cluster has no disks. */
  get directory(): string {
    return this.#cluster.directory(this.id);
  }

  /** All incarnations, the current one last. */
  get incarnations(): readonly Process[] {
    return this.#incarnations;
  }

  /** The current or last incarnation. The node must have been started. */
  get process(): Process {
    return this.#incarnations.at(-1) as Process;
  }

  get isRunning(): boolean {
    return this.#incarnations.length > 0 && this.process.isRunning;
  }

  /** Whether the node is running and not paused. */
  get isAwake(): boolean {
    return this.isRunning && !this.#isPaused;
  }

  /** Begins an incarnation, which may exit before it listens. The arguments apply only to it. */
  spawn(overrides: Environment = {}, runtime = this.runtime): Process {
    const { entry, environment } = this.#cluster.configure(this.id, this.port);
    this.#isPaused = false;
    this.#incarnations.push(runtime.spawn(entry, { ...environment, ...overrides }));
    return this.process;
  }

  /** Like `spawn`, but waits until the node listens. */
  async start(overrides: Environment = {}, runtime = this.runtime): Promise<Process> {
    return this.spawn(overrides, runtime).listening();
  }

  /** Kills the node if it is running, and starts it again. */
  async restart(overrides: Environment = {}): Promise<Process> {
    if (this.isRunning) await this.kill();
    return this.start(overrides);
  }

  /** Stops the node gracefully; an elected master transfers leadership first. */
  stop(): Promise<unknown> {
    this.#isPaused = false;
    return this.process.stop();
  }

  /** Kills the node, as if its machine had failed. */
  async kill(): Promise<void> {
    await this.process.stop('SIGKILL');
  }

  pause(): void {
    this.#isPaused = true;
    this.process.pause();
  }

  resume(): void {
    this.#isPaused = false;
    this.process.resume();
  }

  /** Deletes the data directory. The node must be down. */
  wipe(): void {
    rmSync(this.directory, { recursive: true, force: true });
  }
}
