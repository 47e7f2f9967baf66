/**
 * Back-pressure for the writes of clients. The log can only be trimmed after a snapshot has been
 * appended to it, so a write is admitted only if a snapshot still fits behind it. Otherwise it
 * waits for the compaction.
 *
 * Streams of up to a third of `MAX_LOG_BYTES` fit whatever their encoding, with room for garbage.
 * Larger streams *crowd* the log: they may grow as long as two snapshots of their actual encoding
 * fit, and the log is compacted whenever it runs out of room.
 */
import {
  type Append,
  type Create,
  type Delete,
  EXPANSION,
  type Limits,
  TEXT_EXPANSION,
} from './commands.ts';
import type { LogTailer } from './log-tailer.ts';
import { type Outcome, RequestError } from './outcome.ts';
import { CLUSTER_TIMEOUT_MS, WAITING_BYTES_MAX, WAITING_MAX } from './pending-commands.ts';
import { STREAM_BYTES, type StateMachine } from './state-machine.ts';

export interface SpaceOptions {
  readonly limits: Limits;
  /** A snapshot is written when the log exceeds twice the size of the streams by this many bytes. */
  readonly garbageBytes: number;
}

const MIB = 1024 * 1024;
/** The log's bound, as a multiple of the limit of all streams: two snapshots, and garbage. */
const BOUND_FACTOR = 3;
/** The most of `MAX_LOG_BYTES` that is kept free for commands that never wait, such as deletes. */
const HEADROOM_BYTES = 16 * MIB;
/** The least that crowded streams leave free for those commands. */
const CROWDED_HEADROOM_BYTES = MIB;
/** The room that crowded streams leave for garbage, so that not every write needs a compaction. */
const CROWDED_GARBAGE_BYTES = 1.25 * MIB;
/**
 * The cost of pending writes is multiplied by this factor, because other gateways have pending
 * writes too.
 */
const PENDING_WEIGHT = 4;
/** The share of their limit from which the streams count as nearly full. */
const NEARLY_FULL = 0.9;
/** The approximate log bytes of a command without its path and data. */
const COMMAND_BYTES = 256;
/** The approximate log bytes of a snapshot without streams. */
const EMPTY_SNAPSHOT_BYTES = 4096;

type ClientCommand = Create | Append | Delete;

/** A write that changes the size of the streams. */
interface SizedWrite {
  readonly command: Create | Append;
  /** The most that it adds to the log and to the next snapshot, in bytes. */
  readonly cost: number;
}

interface Waiter {
  readonly command: ClientCommand;
  readonly data: Buffer;
  readonly timer: NodeJS.Timeout;
  readonly resolve: (outcome: Promise<Outcome>) => void;
}

export class LogSpace {
  readonly machine: StateMachine;
  /** False while no compaction is possible, so that waiting would not help. */
  isCompactable = true;
  readonly #tailer: Pick<LogTailer, 'limits' | 'write'>;
  readonly #options: SpaceOptions;
  /** In order of arrival. */
  readonly #waiters = new Set<Waiter>();
  #waitingBytes = 0;
  /** The cost of the writes that are admitted but not applied yet. */
  #pendingBytes = 0;
  /** Whether the first waiter needs the room that garbage takes in a crowded log. */
  #isRoomAwaited = false;

  constructor(
    tailer: Pick<LogTailer, 'limits' | 'write'>,
    machine: StateMachine,
    options: SpaceOptions,
  ) {
    this.#tailer = tailer;
    this.machine = machine;
    this.#options = options;
  }

