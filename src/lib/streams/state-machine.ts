/**
 * All streams as a deterministic state machine: the same commands in the same order produce the
 * same state on every gateway. It does no I/O and reads no clock; time comes from the timestamps
 * that the master assigns to entries.
 */
import type {
  Append,
  Create,
  Delete,
  Limits,
  LoggedCommand,
  Offset,
  Producer,
} from './commands.ts';
import { APPEND_BYTES, Content } from './content.ts';
import { EncodingOverhead } from './encoding-overhead.ts';
import { ExpiryQueue } from './expiry-queue.ts';
import { LifetimeCounts } from './lifetime-counts.ts';
import type { Outcome, RejectionName } from './outcome.ts';
import { PathAliases } from './paths.ts';
import { meetsPreconditions } from './preconditions.ts';
import {
  hasDefaultLifetime,
  isExpired,
  isJson,
  normalizeMediaType,
  type Stream,
} from './stream.ts';

/** The overhead charged per stream, in addition to its strings. */
export const STREAM_BYTES = 1024;
/** The overhead charged per producer, in addition to its id. */
export const PRODUCER_BYTES = 128;
/**
 * A new snapshot may start after this long without a part, because the gateway writing the current
 * one may have died.
 */
const SNAPSHOT_TIMEOUT_MS = 30_000;

const DONE: Outcome = { result: 'done' };
const UNMET: Outcome = { result: 'precondition-failed' };

/** The state machine's state apart from its streams. Serialized in snapshots. */
export interface Metadata {
  /** The timestamp of the last command, in Unix ms. */
  now: number;
  /** The `origin` of the newest stream. */
  origin: number;
  /**
   * The seq at which the last complete snapshot began, up to which the log may be trimmed; 0 if
   * there is none.
   */
  floor: number;
  /** The size of the log from `floor` onward. */
  logBytes: number;
  /**
   * The snapshot in progress: its seq, the time of its last progress, and `logBytes` when it began.
   */
  snapshot: { readonly of: number; readonly at: number; readonly logBytes: number } | null;
}

export class StateMachine {
  readonly streams: Map<string, Stream>;
  readonly metadata: Metadata;
  /** The total size of all streams, in bytes. */
  size = 0;
  readonly overhead = new EncodingOverhead();
  /** `size` when the snapshot in progress began; 0 if there is none. */
  snapshotSize = 0;
  /** The size of the log before `floor`. The gateway resets it when that part has been trimmed. */
  untrimmedBytes = 0;
  /**
   * The bytes that forks have copied since the last snapshot began. A starting gateway has to copy
   * them again.
   */
  copiedBytes = 0;
  readonly lifetimes = new LifetimeCounts();
  /** The number of streams that have expired in this state machine. */
  expiredCount = 0;
  /** Called when a stream is appended to, closed or removed. */
  onChange: (path: string) => void = () => {};
  readonly #expiries: ExpiryQueue;
  readonly #aliases = new PathAliases();

  constructor(metadata?: Metadata, streams: readonly Stream[] = []) {
    this.metadata = metadata ?? { now: 0, origin: 0, floor: 0, logBytes: 0, snapshot: null };
    this.streams = new Map(streams.map((stream) => [stream.path, stream]));
    this.#expiries = new ExpiryQueue(this.streams);
    for (const stream of streams) {
      this.#aliases.add(stream.path);
      this.size += stream.size;
      this.overhead.measure(stream);
      this.lifetimes.add(stream);
    }
  }

  /** The path under which the stream at this request path is stored, or would be created. */
  resolve(path: string): string {
    return this.#aliases.resolve(path, this.streams);
  }

  /** Whether a `sweep` at time `now` would remove a stream. */
  hasExpired(now: number): boolean {
    return this.#expiries.firstExpired(now) !== null;
  }

  /** The first half of the offset of byte position `at` in this stream. */
  originAt(stream: Stream, at: number): number {
    return this.#findOwner(stream, at).origin;
  }

