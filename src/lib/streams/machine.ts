/**
 * All streams as a deterministic state machine: the same commands in the same order produce the
 * same state on every gateway. It does no I/O and reads no clock; time comes from the timestamps
 * that the master assigns to entries.
 */
import type { Append, Create, Limits, Logged, Producer } from './commands.ts';
import { APPEND_BYTES, Content } from './content.ts';
import type { Outcome, RefusalName } from './outcome.ts';
import { isExpired, isJson, mediaTypeOf, type Stream } from './stream.ts';

/** The overhead charged per stream and per producer, in addition to their strings. */
const [STREAM_BYTES, PRODUCER_BYTES] = [1024, 128];
/**
 * A new snapshot may start after this long without a part, because the gateway writing the current
 * one may have died.
 */
const SNAPSHOT_SILENCE_MS = 30_000;

const DONE: Outcome = { result: 'done' };

/** The state machine's state apart from its streams. Serialized in snapshots. */
export interface Facts {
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

export class Machine {
  readonly streams: Map<string, Stream>;
  readonly facts: Facts;
  /** The total size of all streams, in bytes. */
  size = 0;
  /** Called when a stream is appended to, closed or removed. */
  onChange: (path: string) => void = () => {};

  constructor(facts?: Facts, streams: readonly Stream[] = []) {
    this.facts = facts ?? { now: 0, origin: 0, floor: 0, logBytes: 0, snapshot: null };
    this.streams = new Map(streams.map((stream) => [stream.path, stream]));
    for (const { size } of streams) this.size += size;
  }

  /** Whether a `begin` command at time `now` would be accepted. */
  mayBegin(now: number): boolean {
    const { snapshot } = this.facts;
    return snapshot === null || now - snapshot.at >= SNAPSHOT_SILENCE_MS;
  }

  /**
   * Applies a command. Returns null if the command predates the last snapshot; it is then ignored
   * and must be resent.
   */
  apply({ command, data, known, seq, time, bytes }: Logged): Outcome | null {
    const { facts } = this;
    facts.now = Math.max(facts.now, time);
    facts.logBytes += bytes;
    // Trimming discards idempotency keys, so this could be a duplicate of a trimmed command.
    if (known < facts.floor && command.op !== 'part') return null;
    switch (command.op) {
      case 'create':
        return this.#create(command, data, seq);
      case 'sweep':
        for (const path of this.streams.keys()) this.#find(path);
        return DONE;
      case 'begin':
        if (!this.mayBegin(facts.now)) return { result: 'repeated' };
        facts.snapshot = { of: seq, at: facts.now, logBytes: facts.logBytes };
        return DONE;
      case 'part':
      case 'end':
        return this.#goOn(command.of, command.op === 'end');
    }
    const stream = this.#find(command.path);
    if (stream === undefined) return { result: 'no-stream' };
    if (stream.state === 'gone') return { result: 'gone' };
    if (command.op === 'append') return this.#append(stream, command, data);
    if (command.op === 'use') stream.usedAt = facts.now;
    if (command.op === 'delete') this.#remove(stream);
    return DONE;
  }

  #goOn(of: number, isEnd: boolean): Outcome {
    const { facts } = this;
    const { snapshot } = facts;
    if (snapshot?.of !== of) return { result: 'repeated' };
    facts.snapshot = isEnd ? null : { ...snapshot, at: facts.now };
    if (isEnd) [facts.floor, facts.logBytes] = [of, facts.logBytes - snapshot.logBytes];
    return DONE;
  }

  /** Looks up a stream, removing it first if it has expired. */
  #find(path: string): Stream | undefined {
    const stream = this.streams.get(path);
    if (stream === undefined || !isExpired(stream, this.facts.now)) return stream;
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

