/**
 * The lookup tables of a log, which together map the hashes of all sealed keys and tags to blocks.
 * A new segment gets a table in memory at once. In the background, tables are merged, and the large
 * ones are written to files. The tables are derived from the segments' indexes, so a file that is
 * lost, stale or damaged is rebuilt from those, and a failed merge changes nothing.
 */
import { setImmediate } from 'node:timers/promises';
import { promisify } from 'node:util';
import { DamagedError } from '../../core/log/cold-log.ts';
import type { LogEvent } from '../../core/rejection.ts';
import type { Directory } from '../directory.ts';
import { errorCode, isTransient } from '../disk.ts';
import { BLOCK_MAX, sortRows } from './hash-rows.ts';
import type { IndexReader } from './index-reader.ts';
import { type FoundFile, LookupFile, LookupFileWriter, type LookupSummary } from './lookup-file.ts';
import { chooseSources, hasSpace, Merge, type Pause } from './lookup-merge.ts';
import {
  type BlockWindow,
  countRows,
  describeMember,
  LookupTable,
  type Member,
  MemoryRows,
  type Place,
  type SortedRows,
} from './lookup-table.ts';
import type { SealedSegment } from './sealed-segment.ts';
import { HASH_PARTS } from './segment-index.ts';
import { BLOCK_BYTES } from './segment-layout.ts';
import { asWords } from './typed-bytes.ts';

/** 1 KiB. The first read of a page of 4 KiB, with its checksum and its filter, costs twice as much. */
const PAGE_ROWS = 128;
const PAGE_ROWS_MIN = 7;
/** A table with at most this many rows, 1 MiB, stays in memory. */
const MEMORY_ROWS_MAX = 128 * 1024;
/** A start logs that it builds tables if their rows would fill more than this many in memory. */
const QUIET_MEMORY_TABLES = 32;
/** One pass of the background work gives up merging after this many failures. */
const FAILURES_MAX = 3;
/** The pause before a pass is retried. It doubles up to `RETRY_MS_MAX`. */
const RETRY_MS_MIN = 250;
const RETRY_MS_MAX = 30_000;
/** While segments are sealed faster than they are merged, a turn takes up to this many steps. */
const STEPS_PER_TURN_MAX = 8;

/** What the tables are derived from. */
interface Source {
  readonly segments: readonly SealedSegment[];
  readonly indexReader: IndexReader;
}

/** Where the rows of a segment are. */
export interface Membership {
  readonly table: LookupTable;
  readonly index: number;
}

/** The first and the last of consecutive segments whose rows are in the same table, or in none. */
export interface Stretch {
  readonly first: SealedSegment;
  last: SealedSegment;
}

export class LookupTables {
  readonly #directory: Directory;
  readonly #source: Source;
  readonly #logEvent: (event: LogEvent) => void;
  #tables: LookupTable[] = [];
  readonly #memberships = new Map<SealedSegment, Membership>();
  /** The segments whose keys and tags are in no table, because their index cannot be read. */
  readonly uncovered = new Set<SealedSegment>();
  /** Null after a change, until it is needed. */
  #stretches: Map<SealedSegment, Stretch> | null = null;
  #state: 'new' | 'opening' | 'open' | 'closed' = 'new';
  #pageRows = PAGE_ROWS;
  #memoryRowsMax = MEMORY_ROWS_MAX;
  #nextFileNumber = 1;
  #isWorking = false;
  #retryMs = RETRY_MS_MIN;
  #retryTimer: NodeJS.Timeout | undefined;
  /** Resolves when the background work has ended, or is waiting for a retry. */
  idle = Promise.resolve();

  constructor(directory: Directory, source: Source, logEvent: (event: LogEvent) => void) {
    this.#directory = directory;
    this.#source = source;
    this.#logEvent = logEvent;
  }

