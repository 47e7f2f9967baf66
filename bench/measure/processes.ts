/** Starts the measured processes on free ports and reads their logs. */
import { once } from 'node:events';
import { join } from 'node:path';
import { type LogLine, ServerProcess } from '../../src/lib/launcher/server-process.ts';
import type { Environment } from '../../src/lib/launcher/topology.ts';
import { settings } from '../settings.ts';

export type { Environment };

export const ROOT = join(import.meta.dirname, '../../');

/** The same setting as in the Dockerfile. It also applies to the baseline server. */
const HUGE_PAGES = { GLIBC_TUNABLES: process.env.GLIBC_TUNABLES ?? 'glibc.malloc.hugetlb=1' };

/** One line of a process's log, and when it was read. */
export interface TimedLine extends LogLine {
  readonly at: number;
}

/** A node, a baseline server or a peer such as Redis. */
export class MeasuredProcess extends ServerProcess<TimedLine> {
  constructor(command: string, args: readonly string[], env: Environment = {}) {
    const environment = { PATH: settings.path, ...HUGE_PAGES, ...env };
    super({ command: [command, ...args], environment, cwd: ROOT });
  }

  /** The first log line so far that has this event and satisfies `matches`. */
  logged(event: string, matches: (line: TimedLine) => boolean): TimedLine | undefined {
    return this.events(event).find(matches);
  }

  /** Does not poll, because the delay would be part of the measured times. */
  override async waitForEvent(event: string): Promise<TimedLine> {
    for (;;) {
      const line = this.findEvent(event);
      if (line !== undefined) return line;
      await Promise.race([once(this.lines, 'line'), this.exited()]);
    }
  }

  protected override parseLine(text: string): TimedLine {
    return { ...super.parseLine(text), at: performance.now() };
  }
}

/** Spawns a file of this project, with optional arguments. */
export function spawnScript(
  script: string | readonly string[],
  env: Environment = {},
): MeasuredProcess {
  const [command, ...args] = settings.runtime as [string, ...string[]];
  return new MeasuredProcess(command, [...args, ...[script].flat()], env);
}

/** Like `spawnScript`, but waits until the server listens. */
export function startScript(...args: Parameters<typeof spawnScript>): Promise<MeasuredProcess> {
  return spawnScript(...args).listening();
}

/** Polls until `condition` returns a value; rejects after the deadline. */
export async function until<Value>(
  what: string,
  condition: () => Promise<Value | null | false>,
  { deadlineMs = 60_000, everyMs = 10 } = {},
): Promise<Value> {
  const end = performance.now() + deadlineMs;
  for (;;) {
    const value = await condition().catch(() => null);
    if (value !== null && value !== false) return value;
    if (performance.now() > end) throw new Error(`timed out waiting for ${what}`);
    await new Promise((resolve) => setTimeout(resolve, everyMs));
  }
}