  /** Why a stream cannot be read from this offset; null if it can. */
  checkOffset(stream: Stream, [origin, at]: Offset): 'bad-offset' | 'old-offset' | null {
    if (origin + at === 0) return null;
    if (origin > stream.origin) return 'bad-offset';
    if (origin !== this.originAt(stream, at)) return 'old-offset';
    return stream.content.isBoundary(at) ? null : 'bad-offset';
  }

  /** The stream or ancestor whose offsets cover position `at`. Deleted ancestors remain as tombstones. */
  #findOwner(stream: Stream, at: number): Stream {
    let owner = stream;
    while (owner.inherited !== undefined && at <= owner.inherited[1])
      owner = this.streams.get(owner.inherited[0]) as Stream;
    return owner;
  }

  /** Whether a `begin` command at time `now` would be accepted. */
  canStartSnapshot(now: number): boolean {
    const { snapshot } = this.metadata;
    return snapshot === null || now - snapshot.at >= SNAPSHOT_TIMEOUT_MS;
  }

  /**
   * Applies a command. Returns null if the command predates the last snapshot; it is then ignored
   * and must be resent.
   */
  apply({ command, data, known, seq, time, bytes }: LoggedCommand): Outcome | null {
    const { metadata } = this;
    metadata.now = Math.max(metadata.now, time);
    metadata.logBytes += bytes;
    // Trimming discards idempotency keys, so this could be a duplicate of a trimmed command.
    if (known < metadata.floor && command.op !== 'part') return null;
    switch (command.op) {
      case 'create':
        return this.#create(command, data, seq);
      case 'sweep':
        return this.#sweep();
      case 'renew':
        return this.#renew(command.lifetimeMs);
      case 'begin':
        if (!this.canStartSnapshot(metadata.now)) return { result: 'repeated' };
        metadata.snapshot = { of: seq, at: metadata.now, logBytes: metadata.logBytes };
        this.snapshotSize = this.size;
        this.copiedBytes = 0;
        return DONE;
      case 'part':
      case 'end':
        return this.#advanceSnapshot(command.of, command.op === 'end');
    }
    const stream = this.#find(command.path);
    if (stream === undefined) return { result: 'no-stream' };
    if (stream.state === 'gone') return { result: 'gone' };
    if (command.op === 'append') return this.#append(stream, command, data);
    if (command.op === 'delete') return this.#delete(stream, command);
    if (command.op === 'use') stream.usedAt = metadata.now;
    return DONE;
  }

  #sweep(): Outcome {
    for (;;) {
      const stream = this.#expiries.firstExpired(this.metadata.now);
      if (stream === null) return DONE;
      this.#expire(stream);
    }
  }

  /** Includes streams that are overdue, because only a command removes them. */
  #renew(lifetimeMs: number): Outcome {
    for (const stream of this.streams.values()) {
      if (!hasDefaultLifetime(stream)) continue;
      this.lifetimes.remove(stream);
      stream.idleMs = lifetimeMs;
      stream.usedAt = this.metadata.now;
      this.lifetimes.add(stream);
      this.#expiries.add(stream);
    }
    return DONE;
  }

  #delete(stream: Stream, command: Delete): Outcome {
    if (!meetsPreconditions(command, stream)) return UNMET;
    this.#remove(stream);
    return DONE;
  }

  #advanceSnapshot(of: number, isEnd: boolean): Outcome {
    const { metadata } = this;
    const { snapshot } = metadata;
    if (snapshot?.of !== of) return { result: 'repeated' };
    metadata.snapshot = isEnd ? null : { ...snapshot, at: metadata.now };
    if (!isEnd) return DONE;
    metadata.floor = of;
    metadata.logBytes -= snapshot.logBytes;
    this.untrimmedBytes += snapshot.logBytes;
    this.snapshotSize = 0;
    return DONE;
  }

  /** Looks up a stream, removing it first if it has expired. */
  #find(path: string): Stream | undefined {
    const stream = this.streams.get(path);
    if (stream === undefined || !isExpired(stream, this.metadata.now)) return stream;
    this.#expire(stream);
    return this.streams.get(path);
  }

  #expire(stream: Stream): void {
    this.expiredCount += 1;
    this.#remove(stream);
  }

  /**
   * Removes a stream. One that has forks stays as a tombstone, and removing the last fork frees the
   * tombstone of its source.
   */
  #remove(first: Stream): void {
    this.#grow(first, -first.content.size);
    this.lifetimes.remove(first);
    first.state = 'gone';
    first.content = new Content();
    this.overhead.measure(first);
    this.onChange(first.path);
    let stream: Stream | undefined = first;
    while (stream?.state === 'gone' && stream.forks === 0) {
      this.streams.delete(stream.path);
      this.#aliases.delete(stream.path);
      this.size -= stream.size;
      this.overhead.remove(stream);
      stream = stream.source === null ? undefined : this.streams.get(stream.source);
      if (stream !== undefined) stream.forks -= 1;
    }
  }

  #grow(stream: Stream, bytes: number): void {
    stream.size += bytes;
    this.size += bytes;
  }

  #checkSize(size: number, addedBytes: number, [stream, all]: Limits): RejectionName | null {
    if (size + addedBytes > stream) return 'stream-full';
    return this.size + addedBytes > all ? 'streams-full' : null;
  }

  #create(command: Create, data: Buffer, id: number): Outcome {
    const { path, fork, close } = command;
    const terms = JSON.stringify([command.ttl, command.expiresAt, fork]);
    const requestedType = command.type ?? (fork === undefined ? 'application/octet-stream' : null);
    const isOfType = ({ type }: Stream) =>
      requestedType === null || isSameType(requestedType, type);
    const existing = this.#find(path);
    if (existing?.state !== 'gone' && !meetsPreconditions(command, existing)) return UNMET;
    if (existing !== undefined) {
      const isSame = existing.terms === terms && existing.state === (close ? 'closed' : 'open');
      return isSame && isOfType(existing)
        ? this.#buildOutcome('repeated', existing)
        : { result: 'stream-exists' };
    }
    const source = fork && this.#find(fork.path);
    if (fork && source === undefined) return { result: 'no-stream' };
    if (source?.state === 'gone') return { result: 'source-gone' };
    if (source && !isOfType(source)) return { result: 'type-differs' };
    const length = source ? this.#forkLength(source, fork) : 0;
    if (length === null) return { result: 'bad-offset' };
    const type = source?.type ?? (requestedType as string);
    const contentSize = (source?.content.prefixSize(length) ?? 0) + chargedBytes(data);
    const size = STREAM_BYTES + path.length + type.length + terms.length + contentSize;
    const rejection = this.#checkSize(0, size, command.limits);
    if (rejection !== null) return { result: rejection };
    const content = source?.content.prefix(length) ?? new Content();
    content.append(data);
    this.copiedBytes += length;
    const { metadata } = this;
    const hasOwnExpiry = command.ttl !== undefined || command.expiresAt !== undefined;
    const { ttl = null, expiresAt = null } = hasOwnExpiry || !source ? command : source;
    const lifetimeMs = expiresAt === null ? command.lifetimeMs : 0;
    if (source) source.forks += 1;
    const sharedOrigin = command.hasOwnOrigin ? undefined : source?.origin;
    if (sharedOrigin === undefined) metadata.origin = Math.max(metadata.origin + 1, metadata.now);
    const owner = source && command.hasOwnOrigin && this.#findOwner(source, length);
    const stream: Stream = {
      path,
      id,
      origin: sharedOrigin ?? metadata.origin,
      ...(owner && { inherited: [owner.path, length] }),
      type,
      terms,
      ttl,
      expiresAt,
      idleMs: ttl === null ? lifetimeMs : Math.max(1, 1000 * ttl),
      source: source?.path ?? null,
      producers: new Map(),
      content,
      usedAt: metadata.now,
      seq: null,
      forks: 0,
      state: close ? 'closed' : 'open',
      size,
    };
    this.streams.set(path, stream);
    this.#aliases.add(path);
    this.#expiries.add(stream);
    this.lifetimes.add(stream);
    this.size += size;
    this.overhead.measure(stream);
    return this.#buildOutcome('done', stream);
  }

  /** The number of bytes that a fork inherits; null if the source has no such offset. */
  #forkLength(source: Stream, fork: Create['fork']): number | null {
    const { content, type } = source;
    const { offset, sub = 0 } = fork ?? {};
    if (offset !== undefined && this.checkOffset(source, offset) !== null) return null;
    return content.within(offset?.[1] ?? content.length, sub, isJson(type));
  }

  #append(stream: Stream, command: Append, data: Buffer): Outcome {
    const { producer, seq, close } = command;
    const last = producer && stream.producers.get(producer[0]);
    const early =
      (producer && checkDuplicate(producer, last)) ?? checkAppend(stream, command, data, last);
    if (early === 'repeated') stream.usedAt = this.metadata.now;
    if (early !== null) return this.#buildOutcome(early, stream, last);
    const producerBytes = producer && last === undefined ? PRODUCER_BYTES + producer[0].length : 0;
    const seqBytes = seq === undefined ? 0 : seq.length - (stream.seq?.length ?? 0);
    const addedBytes = producerBytes + seqBytes + chargedBytes(data);
    // A full stream can still be closed.
    const rejection =
      data.length > 0 ? this.#checkSize(stream.size, addedBytes, command.limits) : null;
    if (rejection !== null) return this.#buildOutcome(rejection, stream);
    stream.content.append(data);
    this.#grow(stream, addedBytes);
    const newProducer = producer && last === undefined ? producer[0] : '';
    this.overhead.addAppend(stream, data, newProducer + (seq ?? ''));
    stream.usedAt = this.metadata.now;
    stream.seq = seq ?? stream.seq;
    if (close) stream.state = 'closed';
    if (producer) stream.producers.set(producer[0], [producer[1], producer[2]]);
    this.onChange(stream.path);
    return this.#buildOutcome('done', stream, producer && stream.producers.get(producer[0]));
  }

  #buildOutcome(result: Outcome['result'], stream: Stream, producer?: ProducerState): Outcome {
    const { type, state, content } = stream;
    const origin = this.originAt(stream, content.length);
    return { result, stream: { origin, type, state, length: content.length }, producer };
  }
}

