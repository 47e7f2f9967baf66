/** The temporary directory of a database server, and the programs that run in it, one at a time. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, existsSync, mkdtempSync, readdirSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { waitFor } from './wait.ts';

/** Postgres and PgBouncer do not run as root, so root runs them as `nobody`. */
const USER = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : undefined;

/** How many characters of the end of a program's log are kept. */
const LOG_LENGTH_MAX = 65_536;

/**
 * Reads the pid of the running program, or an empty line. When its input closes, which also happens if
 * this process gets SIGKILL, it ends that program, waits up to 10 s for it, and removes the directory.
 */
const CLEANUP_SCRIPT = `
while read -r line; do pid=$line; done
if [ -n "$pid" ] && kill -s "$1" "$pid"; then
  waits=0
  while [ $((waits += 1)) -le 200 ] && kill -0 "$pid"; do sleep 0.05; done
fi
rm -rf "$2"`;

/** Debian installs servers outside the PATH of users. */
export function listServerDirectories(): string[] {
  const postgres = '/usr/lib/postgresql';
  const versions = existsSync(postgres) ? readdirSync(postgres).reverse() : [];
  return ['/usr/sbin', ...versions.map((version) => `${postgres}/${version}/bin`)];
}

export const PATH = [process.env.PATH, ...listServerDirectories()].join(delimiter);

export function isInstalled(program: string): boolean {
  return PATH.split(delimiter).some((directory) => existsSync(join(directory, program)));
}

export class ServerDirectory {
  readonly path: string;
  /** The end of the stderr of the latest program. */
  log = '';
  readonly #cleanup: ChildProcess;
  readonly #removed: Promise<unknown>;
  #child: ChildProcess | undefined;
  #exit: Promise<number | null> = Promise.resolve(null);

  /** @param signal ends a running program at once, when the directory is removed */
  constructor(parent: string, signal: 'QUIT' | 'KILL') {
    this.path = mkdtempSync(join(parent, 'replicated-log-sql-'));
    // In its own process group, it survives the SIGKILL with which the test runner ends a run.
    this.#cleanup = spawn('sh', ['-c', CLEANUP_SCRIPT, 'cleanup', signal, this.path], {
      stdio: ['pipe', 'ignore', 'ignore'],
      detached: true,
    });
    this.#cleanup.stdin?.on('error', () => {}); // A program that it ends exits after its input has closed.
    this.#removed = once(this.#cleanup, 'close');
    if (USER !== undefined) chownSync(this.path, USER.uid, USER.gid);
  }

  /** Runs a program to its end. Rejects with its log if it fails. */
  async run(program: string, args: readonly string[]): Promise<void> {
    this.#spawn(program, args);
    if ((await this.#exit) !== 0) throw new Error(`${program} has failed: ${this.log}`);
  }

  /** Starts a server, and waits until its log matches `ready`. Rejects with its log if it exits. */
  async start(program: string, args: readonly string[], ready: RegExp): Promise<void> {
    this.#spawn(program, args);
    await waitFor(`${program} to start`, () => {
      if (this.#child === undefined) throw new Error(`${program} has exited: ${this.log}`);
      return ready.test(this.log);
    });
  }

  /** Sends the signal to the running program, if there is one, and waits for its exit. */
  async stop(signal: NodeJS.Signals): Promise<void> {
    this.#child?.kill(signal);
    await this.#exit;
  }

  /** Ends the running program, and removes the directory. */
  async remove(): Promise<void> {
    this.#cleanup.stdin?.end();
    await Promise.all([this.#removed, this.#exit]);
  }

  #spawn(program: string, args: readonly string[]): void {
    if (this.#child !== undefined) throw new Error(`cannot start ${program}: it is running`);
    if (this.#cleanup.stdin?.writableEnded)
      throw new Error(`cannot start ${program}: its directory has been removed`);
    // Detached, because the test runner's SIGKILL would leave the shared memory of Postgres behind.
    const child = spawn(program, args, {
      ...USER,
      cwd: this.path,
      env: { PATH, LC_ALL: 'C' },
      stdio: ['ignore', 'ignore', 'pipe'],
      detached: true,
    });
    this.#cleanup.stdin?.write(`${child.pid ?? ''}\n`);
    this.#child = child;
    this.log = '';
    const addToLog = (text: unknown) => {
      this.log = `${this.log}${text}`.slice(-LOG_LENGTH_MAX);
    };
    child.on('error', addToLog).stderr?.on('data', addToLog);
    this.#exit = new Promise((resolve) => {
      child.once('close', (code) => {
        this.#cleanup.stdin?.write('\n');
        this.#child = undefined;
        resolve(code);
      });
    });
  }
}