  /**
   * Ends a start: uses the files that match the segments, removes the others, and builds the missing
   * tables, blocking the process. Throws a transient error.
   *
   * @param files the lookup files, newest first
   * @param blockBytes pages and tables shrink with it, so that tests with small blocks have files too
   */
  open(files: readonly FoundFile[], blockBytes: number): void {
    this.#state = 'opening';
    const scale = Math.min(1, blockBytes / BLOCK_BYTES);
    this.#pageRows = Math.max(PAGE_ROWS_MIN, Math.floor(PAGE_ROWS * scale));
    this.#memoryRowsMax = MEMORY_ROWS_MAX * scale ** 2;
    this.#nextFileNumber = (files[0]?.number ?? 0) + 1;
    const byId = new Map<string, SealedSegment>();
    for (const segment of this.#source.segments) {
      const member = describeSegment(segment);
      if (segment.isUnindexed || countRows([member]) > 0) this.uncovered.add(segment);
      byId.set(member.id, segment);
    }
    try {
      for (const { name, summary } of files) {
        if (summary === null || !this.#adopt(summary, byId)) this.#removeFile(name);
      }
      this.#logIfSlow();
      const steps = this.#work();
      for (let step = steps.next(); !step.done;) step = this.#syncNow(steps, step.value);
    } catch (error) {
      this.#closeFiles();
      throw error;
    }
    this.#state = 'open';
  }

  /** Every start builds the tables that stay in memory, which is not worth a line. */
  #logIfSlow(): void {
    const rows = countRows([...this.uncovered].map(describeSegment));
    if (rows <= QUIET_MEMORY_TABLES * this.#memoryRowsMax) return;
    const fields = { segments: this.uncovered.size, rows };
    this.#logEvent({ level: 'info', event: 'lookups-building', fields });
  }

  /** Returns false if no segment needs the file, or it cannot be opened. */
  #adopt(summary: LookupSummary, byId: ReadonlyMap<string, SealedSegment>): boolean {
    const segments = summary.members.map(({ id }) => byId.get(id));
    const needed = segments.map((it) => (it && this.uncovered.has(it) ? it : null));
    if (needed.every((segment) => segment === null)) return false;
    let fd: number;
    try {
      fd = this.#directory.disk.openSync(this.#directory.pathOf(summary.name), 'r');
    } catch (error) {
      if (isTransient(error)) throw error;
      return false;
    }
    this.#install(summary.members, new LookupFile(this.#directory, summary, fd), needed);
    return true;
  }

