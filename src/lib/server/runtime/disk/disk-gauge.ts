/** Measures the file system of `DATA_DIR` for requests that must not wait for a hanging disk. */
import { statfs } from 'node:fs/promises';
import type { DiskSpace } from '../../api/ports.ts';
import { type FileSystemStats, getBlockBytes } from '../../storage/disk-space.ts';

/** How long requests wait for a measurement, from its start, in ms. */
export const MEASURE_TIMEOUT_MS = 100;

type Measure = (path: string) => Promise<FileSystemStats>;

export class DiskGauge {
  readonly #path: string;
  readonly #statfs: Measure;
  #space: DiskSpace | null = null;
  /** The wait for the measurement in flight. There is at most one, because each takes a thread. */
  #wait: Promise<void> | null = null;

  constructor(path: string, measure: Measure = statfs) {
    this.#path = path;
    this.#statfs = measure;
    // The first request needs a value to fall back on.
    void this.read();
  }

  /** Right after `read`, true means that the disk has not responded in time. */
  get isMeasuring(): boolean {
    return this.#wait !== null;
  }

  /** The current space, or the last known one if the disk is slow; null if it cannot be measured. */
  async read(): Promise<DiskSpace | null> {
    this.#wait ??= new Promise((resolve) => {
      const timer = setTimeout(resolve, MEASURE_TIMEOUT_MS);
      void this.#measure().then((space) => {
        this.#space = space;
        this.#wait = null;
        clearTimeout(timer);
        resolve();
      });
    });
    await this.#wait;
    return this.#space;
  }

  async #measure(): Promise<DiskSpace | null> {
    try {
      const stats = await this.#statfs(this.#path);
      const { bavail, bfree, blocks } = stats;
      const blockBytes = getBlockBytes(stats);
      // Reserved blocks are left out, so that the used share is the one that `df` prints.
      const usable = blocks - bfree + bavail;
      // A file system without a size reports 0 blocks, and is not full.
      return usable > 0 ? { freeBytes: bavail * blockBytes, sizeBytes: usable * blockBytes } : null;
    } catch {
      return null;
    }
  }
}
