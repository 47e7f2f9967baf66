/** An interactive shell in which a test runs commands as a user of the documentation would. */
import { type ChildProcess, type SpawnOptions, spawn, spawnSync } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { TestContext } from 'node:test';
import { DEADLINE_MS } from '../support/wait.ts';

/** Interactive, and without startup files. In this mode zsh does not accept `#` comments. */
const OPTIONS = { sh: ['-i'], bash: ['--norc', '-i'], zsh: ['-f', '-i'] };
export type ShellName = keyof typeof OPTIONS;

const END = 'end-of-command';
/** A command may start three nodes on a busy machine. */
const COMMAND_MS_MAX = 3 * DEADLINE_MS;

export const isInstalled = (shell: ShellName | 'python3') =>
  spawnSync(shell, ['-c', 'exit']).error === undefined;

export class InteractiveShell {
  readonly #child: ChildProcess;
  #lines: string[] = [];
  #ended = (_status: number) => {};

  constructor(t: TestContext, shell: ShellName, cwd: string, env: NodeJS.ProcessEnv) {
    // Detached, so that the shell does not take over the test runner's terminal.
    const detached = { detached: true, stdio: ['pipe', 'pipe', 'ignore'] } satisfies SpawnOptions;
    this.#child = spawn(shell, OPTIONS[shell], { cwd, env, ...detached });
    // Kill the whole process group, including background jobs that are still running.
    t.after(() => process.kill(-(this.#child.pid as number), 'SIGKILL'));
    createInterface({ input: this.#child.stdout as NodeJS.ReadableStream }).on('line', (line) => {
      if (line.startsWith(END)) this.#ended(Number(line.slice(END.length)));
      else this.#lines.push(line);
    });
  }

  /** The output since the last command started. Background jobs may add more. */
  get lines(): readonly string[] {
    return this.#lines;
  }

  /** Runs a command, and resolves with its exit status. */
  run(command: string): Promise<number> {
    this.#lines = [];
    return new Promise((resolve, reject) => {
      const timeoutError = new Error(`${command}\ntimed out`);
      const timer = setTimeout(reject, COMMAND_MS_MAX, timeoutError);
      this.#ended = (status) => {
        clearTimeout(timer);
        resolve(status);
      };
      this.#child.stdin?.write(`${command}\necho ${END} $?\n`);
    });
  }
}