type ProducerState = Outcome['producer'];

/** The size charged for an append of this data. */
function chargedBytes(data: Buffer): number {
  return data.length && data.length + APPEND_BYTES;
}

function isSameType(type: string, other: string): boolean {
  return type === other || normalizeMediaType(type) === normalizeMediaType(other);
}

/**
 * Classifies a producer append that is at or before the producer's last position, regardless of its
 * content.
 */
function checkDuplicate(
  [, epoch, seq]: Producer,
  last: ProducerState,
): 'repeated' | 'stale-producer' | null {
  if (last === undefined || epoch > last[0]) return null;
  if (epoch < last[0]) return 'stale-producer';
  return seq <= last[1] ? 'repeated' : null;
}

function checkAppend(stream: Stream, command: Append, data: Buffer, last: ProducerState) {
  const { producer, seq, type = '' } = command;
  if (!meetsPreconditions(command, stream)) return 'precondition-failed';
  if (stream.state === 'closed') return data.length > 0 || producer ? 'closed' : 'repeated';
  if (data.length > 0 && !isSameType(type, stream.type)) return 'type-differs';
  if (producer) {
    const isNewEpoch = last !== undefined && producer[1] > last[0];
    const next = last === undefined || isNewEpoch ? 0 : last[1] + 1;
    if (producer[2] !== next) return isNewEpoch ? 'bad-producer-seq' : 'producer-gap';
  }
  return seq !== undefined && stream.seq !== null && seq <= stream.seq ? 'seq-not-greater' : null;
}
