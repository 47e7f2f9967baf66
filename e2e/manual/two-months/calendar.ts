/**
 * The simulated days. Both clocks of a process that has `env` jump by a day at `advance`, and otherwise run normally, so
 * every setting keeps its real value. Timers do not jump.
 */
import * as fs from 'node:fs';
import { join } from 'node:path';

const HOUR_MS = 3_600_000;
export const DAY_MS = 24 * HOUR_MS;
/** The day of the backup that is restored. */
export const BACKUP_DAY = 50;
export const RESTORE_DAY = 60;

const PRELOAD = new URL('../../../harness/monitoring/stepped-machine.mjs', import.meta.url);

export class Calendar {
  readonly env: NodeJS.ProcessEnv;
  /** The start of day 0, in ms since 1970. */
  readonly startMs: number;
  day = 0;
  /** Has a byte for each hour that the clocks are ahead. */
  readonly #file: string;

  constructor(folder: string) {
    this.#file = join(folder, 'hours');
    // Each day begins at about noon UTC, so that midnight passes only in a jump.
    fs.writeFileSync(this.#file, Buffer.alloc(36 - new Date().getUTCHours()));
    this.env = { NODE_OPTIONS: `--import ${PRELOAD}`, TEST_CLOCK_FILE: this.#file };
    this.startMs = Date.now() + this.aheadMs;
  }

  get aheadMs(): number {
    return fs.statSync(this.#file).size * HOUR_MS;
  }

  advance(): void {
    this.day += 1;
    fs.appendFileSync(this.#file, Buffer.alloc(24));
  }

  /** A time that passes in the jump to this day. */
  findMorning(day: number): Date {
    return new Date(this.startMs + day * DAY_MS - 4 * HOUR_MS);
  }

  /** Writes a `date` for shell scripts, which prints the simulated time. */
  installDate(bin: string): void {
    const script = `#!/bin/sh\nexec /bin/date -d "+$(wc -c <'${this.#file}') hours" "$@"\n`;
    fs.writeFileSync(join(bin, 'date'), script, { mode: 0o755 });
  }
}
