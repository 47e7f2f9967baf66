/** Helpers of the platform suite, which runs in a project that has installed the package. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { it, type TestContext } from 'node:test';
import type { ReplicatedLogClient } from 'replicated-log';
import { type StartLogOptions, startLog, type TestLog } from 'replicated-log/testing';
import { range } from '../../../harness/support/range.ts';

export const PACKAGE = resolve('node_modules/replicated-log');

/** A test that fails if it stalls. */
export function check(name: string, run: (t: TestContext) => Promise<void>): void {
  it(name, { timeout: 90_000 }, run);
}

export async function start(t: TestContext, options?: StartLogOptions): Promise<TestLog> {
  const log = await startLog(options);
  t.after(() => log.stop());
  return log;
}

/** An absolute path that is too long for a socket, and whose last two folders do not exist yet. */
export function chooseDirectory(): string {
  return join(resolve(mkdtempSync('data-')), 'Zoë and a space', 'd'.repeat(80));
}

export function buildMessages(count: number, length: number): string[] {
  return range(1, count).map((n) => `<${n}>`.padEnd(length, 'x'));
}

/** Asserts that a response has the messages of `buildMessages`: each once, whole and in order. */
export function assertMessages(text: string, expected: readonly string[]): void {
  const found = text.match(/<\d+>x*/g) ?? [];
  assert.equal(found.length, expected.length);
  assert.equal(
    found.findIndex((message, at) => message !== expected[at]),
    -1,
  );
}

export async function appendAll(client: ReplicatedLogClient, messages: readonly string[]) {
  for (let at = 0; at < messages.length; at += 100)
    await client.append(messages.slice(at, at + 100), { tags: ['job'] });
}

/** Starts the `replicated-log` command. `output` has its stdout and stderr so far. */
export function startCommand(t: TestContext, args: readonly string[], env: NodeJS.ProcessEnv = {}) {
  const child = spawn(process.execPath, [join(PACKAGE, 'dist/cli.js'), ...args], {
    env: { ...process.env, ...env },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  t.after(() => child.kill('SIGKILL'));
  const run = { output: '', code: once(child, 'close').then(([code]) => code) };
  for (const stream of [child.stdout, child.stderr]) {
    stream.on('data', (chunk) => {
      run.output += chunk;
    });
  }
  return run;
}

/** Runs the command, asserts exit code 0, and returns its output. */
export async function runCommand(t: TestContext, ...args: string[]): Promise<string> {
  const run = startCommand(t, args);
  assert.equal(await run.code, 0, run.output);
  return run.output;
}
