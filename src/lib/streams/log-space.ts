/**
 * Back-pressure for the writes of clients. The log can only be trimmed after a snapshot has been
 * appended to it, so a write is admitted only if a snapshot still fits behind it. Otherwise it
 * waits for the compaction.
 */
import { type Append, type Create, type Delete, EXPANSION, type Limits } from './commands.ts';
import type { LogTailer } from './log-tailer.ts';
import { CLUSTER_TIMEOUT_MS, WAITING_BYTES_MAX, WAITING_MAX } from './outbox.ts';
import { type Outcome, RequestError } from './outcome.ts';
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
/**
 * The cost of pending writes is multiplied by this factor, because other gateways have pending
 * writes too.
 */
const PENDING_WEIGHT = 4;
/** The approximate log bytes of a command without its path and data. */
const COMMAND_BYTES = 256;
/** The approximate log bytes of a snapshot without streams. */
const EMPTY_SNAPSHOT_BYTES = 4096;

type ClientCommand = Create | Append | Delete;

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

  constructor(
    tailer: Pick<LogTailer, 'limits' | 'write'>,
    machine: StateMachine,
    options: SpaceOptions,
  ) {
    this.#tailer = tailer;
    this.machine = machine;
    this.#options = options;
  }

  /** The configured limits, lowered as far as `MAX_LOG_BYTES` requires. */
  get limits(): Limits {
    const { limits } = this.#options;
    const all = Math.floor(this.#usableBytes / BOUND_FACTOR);
    return all < limits[1] ? [limits[0], all] : limits;
  }

  /** Whether a snapshot should be written now. */
  get isCompactionDue(): boolean {
    const { size, metadata, copiedBytes, untrimmedBytes } = this.machine;
    if (metadata.logBytes + copiedBytes > 2 * size + this.#options.garbageBytes) return true;
    if (untrimmedBytes > 0 || !this.#hasGarbage(0)) return false;
    // Start before the bound is reached, so that writes can continue during the snapshot.
    return this.#waiters.size > 0 || this.#usedBytes + size / 4 > this.#boundBytes;
  }

  /**
   * Whether the log has room for a snapshot. A snapshot that does not fit would leave the log
   * permanently full.
   */
  get fitsSnapshot(): boolean {
    const needed = this.#logBytes + snapshotBytes(this.machine.size);
    return needed <= (this.#tailer.limits.maxLogBytes ?? needed);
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
    // A full log must still accept a delete or a close.
    if (command.op !== 'create' && data.length === 0) return this.#tailer.write(command, data);
    const cost = this.#estimateCost(command, data);
    const mayShrink =
      this.isCompactable &&
      (this.#hasGarbage(this.#pendingBytes) || !this.machine.canStartSnapshot(Date.now()));
    const needed = this.#usedBytes + PENDING_WEIGHT * this.#pendingBytes + cost;
    if (needed <= (mayShrink ? this.#boundBytes : this.#usableBytes))
      return this.#send(command, data, cost);
    if (mayShrink || this.#pendingBytes > 0) return null;
    const detail =
      'the rest of MAX_LOG_BYTES is reserved for a snapshot: delete streams or raise it, and see /readyz; nothing was written';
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

  /** The most that a write adds to the log and to the next snapshot, in bytes. */
  #estimateCost(command: ClientCommand, data: Buffer): number {
    const { streams, size } = this.machine;
    let growth = data.length;
    if (command.op === 'create')
      growth += STREAM_BYTES + ((command.fork && streams.get(command.fork.path)?.size) ?? 0);
    // The state machine rejects a write that would exceed the limit.
    growth = Math.min(growth, Math.max(0, this.limits[1] - size));
    return Math.ceil(EXPANSION * (data.length + growth)) + COMMAND_BYTES + command.path.length;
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
    const { maxLogBytes = Number.POSITIVE_INFINITY } = this.#tailer.limits;
    return maxLogBytes - Math.min(HEADROOM_BYTES, maxLogBytes / 8);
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

function overloaded(): RequestError {
  return new RequestError(503, 'overloaded', 'the log is being compacted; nothing was written');
}