  #syncNow(steps: Generator<Pause, void>, fd: Pause): IteratorResult<Pause, void> {
    try {
      if (fd !== undefined) this.#directory.disk.fdatasyncSync(fd);
    } catch (error) {
      return steps.throw(error);
    }
    return steps.next();
  }

  /** Abandons the running merge, and closes the files. */
  async close(): Promise<void> {
    this.#state = 'closed';
    await this.idle;
    this.#closeFiles();
  }

  #closeFiles(): void {
    clearTimeout(this.#retryTimer);
    for (const { rows } of this.#tables) if (rows instanceof LookupFile) rows.close();
  }

  // --- changes ---------------------------------------------------------------------------------

  /** Adds a segment whose index is in memory. Before `open`, this and `remove` have no effect. */
  add(segment: SealedSegment): void {
    if (this.#state === 'new') return;
    this.#stretches = null;
    this.#load(segment);
    this.#wake();
  }

  remove(segment: SealedSegment): void {
    this.#release(segment);
    this.#wake();
  }

  /** Gives a segment a table of its own, unless its index is damaged. Throws a transient error. */
  #load(segment: SealedSegment): void {
    const parts = HASH_PARTS.map((part) => this.#source.indexReader.read(segment, part));
    if (!parts.every((part) => part !== null)) return;
    const rows = sortRows(parts.map(asWords));
    if (rows.length > 0) this.#install([describeSegment(segment)], new MemoryRows(rows), [segment]);
  }

  /** Adds a table, and moves these segments to it. At least one must not be null. */
  #install(
    members: readonly Member[],
    rows: SortedRows,
    segments: readonly (SealedSegment | null)[],
  ): void {
    const table = new LookupTable(members, rows);
    for (const [index, segment] of segments.entries()) {
      if (segment === null) continue;
      this.#release(segment);
      table.segments[index] = segment;
      table.liveCount += 1;
      this.#memberships.set(segment, { table, index });
    }
    this.#tables.push(table);
  }

  /** Takes a segment out of its table, and drops a table that has no other. */
  #release(segment: SealedSegment): void {
    const membership = this.#memberships.get(segment);
    this.#stretches = null;
    this.uncovered.delete(segment);
    if (membership === undefined) return;
    const { table, index } = membership;
    this.#memberships.delete(segment);
    table.segments[index] = null;
    table.liveCount -= 1;
    if (table.liveCount > 0) return;
    this.#tables = this.#tables.filter((other) => other !== table);
    this.#discard(table.rows);
  }

  #discard(rows: SortedRows): void {
    if (!(rows instanceof LookupFile)) return;
    rows.close();
    this.#removeFile(rows.name);
  }

  #removeFile(name: string): void {
    // A start runs many merges without a pause, and needs the space for the next one.
    if (this.#state === 'opening') this.#directory.remove(name);
    else this.#directory.removeAsync(name);
  }

  // --- lookups ---------------------------------------------------------------------------------

  get hasKeys(): boolean {
    return this.#tables.some(({ hasKeys }) => hasKeys);
  }

  /** Adds the blocks with this fingerprint to `found`. Throws a transient `DamagedError`. */
  findKey(hash: number, shard: number, found: Place[]): void {
    for (const table of this.#tables) {
      for (let next = 0; table.hasKeys && next <= BLOCK_MAX;) {
        const { to, blocks } = this.findWindow(table, hash, shard, next);
        for (const block of blocks) {
          const place = next <= block && block <= to ? table.locate(block) : null;
          if (place !== null) found.push(place);
        }
        next = to + 1;
      }
    }
  }

  /** As `SortedRows.findWindow`. Throws a transient `DamagedError` until the page is rebuilt. */
  findWindow(table: LookupTable, hash: number, shard: number, block: number): BlockWindow {
    try {
      return table.rows.findWindow(hash, shard, block);
    } catch (error) {
      this.#onReadError(table, error);
      const live = table.segments.filter((segment) => segment !== null);
      const cause = isTransient(error) ? errorCode(error) : 'their lookup file is being rebuilt';
      throw new DamagedError(live[0]?.firstSeq ?? 0, live.at(-1)?.lastSeq ?? 0, cause);
    }
  }

  /** Undefined if the segment is uncovered, or has neither hashed keys nor tags. */
  findMembership(segment: SealedSegment): Membership | undefined {
    return this.#memberships.get(segment);
  }

  /** An uncovered segment is a stretch of its own. */
  findStretch(segment: SealedSegment): Stretch {
    this.#stretches ??= this.#groupSegments();
    return this.#stretches.get(segment) as Stretch;
  }

  #groupSegments(): Map<SealedSegment, Stretch> {
    const identify = (it: SealedSegment) =>
      this.uncovered.has(it) ? it : this.#memberships.get(it)?.table;
    const stretches = new Map<SealedSegment, Stretch>();
    let stretch: Stretch | undefined;
    for (const segment of this.#source.segments) {
      if (stretch !== undefined && identify(stretch.last) === identify(segment))
        stretch.last = segment;
      else stretch = { first: segment, last: segment };
      stretches.set(segment, stretch);
    }
    return stretches;
  }

  // --- damage ----------------------------------------------------------------------------------

  /** Checks the file whose first segment this is. Yields the number of bytes after each read. */
  async *verify(segment: SealedSegment): AsyncGenerator<number> {
    const table = this.#memberships.get(segment)?.table;
    if (!(table?.rows instanceof LookupFile) || table.segments.find(Boolean) !== segment) return;
    try {
      yield* table.rows.verify();
    } catch (error) {
      this.#onReadError(table, error);
    }
  }

  #onReadError(table: LookupTable, error: unknown): void {
    const isInUse = table.liveCount > 0 && this.#state !== 'closed';
    if (isTransient(error) || table.isDamaged || !isInUse) return;
    table.isDamaged = true;
    const fields = { file: (table.rows as LookupFile).name };
    this.#logEvent({ level: 'warn', event: 'index-damaged', fields });
    this.#wake();
  }

  // --- background work -------------------------------------------------------------------------

  #wake(): void {
    if (this.#state !== 'open' || this.#isWorking) return;
    this.#isWorking = true;
    this.idle = this.#workInBackground();
  }

  async #workInBackground(): Promise<void> {
    const steps = this.#work();
    // The change that has woken it may not be complete yet.
    await setImmediate();
    for (let step: IteratorResult<Pause, void> = { value: undefined }, count = 0; !step.done;) {
      try {
        count += 1;
        if (step.value !== undefined) await promisify(this.#directory.disk.fdatasync)(step.value);
        else if (count % this.#countStepsPerTurn() === 0) await setImmediate();
      } catch (error) {
        step = steps.throw(error);
        continue;
      }
      step = this.#state === 'closed' ? steps.return() : steps.next();
    }
    this.#isWorking = false;
  }

  #countStepsPerTurn(): number {
    const waiting = this.#tables.filter(({ rows }) => rows instanceof MemoryRows).length;
    return Math.min(STEPS_PER_TURN_MAX, Math.max(1, waiting));
  }

  /** One pass. Merges come before loads, so that few tables are in memory at a time. */
  *#work(): Generator<Pause, void> {
    let failures = 0;
    for (;;) {
      const mayMerge = failures < FAILURES_MAX;
      const sources = mayMerge ? chooseSources(this.#tables, this.#memoryRowsMax) : [];
      const segment = sources.length === 0 ? this.#findSegmentToLoad() : undefined;
      if (sources.length === 0 && segment === undefined) break;
      try {
        if (segment === undefined) yield* this.#merge(sources);
        else this.#load(segment);
      } catch (error) {
        if (segment !== undefined && this.#state === 'opening') throw error;
        failures += 1;
        if (segment !== undefined && failures >= FAILURES_MAX) break;
      }
      yield;
    }
    this.#scheduleRetry(failures >= FAILURES_MAX);
  }

  /** A segment that needs a new table, and whose index is not known to be damaged. */
  #findSegmentToLoad(): SealedSegment | undefined {
    const isLoadable = (it: SealedSegment | null): it is SealedSegment =>
      it !== null && !it.isIndexDamaged && !it.isUnindexed;
    for (const segment of this.uncovered) if (isLoadable(segment)) return segment;
    return this.#tables.flatMap((it) => (it.isDamaged ? it.segments : [])).find(isLoadable);
  }

  #scheduleRetry(hasFailed: boolean): void {
    clearTimeout(this.#retryTimer);
    if (hasFailed) this.#retryTimer = setTimeout(() => this.#wake(), this.#retryMs).unref();
    this.#retryMs = hasFailed ? Math.min(2 * this.#retryMs, RETRY_MS_MAX) : RETRY_MS_MIN;
  }

  *#merge(sources: readonly LookupTable[]): Generator<Pause, void> {
    const merge = new Merge(sources, (source, error) => this.#onReadError(source, error));
    const isSmall = countRows(merge.members) <= this.#memoryRowsMax;
    const rows = yield* isSmall ? merge.intoMemory() : this.#writeFile(merge);
    // Segments may have been removed or replaced meanwhile.
    const segments = merge.segments.map((it) => (this.#memberships.has(it) ? it : null));
    if (segments.some(Boolean)) this.#install(merge.members, rows, segments);
    else this.#discard(rows);
  }

  *#writeFile(merge: Merge): Generator<Pause, LookupFile> {
    const { members } = merge;
    if (!hasSpace(this.#directory, countRows(members))) throw new Error('the disk is almost full');
    const head = { pageRows: this.#pageRows, members };
    const writer = new LookupFileWriter(this.#directory, this.#nextFileNumber++, head);
    let file: LookupFile | null = null;
    try {
      yield* merge.intoFile(writer);
      file = writer.publish();
      return file;
    } finally {
      if (file === null) {
        writer.close();
        this.#removeFile(writer.temporaryName);
      }
    }
  }
}

function describeSegment({ name, blockTable, extents, index }: SealedSegment): Member {
  return describeMember(name, blockTable, extents, index?.parts);
}
