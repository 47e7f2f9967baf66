/** A server as a child process, with its log parsed into lines. It never outlives this process. */

import { type ChildProcess, type StdioOptions, spawn } from 'node:child_process';
import type { Socket } from 'node:net';
import { createInterface, type Interface } from 'node:readline';
import { HAS_JOB_CONTROL } from '../platform/os.ts';
import type { Environment } from './topology.ts';
import { waitFor } from './wait.ts';

/** How many characters of the end of stderr are kept. */
const STDERR_LENGTH_MAX = 65_536;

/** One line of a server's log. */
export interface LogLine {
  readonly level: string;
  readonly event: string;
  readonly [field: string]: unknown;
}

export interface SpawnOptions {
  /** The program and its arguments. */
  readonly command: readonly string[];
  /** The whole environment: the server inherits nothing. An undefined variable is not set. */
  readonly environment: Readonly<Record<string, Environment[string] | undefined>>;
  readonly cwd?: string;
  /**
   * Whether the server calls `watchParent`, and so ends by itself even if this process is killed. It
   * runs in its own session, so that Ctrl-C reaches only this process.
   */
  readonly isSupervised?: boolean;
  /** How many of the latest lines `log` keeps. Default: all. */
  readonly logLinesMax?: number;
  /** Receives the lines of stdout, which are then neither parsed nor kept in `log`. */
  readonly onLine?: (text: string) => void;
  /** With `inherit`, the server writes to the stderr of this process. */
  readonly stderr?: 'pipe' | 'inherit';
}

/** The running servers that are not supervised. */
const running = new Set<ServerProcess>();

/** Sends SIGKILL to all unsupervised servers at once, and resolves when they have exited. */
export async function killAllServers(): Promise<void> {
  await Promise.all([...running].map((server) => server.kill()));
}

export class ServerProcess<Line extends LogLine = LogLine> {
  readonly log: Line[] = [];
  stderr = '';
  /** 0 until the server listens. */
  port = 0;
  protected readonly lines: Interface;
  readonly #child: ChildProcess;
  readonly #exit: Promise<number | null>;
  #isRunning = true;

  constructor(options: SpawnOptions) {
    const { command, environment, cwd, onLine } = options;
    const { isSupervised = false, logLinesMax = Infinity, stderr = 'pipe' } = options;
    const [program, ...args] = command as [string, ...string[]];
    const variables = Object.entries(environment).map(([name, value]) => [name, value?.toString()]);
    const env = Object.fromEntries(variables);
    const stdio: StdioOptions = [
      'ignore',
      'pipe',
      stderr,
      ...(isSupervised ? ['ipc' as const] : []),
    ];
    const child = spawn(program, args, {
      cwd,
      env,
      stdio,
      detached: isSupervised,
      windowsHide: true,
    });
    this.#child = child;
    if (!isSupervised) {
      if (running.size === 0) process.prependListener('exit', killAllServers);
      running.add(this);
    }
    // `close` follows the last output, and also follows the error of a failed spawn.
    this.#exit = new Promise((resolve) => {
      child.once('close', (code) => {
        this.#isRunning = false;
        if (running.delete(this) && running.size === 0) process.off('exit', killAllServers);
        resolve(code);
      });
    });
    const addToStderr = (text: unknown) => {
      this.stderr = `${this.stderr}${text}`.slice(-STDERR_LENGTH_MAX);
    };
    child.on('error', addToStderr);
    child.stderr?.on('data', addToStderr);
    this.lines = createInterface({ input: child.stdout as Socket });
    this.lines.on('line', (text) => {
      if (onLine !== undefined) onLine(text);
      else if (this.log.push(this.parseLine(text)) > logLinesMax) this.log.shift();
    });
  }

  get pid(): number {
    return this.#child.pid as number;
  }

  get url(): string {
    return `http://127.0.0.1:${this.port}`;
  }

  /** False once the process has exited. */
  get isRunning(): boolean {
    return this.#isRunning;
  }

  /** The exit code, or the signal that killed the process; null while it runs. */
  get exitStatus(): number | NodeJS.Signals | null {
    return this.#child.exitCode ?? this.#child.signalCode;
  }

  /** The log lines so far that have this event. */
  events(event: string): Line[] {
    return this.log.filter((line) => line.event === event);
  }

  /** Resolves with the first line that has this event. Rejects if the process exits without one. */
  waitForEvent(event: string): Promise<Line> {
    return waitFor(`the server to log ${event}`, () => this.findEvent(event)) as Promise<Line>;
  }

  /** Resolves when the server listens. Rejects with its stderr if it exits first. */
  async listening(): Promise<this> {
    this.port = (await this.waitForEvent('listening')).port as number;
    return this;
  }

  signal(signal: NodeJS.Signals): void {
    this.#child.kill(signal);
  }

  /** Suspends the process: its connections stay open, but it does not respond. */
  pause(): void {
    this.signal('SIGSTOP');
  }

  resume(): void {
    this.signal('SIGCONT');
  }

  /** Resolves with the exit code, or with null if a signal killed the process. */
  exited(): Promise<number | null> {
    return this.#exit;
  }

  /** Sends the signal and waits for the exit. */
  stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<number | null> {
    this.signal(signal);
    // A suspended process could not handle the signal.
    if (HAS_JOB_CONTROL) this.resume();
    return this.#exit;
  }

  async kill(): Promise<void> {
    await this.stop('SIGKILL');
  }

  /** Lets this process exit while the server runs. */
  protected unref(): void {
    const { stdout, stderr, channel } = this.#child;
    for (const handle of [this.#child, stdout as Socket, stderr as Socket, channel])
      handle?.unref?.();
  }

  /** The first line that has this event; undefined if it may still come. Throws if it cannot. */
  protected findEvent(event: string): Line | undefined {
    const [line] = this.events(event);
    if (line !== undefined || this.isRunning) return line;
    throw new Error(`the server exited with ${this.exitStatus}: ${this.stderr}`);
  }

  /** A line may be invalid JSON, for example if SIGKILL has truncated it. */
  protected parseLine(text: string): Line {
    try {
      return JSON.parse(text);
    } catch {
      return { level: 'error', event: 'not-json', line: text } as LogLine as Line;
    }
  }
}
