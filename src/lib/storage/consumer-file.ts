/**
 * The file `consumers.json`: one line with the format and a checksum, and one with the table. It is
 * always replaced atomically, and synced even with `FSYNC=never`.
 */
import { crc32 } from 'node:zlib';
import type { TableSnapshot, TableStore } from '../core/consumers/table.ts';
import { parseTableSnapshot } from '../wire/consumer-table.ts';
import type { Directory } from './directory.ts';
import { EXIT_DAMAGED, StorageError } from './disk.ts';

const FORMAT = 'replicated-log-consumers/1';
const NAME = 'consumers.json';
/** Differs from the temporary name of `save`, which may run during a background write. */
const BACKGROUND_NAME = 'consumers.json.next';
const SAVE_INTERVAL_MS = 1000;

function encode(snapshot: TableSnapshot): string {
  const table = JSON.stringify(snapshot);
  return `${firstLineFor(table)}\n${table}`;
}

function firstLineFor(table: string): string {
  return JSON.stringify({ format: FORMAT, crc: crc32(table) });
}

export class ConsumerFile implements TableStore {
  readonly restored: TableSnapshot | null;
  readonly #directory: Directory;
  readonly #releaseReserve: () => boolean;
  /** Returns the table that is to be written; null if the file is up to date. */
  #unsaved: (() => TableSnapshot) | null = null;
  #timer: NodeJS.Timeout | undefined;
  #writing = Promise.resolve();
  /** Counts the calls of `save`, so that a background write cannot replace a newer file. */
  #saves = 0;
  #isClosed = false;

  /**
   * Throws a `StorageError` if the file is damaged.
   * @param releaseReserve frees the reserved space, and returns whether there was any
   */
  constructor(directory: Directory, releaseReserve: () => boolean) {
    this.#releaseReserve = releaseReserve;
    this.#directory = directory;
    const text = directory.readText(NAME);
    const [first, table = ''] = text?.split('\n') ?? [];
    this.restored = first === firstLineFor(table) ? parseTableSnapshot(table) : null;
    if (text === null || this.restored !== null) return;
    const advice =
      'Move it out of this directory and restart the node, which then gets the consumers from the others';
    const problem = `damaged, or not of the format "${FORMAT}"`;
    throw new StorageError(EXIT_DAMAGED, `${directory.pathOf(NAME)}: ${problem}. ${advice}.`);
  }

  /**
   * May use the reserved space: a consumer that holds retention must be deletable on a full disk.
   */
  save(snapshot: TableSnapshot): boolean {
    const text = encode(snapshot);
    try {
      this.#directory.assertInPlace(null, '');
    } catch {
      return false;
    }
    return this.#write(text) || (this.#releaseReserve() && this.#write(text));
  }

  #write(text: string): boolean {
    try {
      this.#directory.writeText(NAME, text);
    } catch {
      this.#directory.remove(`${NAME}.new`);
      return false;
    }
    this.#saves += 1;
    return true;
  }

  saveSoon(snapshot: () => TableSnapshot): void {
    this.#unsaved = snapshot;
    if (this.#timer !== undefined || this.#isClosed) return;
    this.#timer = setTimeout(() => {
      this.#writing = this.#writeUnsaved().finally(() => {
        this.#timer = undefined;
        if (this.#unsaved !== null) this.saveSoon(this.#unsaved);
      });
    }, SAVE_INTERVAL_MS).unref();
  }

  /** A failure loses nothing but progress, and is retried. */
  async #writeUnsaved(): Promise<void> {
    const directory = this.#directory;
    const snapshot = this.#unsaved as () => TableSnapshot;
    const saves = this.#saves;
    this.#unsaved = null;
    const file = directory.createFile(BACKGROUND_NAME, Buffer.from(`${encode(snapshot())}\n`));
    file?.close();
    try {
      await directory.syncFileAsync(BACKGROUND_NAME);
      directory.assertInPlace(null, '');
      if (saves !== this.#saves) return directory.remove(BACKGROUND_NAME);
      if (directory.rename(BACKGROUND_NAME, NAME))
        return await new Promise((resolve) => directory.syncAsync(() => resolve()));
    } catch {
      // The disk is full, or the directory is gone, which the journal reports.
    }
    this.#unsaved ??= snapshot;
  }

  /** Saves the newest progress. */
  async close(): Promise<void> {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    await this.#writing;
    if (this.#unsaved !== null) this.save(this.#unsaved());
    this.#unsaved = null;
  }
}
