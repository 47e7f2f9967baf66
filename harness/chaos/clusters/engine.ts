/**
 * Container engine commands. On a busy machine they fail transiently (the cgroup freezer times out,
 * a network disconnect is still in progress). That is unrelated to the log, so commands are retried
 * until they take effect.
 */
import { execFile, spawnSync } from 'node:child_process';
import { promisify } from 'node:util';
import '../../support/plain-output.ts';
import { sleep } from '../http.ts';

/** How long a command is retried, in ms. */
const RETRY_DEADLINE_MS = 20_000;
const PAUSE_MS = 100;
/** Runs a command of any program; rejects if it fails. */
export const run = promisify(execFile);

/** Runs a Docker command. Resolves to its stdout; rejects if it fails. */
export async function docker(...args: string[]): Promise<string> {
  return (await run('docker', args, { maxBuffer: 2 ** 30 })).stdout;
}

/** The command line for Compose, which is either a Docker plugin or a standalone program. */
export function compose(...args: string[]): [program: string, args: string[]] {
  const hasPlugin = spawnSync('docker', ['compose', 'version']).status === 0;
  return hasPlugin ? ['docker', ['compose', ...args]] : ['docker-compose', args];
}

/**
 * Retries `command` until it succeeds or `hasEffect` shows that it took effect despite failing.
 * Rejects with the last error after `deadlineMs`.
 */
export async function retryUntilEffective(
  command: () => Promise<unknown>,
  hasEffect: () => Promise<boolean>,
  deadlineMs = RETRY_DEADLINE_MS,
): Promise<void> {
  const end = performance.now() + deadlineMs;
  for (;;) {
    try {
      await command();
      return;
    } catch (error) {
      if (await hasEffect()) return;
      if (performance.now() > end) throw error;
      console.error(
        `container engine command failed, retrying: ${(error as Error).message.trim()}`,
      );
    }
    await sleep(PAUSE_MS);
  }
}
