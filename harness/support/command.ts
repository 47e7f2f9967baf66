/** Runs programs as their users do: the `replicated-log` command and the examples. */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import type { TestContext } from 'node:test';
import { inherited, programOf } from './runtime.ts';

/** Timeout of a program in ms, long enough to outlive several waits in its test. */
const RUN_MS_MAX = 120_000;

/** The result of a finished program. */
export interface Ended {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  readonly output: string;
  readonly errors: string;
}

/** A running program, killed after the test at the latest. */
export class CommandRun {
  output = '';
  errors = '';
  readonly child: ChildProcess;
  readonly ended: Promise<Ended>;

  /** @param line the program and its arguments */
  constructor(
    t: TestContext,
    line: readonly string[],
    env: NodeJS.ProcessEnv,
    timeoutMs = RUN_MS_MAX,
  ) {
    const [program, ...args] = line as [string, ...string[]];
    this.child = spawn(program, args, { env: { ...inherited(), ...env }, timeout: timeoutMs });
    this.child.stdin?.on('error', () => {}); // It may exit before it has read all input.
    this.child.stdout?.on('data', (chunk) => {
      this.output += chunk;
    });
    this.child.stderr?.on('data', (chunk) => {
      this.errors += chunk;
    });
    this.ended = once(this.child, 'close').then(([code, signal]) => {
      return { code, signal, output: this.output, errors: this.errors };
    });
    t.after(() => this.child.kill('SIGKILL'));
  }

  /** Asserts exit code 0 and resolves with stdout. */
  async succeeded(): Promise<string> {
    const { code, signal, output, errors } = await this.ended;
    assert.equal(code ?? signal, 0, errors);
    return output;
  }
}

/** Runs the command against these nodes, with `input` as its stdin. */
export function runCommand(
  t: TestContext,
  nodes: readonly { readonly url: string }[],
  args: readonly string[],
  input: string | Buffer = '',
): CommandRun {
  const { command, env } = programOf('cli');
  const REPLICATED_LOG_NODES = nodes.map(({ url }) => url).join(',');
  const run = new CommandRun(t, [...command, ...args], { ...env, REPLICATED_LOG_NODES });
  run.child.stdin?.end(input);
  return run;
}
