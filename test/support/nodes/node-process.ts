/** A node as a child process on loopback, with its log parsed into lines. */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { tmpdir } from 'node:os';
import { createInterface, type Interface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { atEnd } from '../../runner/at-end.ts';
import { realPorts } from '../http/response-validation.ts';
import { programOf } from '../runtime.ts';
import { waitFor } from '../wait.ts';
import { TRANSPORT, urlAt } from './transport.ts';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));

export type Environment = Readonly<Record<string, string | number | boolean>>;

/** One line of a node's log. */
export interface LogLine {
  readonly level: string;
  readonly event: string;
  readonly [field: string]: unknown;
}

/** The interface shared by in-process nodes and child processes. */
export interface RunningNode {
  readonly url: string;
  readonly port: number;
  readonly log: readonly LogLine[];
  /** The log lines with this event name. */
  events(event: string): LogLine[];
  /** Resolves when the node listens. */
  listening(): Promise<this>;
  /** Suspends the node: its connections stay open, but it does not respond until `resume`. */
  pause(): void;
  resume(): void;
  /** Stops the node. */
  stop(signal?: NodeJS.Signals): Promise<unknown>;
}

/** Stops these nodes concurrently and asserts that none logged a defect. */
export async function stopAll(nodes: readonly RunningNode[]): Promise<void> {
  await Promise.all(nodes.map((node) => node.stop()));
  for (const node of nodes) {
    assert.deepEqual([...node.events('defect'), ...node.events('handler-failed')], []);
  }
}

/** Running nodes. They are killed when the test process exits, at the latest. */
const running = new Set<ChildProcess>();
function killRunning(): void {
  for (const child of running) child.kill('SIGKILL');
}
process.on('exit', killRunning);
// A test that fails early leaves nodes running, which would keep its process alive.
atEnd(killRunning);

/** A node as a child process. */
export class NodeProcess implements RunningNode {
  readonly log: LogLine[] = [];
  stderr = '';
  readonly #child: ChildProcess;
  readonly #lines: Interface;
  readonly #exit: Promise<number | null>;
  #port = 0;

  /** @param wrapper a command prefix, such as one that limits the node's resources */
  constructor(
    entry: 'master' | 'secondary',
    environment: Environment,
    wrapper: readonly string[] = [],
  ) {
    const program = programOf(entry);
    const [command, ...args] = [...wrapper, ...program.command] as [string, ...string[]];
    const env = Object.fromEntries(Object.entries(environment).map(([k, v]) => [k, String(v)]));
    this.#child = spawn(command, args, {
      // Bun loads `.env` from its working directory, and the file from `make up` must not apply
      // here.
      cwd: process.env.RUNTIME === undefined ? ROOT : tmpdir(),
      // The node does not inherit the test's environment.
      env: { ...program.env, ...TRANSPORT, ...env },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    running.add(this.#child);
    this.#exit = once(this.#child, 'close').then(([code]) => {
      running.delete(this.#child);
      realPorts.delete(this.#port);
      return code as number | null;
    });
    this.#child.stderr?.on('data', (chunk) => {
      this.stderr += chunk;
    });
    this.#lines = createInterface({ input: this.#child.stdout as NodeJS.ReadableStream });
    this.#lines.on('line', (line) => {
      this.log.push(parseLine(line));
    });
  }

  get port(): number {
    return this.#port;
  }

  /** False once the process has exited. */
  get isRunning(): boolean {
    return running.has(this.#child);
  }

  get url(): string {
    return urlAt(this.#port);
  }

  get pid(): number {
    return this.#child.pid as number;
  }

  /** Stops reading the node's stdout. */
  pauseLog(): void {
    this.#lines.pause();
  }

  resumeLog(): void {
    this.#lines.resume();
  }

  events(event: string): LogLine[] {
    return this.log.filter((line) => line.event === event);
  }

  /** Resolves when the node listens; rejects if it exits first. */
  async listening(): Promise<this> {
    const ended = this.#exit.then((code) => {
      throw new Error(`the node exited with ${code}: ${this.stderr}`);
    });
    const line = await Promise.race([
      ended,
      waitFor('the node to listen', () => this.events('listening')[0]),
    ]);
    this.#port = line.port as number;
    realPorts.add(this.#port);
    return this;
  }

  signal(signal: NodeJS.Signals): void {
    this.#child.kill(signal);
  }

  pause(): void {
    this.signal('SIGSTOP');
  }

  resume(): void {
    this.signal('SIGCONT');
  }

  /** Resolves with the exit code, or null if a signal killed the process. */
  exited(): Promise<number | null> {
    return this.#exit;
  }

  /** Sends the signal and waits for the exit. */
  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<number | null> {
    this.signal(signal);
    // A node that a failed test left suspended could not handle the signal.
    this.resume();
    return this.#exit;
  }
}

/** Parses a log line. SIGKILL may have truncated the last one. */
function parseLine(line: string): LogLine {
  try {
    return JSON.parse(line);
  } catch {
    return { level: 'error', event: 'not-json', line };
  }
}