  #refusalOfSize(size: number, more: number, [stream, all]: Limits): RefusalName | null {
    if (size + more > stream) return 'stream-full';
    return this.size + more > all ? 'streams-full' : null;
  }

  #create(command: Create, data: Buffer, id: number): Outcome {
    const { path, fork, close } = command;
    const terms = JSON.stringify([command.ttl, command.expiresAt, fork]);
    const asked = command.type ?? (fork === undefined ? 'application/octet-stream' : null);
    const isOfType = ({ type }: Stream) => asked === null || isSameType(asked, type);
    const there = this.#find(path);
    if (there !== undefined) {
      const isSame = there.terms === terms && there.state === (close ? 'closed' : 'open');
      return isSame && isOfType(there) ? told('repeated', there) : { result: 'stream-exists' };
    }
    const source = fork && this.#find(fork.path);
    if (fork && source === undefined) return { result: 'no-stream' };
    if (source?.state === 'gone') return { result: 'source-gone' };
    if (source && !isOfType(source)) return { result: 'type-differs' };
    const content = source ? forked(source, fork) : new Content();
    if (content === null) return { result: 'bad-offset' };
    content.append(data);
    const type = source?.type ?? (asked as string);
    const size = STREAM_BYTES + path.length + type.length + terms.length + content.size;
    const refusal = this.#refusalOfSize(0, size, command.limits);
    if (refusal !== null) return { result: refusal };
    const { facts } = this;
    const hasOwn = command.ttl !== undefined || command.expiresAt !== undefined;
    const { ttl = null, expiresAt = null } = hasOwn || !source ? command : source;
    const lifetimeMs = expiresAt === null ? command.lifetimeMs : 0;
    if (source) source.forks += 1;
    else facts.origin = Math.max(facts.origin + 1, facts.now);
    const stream: Stream = {
      path,
      id,
      origin: source?.origin ?? facts.origin,
      type,
      terms,
      ttl,
      expiresAt,
      idleMs: ttl === null ? lifetimeMs : Math.max(1, 1000 * ttl),
      source: source?.path ?? null,
      producers: new Map(),
      content,
      usedAt: facts.now,
      seq: null,
      forks: 0,
      state: close ? 'closed' : 'open',
      size,
    };
    this.streams.set(path, stream);
    this.size += size;
    return told('done', stream);
  }

  #append(stream: Stream, command: Append, data: Buffer): Outcome {
    const { producer, seq, close } = command;
    const last = producer && stream.producers.get(producer[0]);
    const early = (producer && repeatOf(producer, last)) ?? refusalOf(stream, command, data, last);
    if (early === 'repeated') stream.usedAt = this.facts.now;
    if (early !== null) return told(early, stream, last);
    const joins = producer && last === undefined ? PRODUCER_BYTES + producer[0].length : 0;
    const seqs = seq === undefined ? 0 : seq.length - (stream.seq?.length ?? 0);
    const more = joins + seqs + (data.length && data.length + APPEND_BYTES);
    // A full stream can still be closed.
    const refusal = data.length > 0 ? this.#refusalOfSize(stream.size, more, command.limits) : null;
    if (refusal !== null) return told(refusal, stream);
    stream.content.append(data);
    this.#grow(stream, more);
    stream.usedAt = this.facts.now;
    stream.seq = seq ?? stream.seq;
    if (close) stream.state = 'closed';
    if (producer) stream.producers.set(producer[0], [producer[1], producer[2]]);
    this.onChange(stream.path);
    return told('done', stream, producer && stream.producers.get(producer[0]));
  }
}

type Last = Outcome['producer'];

function told(result: Outcome['result'], stream: Stream, producer?: Last): Outcome {
  const { origin, type, state, content } = stream;
  return { result, stream: { origin, type, state, length: content.length }, producer };
}

function isSameType(one: string, other: string): boolean {
  return one === other || mediaTypeOf(one) === mediaTypeOf(other);
}

/**
 * Classifies a producer append that is at or before the producer's last position, regardless of its
 * content.
 */
function repeatOf([, epoch, seq]: Producer, last: Last): 'repeated' | 'stale-producer' | null {
  if (last === undefined || epoch > last[0]) return null;
  if (epoch < last[0]) return 'stale-producer';
  return seq <= last[1] ? 'repeated' : null;
}

function refusalOf(stream: Stream, command: Append, data: Buffer, last: Last) {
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
function forked({ content, origin, type }: Stream, fork: Create['fork']): Content | null {
  const { offset: [of, from] = [origin, content.length], sub = 0 } = fork ?? {};
  if (!(of === origin || of + from === 0) || !content.isBoundary(from)) return null;
  const end = content.within(from, sub, isJson(type));
  return end === null ? null : content.prefix(end);
}
