/**
 * All streams as a deterministic state machine: the same commands in the same order produce the
 * same state on every gateway. It does no I/O and reads no clock; time comes from the timestamps
 * that the master assigns to entries.
 */
import type { Append, Create, Limits, LoggedCommand, Producer } from './commands.ts';
import { APPEND_BYTES, Content } from './content.ts';
import type { Outcome, RejectionName } from './outcome.ts';
import { isExpired, isJson, mediaTypeOf, type Stream } from './stream.ts';

/** The overhead charged per stream and per producer, in addition to their strings. */
const [STREAM_BYTES, PRODUCER_BYTES] = [1024, 128];
/**
 * A new snapshot may start after this long without a part, because the gateway writing the current
 * one may have died.
 */
const SNAPSHOT_TIMEOUT_MS = 30_000;

const DONE: Outcome = { result: 'done' };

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
  /** Called when a stream is appended to, closed or removed. */
  onChange: (path: string) => void = () => {};

  constructor(metadata?: Metadata, streams: readonly Stream[] = []) {
    this.metadata = metadata ?? { now: 0, origin: 0, floor: 0, logBytes: 0, snapshot: null };
    this.streams = new Map(streams.map((stream) => [stream.path, stream]));
    for (const { size } of streams) this.size += size;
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
        for (const path of this.streams.keys()) this.#find(path);
        return DONE;
      case 'begin':
        if (!this.canStartSnapshot(metadata.now)) return { result: 'repeated' };
        metadata.snapshot = { of: seq, at: metadata.now, logBytes: metadata.logBytes };
        return DONE;
      case 'part':
      case 'end':
        return this.#advanceSnapshot(command.of, command.op === 'end');
    }
    const stream = this.#find(command.path);
    if (stream === undefined) return { result: 'no-stream' };
    if (stream.state === 'gone') return { result: 'gone' };
    if (command.op === 'append') return this.#append(stream, command, data);
    if (command.op === 'use') stream.usedAt = metadata.now;
    if (command.op === 'delete') this.#remove(stream);
    return DONE;
  }

  #advanceSnapshot(of: number, isEnd: boolean): Outcome {
    const { metadata } = this;
    const { snapshot } = metadata;
    if (snapshot?.of !== of) return { result: 'repeated' };
    metadata.snapshot = isEnd ? null : { ...snapshot, at: metadata.now };
    if (isEnd) [metadata.floor, metadata.logBytes] = [of, metadata.logBytes - snapshot.logBytes];
    return DONE;
  }

  /** Looks up a stream, removing it first if it has expired. */
  #find(path: string): Stream | undefined {
    const stream = this.streams.get(path);
    if (stream === undefined || !isExpired(stream, this.metadata.now)) return stream;
    this.#remove(stream);
    return this.streams.get(path);
  }

  /**
   * Removes a stream. One that has forks stays as a tombstone, and removing the last fork frees the
   * tombstone of its source.
   */
  #remove(first: Stream): void {
    this.#grow(first, -first.content.size);
    [first.state, first.content] = ['gone', new Content()];
    this.onChange(first.path);
    let stream: Stream | undefined = first;
    while (stream?.state === 'gone' && stream.forks === 0) {
      this.streams.delete(stream.path);
      this.size -= stream.size;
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
    if (existing !== undefined) {
      const isSame = existing.terms === terms && existing.state === (close ? 'closed' : 'open');
      return isSame && isOfType(existing)
        ? outcomeOf('repeated', existing)
        : { result: 'stream-exists' };
    }
    const source = fork && this.#find(fork.path);
    if (fork && source === undefined) return { result: 'no-stream' };
    if (source?.state === 'gone') return { result: 'source-gone' };
    if (source && !isOfType(source)) return { result: 'type-differs' };
    const content = source ? forkContent(source, fork) : new Content();
    if (content === null) return { result: 'bad-offset' };
    content.append(data);
    const type = source?.type ?? (requestedType as string);
    const size = STREAM_BYTES + path.length + type.length + terms.length + content.size;
    const rejection = this.#checkSize(0, size, command.limits);
    if (rejection !== null) return { result: rejection };
    const { metadata } = this;
    const hasOwnExpiry = command.ttl !== undefined || command.expiresAt !== undefined;
    const { ttl = null, expiresAt = null } = hasOwnExpiry || !source ? command : source;
    const lifetimeMs = expiresAt === null ? command.lifetimeMs : 0;
    if (source) source.forks += 1;
    else metadata.origin = Math.max(metadata.origin + 1, metadata.now);
    const stream: Stream = {
      path,
      id,
      origin: source?.origin ?? metadata.origin,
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
    this.size += size;
    return outcomeOf('done', stream);
  }

  #append(stream: Stream, command: Append, data: Buffer): Outcome {
    const { producer, seq, close } = command;
    const last = producer && stream.producers.get(producer[0]);
    const early =
      (producer && checkDuplicate(producer, last)) ?? checkAppend(stream, command, data, last);
    if (early === 'repeated') stream.usedAt = this.metadata.now;
    if (early !== null) return outcomeOf(early, stream, last);
    const producerBytes = producer && last === undefined ? PRODUCER_BYTES + producer[0].length : 0;
    const seqBytes = seq === undefined ? 0 : seq.length - (stream.seq?.length ?? 0);
    const addedBytes = producerBytes + seqBytes + (data.length && data.length + APPEND_BYTES);
    // A full stream can still be closed.
    const rejection =
      data.length > 0 ? this.#checkSize(stream.size, addedBytes, command.limits) : null;
    if (rejection !== null) return outcomeOf(rejection, stream);
    stream.content.append(data);
    this.#grow(stream, addedBytes);
    stream.usedAt = this.metadata.now;
    stream.seq = seq ?? stream.seq;
    if (close) stream.state = 'closed';
    if (producer) stream.producers.set(producer[0], [producer[1], producer[2]]);
    this.onChange(stream.path);
    return outcomeOf('done', stream, producer && stream.producers.get(producer[0]));
  }
}

type ProducerState = Outcome['producer'];

function outcomeOf(result: Outcome['result'], stream: Stream, producer?: ProducerState): Outcome {
  const { origin, type, state, content } = stream;
  return { result, stream: { origin, type, state, length: content.length }, producer };
}

function isSameType(type: string, other: string): boolean {
  return type === other || mediaTypeOf(type) === mediaTypeOf(other);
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
  if (stream.state === 'closed') return data.length > 0 || producer ? 'closed' : 'repeated';
  if (data.length > 0 && !isSameType(type, stream.type)) return 'type-differs';
  if (producer) {
    const isNewEpoch = last !== undefined && producer[1] > last[0];
    const next = last === undefined || isNewEpoch ? 0 : last[1] + 1;
    if (producer[2] !== next) return isNewEpoch ? 'bad-producer-seq' : 'producer-gap';
  }
  return seq !== undefined && stream.seq !== null && seq <= stream.seq ? 'seq-not-greater' : null;
}

/** The initial content of a fork; null if the source has no such offset. */
function forkContent({ content, origin, type }: Stream, fork: Create['fork']): Content | null {
  const { offset: [of, from] = [origin, content.length], sub = 0 } = fork ?? {};
  if (!(of === origin || of + from === 0) || !content.isBoundary(from)) return null;
  const end = content.within(from, sub, isJson(type));
  return end === null ? null : content.prefix(end);
}
