/**
 * The file `scrub.json`, with the seq at which the scrub resumes after a restart. It is a hint, and
 * is never synced: a lost or wrong position changes only where the first pass begins.
 */
import { constants } from 'node:fs';
import type { Directory } from './directory.ts';
import { writeAll } from './disk.ts';

const NAME = 'scrub.json';
const FORMAT = 'replicated-log-scrub/1';
/** The size is fixed and the file is overwritten in place, which works on a full disk too. */
const FILE_BYTES = 64;

export class ScrubPosition {
  readonly #directory: Directory;
  /** The seq that `load` would return. */
  #saved = 1;

  constructor(directory: Directory) {
    this.#directory = directory;
  }

  /** The saved seq; 1 if the file is missing or cannot be read. */
  load(): number {
    try {
      const [line = ''] = (this.#directory.readText(NAME) ?? '').split('\n');
      const { format, next } = JSON.parse(line);
      if (format === FORMAT && Number.isSafeInteger(next) && next > 1) this.#saved = next;
    } catch {
      // The scrub begins at the oldest segment.
    }
    return this.#saved;
  }

  /** Ignores errors: the next call retries. */
  save(next: number): void {
    if (next === this.#saved) return;
    const line = `${JSON.stringify({ format: FORMAT, next }).padEnd(FILE_BYTES - 1)}\n`;
    const { disk } = this.#directory;
    try {
      const flags = constants.O_WRONLY | constants.O_CREAT;
      const fd = this.#directory.openFile(NAME, flags);
      try {
        writeAll(disk, fd, Buffer.from(line), 0);
        this.#saved = next;
      } finally {
        disk.closeSync(fd);
      }
    } catch {
      // At worst, the next start verifies some blocks again.
    }
  }
}
