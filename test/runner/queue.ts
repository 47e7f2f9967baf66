/** The queue of test files that the lanes share. It is a directory, with one file per claim. */
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

const COMPILED = resolve('node_modules/.cache/compiled');
/** With more browsers at once, nodes stall for seconds and the web UI reports them as down. */
const BROWSER_SLOTS = ['browser-1', 'browser-2'];

/** Begins the names of the empty tests with which a lane marks the end of a file. */
export const FILE_ENDS = 'end of file:';

/** Where `compile.mjs` has put this source. */
export function compiledPath(source: string): string {
  return join(COMPILED, source.replace(/\.ts$/, '.js'));
}

export class FileQueue {
  readonly path: string;

  constructor(path: string) {
    this.path = path;
  }

  /** No cleanup is needed: the next compilation removes the directory. */
  static create(files: readonly string[]): FileQueue {
    const path = mkdtempSync(join(COMPILED, 'queue-'));
    writeFileSync(join(path, 'files'), JSON.stringify(files));
    return new FileQueue(path);
  }

  /** Whether a lane has yet to claim some file. */
  get hasUnclaimed(): boolean {
    return this.#readFiles().some((_, index) => !existsSync(join(this.path, `${index}`)));
  }

  /** Yields each file that no other lane has claimed. */
  *claimEach(): Generator<string> {
    let browserSlot: string | undefined;
    try {
      for (const [index, file] of this.#readFiles().entries()) {
        if (existsSync(join(this.path, `${index}`))) continue;
        if (file.startsWith('test/browser/')) {
          // A lane keeps its slot, and so takes every browser file that is still unclaimed.
          browserSlot ??= BROWSER_SLOTS.find((slot) => this.#claim(slot));
          if (browserSlot === undefined) continue;
        }
        if (this.#claim(`${index}`)) yield file;
      }
    } finally {
      if (browserSlot !== undefined) rmSync(join(this.path, browserSlot));
    }
  }

  /** @param lane the pid of the lane's `node --test` */
  recordRunning(lane: number, file: string): void {
    writeFileSync(join(this.path, `lane-${lane}`), file);
  }

  /** The file that the lane has begun last; empty before its first. */
  readRunning(lane: number): string {
    const path = join(this.path, `lane-${lane}`);
    return existsSync(path) ? readFileSync(path, 'utf8') : '';
  }

  #readFiles(): string[] {
    return JSON.parse(readFileSync(join(this.path, 'files'), 'utf8'));
  }

  #claim(name: string): boolean {
    try {
      writeFileSync(join(this.path, name), '', { flag: 'wx' });
      return true;
    } catch {
      return false;
    }
  }
}