  /** The configured limits, lowered to the most that `MAX_LOG_BYTES` allows for plain text. */
  get limits(): Limits {
    const { limits } = this.#options;
    const crowded = Math.floor(this.#snapshotBytesMax / TEXT_EXPANSION);
    const all = Math.max(this.#uncrowdedSize, crowded);
    return all < limits[1] ? [limits[0], all] : limits;
  }

  /** Whether the streams are too large for any write, even after a compaction. */
  get isOversized(): boolean {
    return this.#isCrowded(0) && this.#measureSnapshot(STREAM_BYTES) > this.#snapshotBytesMax;
  }

  /** Whether the streams are close to `--max-bytes`, or to what `MAX_LOG_BYTES` allows for their encoding. */
  get isNearlyFull(): boolean {
    const { size } = this.machine;
    const isNearlyCrowded = size >= NEARLY_FULL * this.#uncrowdedSize;
    const isSnapshotLarge = this.#measureSnapshot() >= NEARLY_FULL * this.#snapshotBytesMax;
    return size >= NEARLY_FULL * this.#options.limits[1] || (isNearlyCrowded && isSnapshotLarge);
  }

  /** Whether a snapshot should be written now. */
  get isCompactionDue(): boolean {
    const { size, metadata, copiedBytes, untrimmedBytes } = this.machine;
    if (metadata.logBytes + copiedBytes > 2 * size + this.#options.garbageBytes) return true;
    if (untrimmedBytes > 0) return false;
    // Deletes and renewals never wait, so they can use up the room too.
    const isTight = this.#isCrowded(0) && this.#crowdedFreeBytes < 0;
    const needsRoom = isTight || (this.#isRoomAwaited && this.#waiters.size > 0);
    if (needsRoom && this.#hasCrowdedGarbage) return true;
    if (!this.#hasGarbage(0)) return false;
    // Start before the bound is reached, so that writes can continue during the snapshot.
    return this.#waiters.size > 0 || this.#usedBytes + size / 4 > this.#boundBytes;
  }

  /**
   * Whether the log has room for a snapshot. A snapshot that does not fit would leave the log
   * permanently full.
   */
  get fitsSnapshot(): boolean {
    const { snapshotBytes, freeBytes } = this.usage;
    return snapshotBytes <= freeBytes;
  }

  /** The room that the next snapshot needs, and the room that the log has. */
  get usage(): { readonly snapshotBytes: number; readonly freeBytes: number } {
    const snapshotBytes = Math.ceil(this.#measureSnapshot());
    return { snapshotBytes, freeBytes: this.#logBytesMax - this.#logBytes };
  }

  /**
   * Appends a command when the log has room for it, in call order. Rejects with 503 if that takes
   * too long, and with 507 if no compaction can make room.
   */
  write(command: ClientCommand, data: Buffer): Promise<Outcome> {
    const admitted = this.#waiters.size === 0 ? this.#tryWrite(command, data) : null;
    if (admitted !== null) return admitted;
    if (this.#waiters.size >= WAITING_MAX || this.#waitingBytes > WAITING_BYTES_MAX)
      return Promise.reject(overloaded());
    return new Promise((resolve) => {
      const timeOut = () => {
        this.#endWait(waiter, Promise.reject(overloaded()));
        this.admitWaiters();
      };
      const waiter = { command, data, resolve, timer: setTimeout(timeOut, CLUSTER_TIMEOUT_MS) };
      this.#waiters.add(waiter);
      this.#waitingBytes += data.length;
    });
  }

  /** Call it when the log may have more room. */
  admitWaiters(): void {
    for (const waiter of this.#waiters) {
      const admitted = this.#tryWrite(waiter.command, waiter.data);
      if (admitted === null) return;
      this.#endWait(waiter, admitted);
    }
  }

  #endWait(waiter: Waiter, outcome: Promise<Outcome>): void {
    clearTimeout(waiter.timer);
    this.#waiters.delete(waiter);
    this.#waitingBytes -= waiter.data.length;
    waiter.resolve(outcome);
  }

  /** Returns null if the write must wait. */
  #tryWrite(command: ClientCommand, data: Buffer): Promise<Outcome> | null {
    this.#isRoomAwaited = false;
    // A full log must still accept a delete or a close.
    if (command.op === 'delete' || (command.op === 'append' && data.length === 0))
      return this.#tailer.write(command, data);
    const isCrowded = this.#isCrowded(this.#estimateGrowth(command, data));
    const write = isCrowded ? this.#sizeCrowded(command, data) : this.#sizeUncrowded(command, data);
    const mayShrink =
      this.isCompactable &&
      (this.#hasGarbage(this.#pendingBytes) || !this.machine.canStartSnapshot(Date.now()));
    let freeBytes = (mayShrink ? this.#boundBytes : this.#usableBytes) - this.#usedBytes;
    if (isCrowded && !mayShrink) freeBytes = this.#crowdedFreeBytes;
    if (PENDING_WEIGHT * this.#pendingBytes + write.cost <= freeBytes)
      return this.#send(write.command, data, write.cost);
    if (mayShrink || this.#pendingBytes > 0) return null;
    if (isCrowded && this.isCompactable) {
      this.#isRoomAwaited = this.#hasCrowdedGarbage;
      return this.#isRoomAwaited ? null : Promise.resolve({ result: 'streams-full' });
    }
    const detail =
      'the rest of MAX_LOG_BYTES is reserved for a snapshot: raise it, or see /readyz before you delete streams; nothing was written';
    return Promise.reject(new RequestError(507, 'log-full', detail));
  }

  async #send(command: ClientCommand, data: Buffer, cost: number): Promise<Outcome> {
    this.#pendingBytes += cost;
    try {
      return await this.#tailer.write(command, data);
    } finally {
      this.#pendingBytes -= cost;
      this.admitWaiters();
    }
  }

  /** The most that a write adds to the size of the streams, in bytes. */
  #estimateGrowth(command: Create | Append, data: Buffer): number {
    if (command.op === 'append') return data.length;
    const source = command.fork && this.machine.streams.get(command.fork.path);
    return data.length + STREAM_BYTES + (source?.size ?? 0);
  }

  /** Sizes a write for the worst encoding. */
  #sizeUncrowded(command: Create | Append, data: Buffer): SizedWrite {
    const { size } = this.machine;
    // The state machine rejects a write that would exceed the limit.
    const growth = Math.min(
      this.#estimateGrowth(command, data),
      Math.max(0, this.limits[1] - size),
    );
    const cost = Math.ceil(EXPANSION * (data.length + growth)) + measureCommand(command);
    // Concurrent writes may take the streams beyond a third, as far as the worst encoding fits.
    const safeSize = size + this.#measureSafeGrowth(this.#measureSnapshot());
    const limit = Math.max(this.#uncrowdedSize, safeSize);
    return { command: lowerLimit(command, limit), cost };
  }

  /**
   * Sizes a write for its actual encoding. A write that is too large is still sent, with a limit
   * that rejects it, because it may be the retry of a write that has succeeded.
   */
  #sizeCrowded(command: Create | Append, data: Buffer): SizedWrite {
    const { streams, size, overhead } = this.machine;
    const path = command.op === 'append' ? command.path : command.fork?.path;
    const stream = path === undefined ? undefined : streams.get(path);
    const growth = this.#estimateGrowth(command, data);
    const after = this.#measureSnapshot(growth, overhead.estimateGrowth(command, data, stream));
    const logged = Math.ceil(EXPANSION * data.length) + measureCommand(command);
    if (after > this.#snapshotBytesMax)
      return { command: lowerLimit(command, this.#uncrowdedSize), cost: logged };
    const limit = size + growth + measureCommand(command) + this.#measureSafeGrowth(after);
    const cost = logged + Math.ceil(after - this.#measureSnapshot());
    return { command: lowerLimit(command, limit), cost };
  }

  /** By how much other writes, of any encoding, may grow the streams beyond a snapshot of this size. */
  #measureSafeGrowth(bytes: number): number {
    return Math.floor((this.#snapshotBytesMax - bytes) / EXPANSION);
  }

  /** An upper bound of the log bytes of the next snapshot, after the given growth. */
  #measureSnapshot(growth = 0, addedOverhead = 0): number {
    const size = this.machine.size + growth;
    const overhead = this.machine.overhead.bytes + addedOverhead;
    return Math.min(snapshotBytes(size), TEXT_EXPANSION * (size + overhead) + EMPTY_SNAPSHOT_BYTES);
  }

  /** Whether the streams crowd the log after this growth. */
  #isCrowded(growth: number): boolean {
    const size = Math.min(this.machine.size + growth, this.#options.limits[1]);
    return Math.max(size, this.machine.size) > this.#uncrowdedSize;
  }

  get #uncrowdedSize(): number {
    return Math.floor(this.#usableBytes / BOUND_FACTOR);
  }

  /** The largest snapshot of crowded streams. The log has two during a compaction. */
  get #snapshotBytesMax(): number {
    return (this.#crowdedUsableBytes - CROWDED_GARBAGE_BYTES) / 2;
  }

  get #crowdedUsableBytes(): number {
    const max = this.#logBytesMax;
    const headroom = Math.min(HEADROOM_BYTES, Math.max(CROWDED_HEADROOM_BYTES, max / 64));
    return Math.max(this.#usableBytes, max - headroom);
  }

  /** The room for writes in a crowded log, apart from the snapshot in progress or the next one. */
  get #crowdedFreeBytes(): number {
    const reserved = Math.max(this.#measureSnapshot(), snapshotBytes(this.machine.snapshotSize));
    return this.#crowdedUsableBytes - this.#logBytes - reserved;
  }

  get #hasCrowdedGarbage(): boolean {
    return this.#logBytes - this.#measureSnapshot() > CROWDED_GARBAGE_BYTES / 2;
  }

  get #logBytesMax(): number {
    return this.#tailer.limits.maxLogBytes ?? Number.POSITIVE_INFINITY;
  }

  get #logBytes(): number {
    return this.machine.metadata.logBytes + this.machine.untrimmedBytes;
  }

  /** The room that is reserved for the snapshot in progress, or for the next one. */
  get #reservedBytes(): number {
    return snapshotBytes(Math.max(this.machine.size, this.machine.snapshotSize));
  }

  get #usedBytes(): number {
    return this.#logBytes + this.#reservedBytes;
  }

  /** The bytes of `MAX_LOG_BYTES` that writes and snapshots may use; Infinity if it is not set. */
  get #usableBytes(): number {
    return this.#logBytesMax - Math.min(HEADROOM_BYTES, this.#logBytesMax / 8);
  }

  /**
   * The log size at which writes wait for a compaction. It leaves room for a second snapshot within
   * `MAX_LOG_BYTES`, in case a gateway dies while it writes the first.
   */
  get #boundBytes(): number {
    const { limits, garbageBytes } = this.#options;
    const bound = BOUND_FACTOR * limits[1] + Math.max(garbageBytes, MIB);
    return Math.min(bound, this.#usableBytes - this.#reservedBytes);
  }

  /** Whether a compaction would free enough to be worth its cost. */
  #hasGarbage(addedBytes: number): boolean {
    const { size } = this.machine;
    return this.#logBytes + addedBytes > snapshotBytes(size) + size / 8;
  }
}

/** An upper bound of the log bytes of a snapshot of streams with this total size. */
function snapshotBytes(size: number): number {
  return EXPANSION * size + EMPTY_SNAPSHOT_BYTES;
}

/** The approximate log bytes of a command without its data. */
function measureCommand({ path }: ClientCommand): number {
  return COMMAND_BYTES + path.length;
}

/** Lowers a command's limit for all streams to `all`. */
function lowerLimit(command: Create | Append, all: number): Create | Append {
  return all < command.limits[1] ? { ...command, limits: [command.limits[0], all] } : command;
}

function overloaded(): RequestError {
  return new RequestError(503, 'overloaded', 'the log is being compacted; nothing was written');
}
