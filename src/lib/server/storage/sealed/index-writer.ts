/**
 * Writes the indexes of sealed segments in the background. A start does not read a segment that has
 * a valid index. The index is therefore written only after the segment has been synced, even with
 * `FSYNC=never`.
 */
import { type Directory, segmentFile } from '../directory.ts';
import { isTransient } from '../disk.ts';
import { writeIndex } from './index-file.ts';
import type { LookupTables } from './lookup-tables.ts';
import type { SealedSegment } from './sealed-segment.ts';

/** What must be synced before an index may be written. */
type Unsynced = 'file' | 'directory' | 'nothing';

export class IndexWriter {
  readonly #directory: Directory;
  readonly #lookups: LookupTables;
  /** The segments whose index is only in memory, in order. */
  readonly #pending = new Map<SealedSegment, Unsynced>();
  /** Resolves when no sync is running. */
  idle = Promise.resolve();

  constructor(directory: Directory, lookups: LookupTables) {
    this.#directory = directory;
    this.#lookups = lookups;
  }

  /** @param unsynced `directory` for a synced file that has just been renamed */
  add(segment: SealedSegment, unsynced: Unsynced = 'file'): void {
    this.#pending.set(segment, unsynced);
    if (unsynced !== 'file' || this.#directory.isSynced) this.flush();
    else this.#syncInBackground();
  }

  /** Forgets a segment whose index is being replaced. */
  delete(segment: SealedSegment): void {
    this.#pending.delete(segment);
  }

  #syncInBackground(): void {
    this.idle = this.idle.then(async () => {
      for (const [segment, unsynced] of this.#pending) {
        if (unsynced === 'file') await this.#sync(segment);
        this.flush();
      }
    });
  }

  async #sync(segment: SealedSegment): Promise<void> {
    try {
      await this.#directory.syncFileAsync(segmentFile(segment.name));
      if (this.#pending.has(segment)) this.#pending.set(segment, 'nothing');
    } catch (error) {
      // After a failed sync, a later one may succeed although data was lost. So no index is
      // written, and the next start replays the segment. The next seal retries a transient error.
      if (!isTransient(error)) this.#pending.delete(segment);
    }
  }

  /** Writes the indexes of synced segments. After a failure, the next call retries. */
  flush(): void {
    for (const [segment, unsynced] of this.#pending) {
      const { name, index } = segment;
      if (name.isRemoved || index === null) {
        this.#pending.delete(segment);
        continue;
      }
      // With `FSYNC=always`, group commit closes a sealed segment once it has synced it.
      if (unsynced === 'file' && !(this.#directory.isSynced && name.file === null)) continue;
      if (unsynced === 'directory' && !this.#trySyncDirectory()) continue;
      const extents = writeIndex(this.#directory, name, index);
      if (extents === null) continue;
      segment.extents = extents;
      segment.index = null;
      this.#pending.delete(segment);
    }
  }

  #trySyncDirectory(): boolean {
    try {
      this.#directory.syncAlways();
      return true;
    } catch {
      return false;
    }
  }

  /** Makes a last attempt to write the pending indexes, and ends the merges of lookup tables. */
  async close(): Promise<void> {
    if (!this.#directory.isSynced) this.#syncInBackground();
    await this.idle;
    this.flush();
    await this.#lookups.close();
  }
}
