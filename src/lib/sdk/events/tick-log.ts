/** The ticks of one schedule in the log: reads the newest, and appends the next unless another has arrived. */

import type { ReplicatedLogClient } from '../client/client.ts';
import type { ProblemError } from '../client/errors.ts';
import type { Entry } from '../client/responses.ts';

const NAME_PREFIX = 'schedule:';
/** The rules for tags. The client would report a broken one as an error in an option `tags`. */
const NAME = /^[^\p{White_Space}\p{Cc}\p{Cs}\ufeff,"\\*]+$/u;
const NAME_BYTES_MAX = 255 - NAME_PREFIX.length;
const TIME_PREFIX = 'at:';
const TIME_TAG = /^at:\d{4}-\d\d-\d\dT/;
/** While the newest matches are no ticks, each read takes this many times more. */
const READ_GROWTH = 16;
/** The first read looks past this many late results, because a log may have ticks with random idempotency keys, from 0.6.0. */
const FIRST_READ_COUNT = 16;

export type TickClient = Pick<ReplicatedLogClient, 'append' | 'read' | 'readAll'>;

export interface TickState {
  /** The time of the newest retained tick, in ms since 1970; null if there is none. */
  readonly time: number | null;
  /** The end of the log before that tick was read. */
  readonly logId: string | null;
  readonly length: number;
  readonly position: string;
}

export class TickLog {
  readonly #log: TickClient;
  readonly #tag: string;
  readonly #signal: AbortSignal | undefined;
  readonly #keyPrefix: string;
  /** The log id and epoch in which `#newestTime` holds. A restore or a forced recovery can remove ticks. */
  #history: string | null = null;
  #newestTime = Number.NEGATIVE_INFINITY;

  constructor(log: TickClient, name: string, signal: AbortSignal | undefined) {
    const isValid = typeof name === 'string' && NAME.test(name);
    if (!isValid || new TextEncoder().encode(name).length > NAME_BYTES_MAX)
      throw new TypeError(
        `the name of a schedule becomes part of a tag, so it must have 1 to ${NAME_BYTES_MAX} bytes, and no white space, control character or any of , " \\ *; got '${name}'`,
      );
    this.#log = log;
    this.#tag = NAME_PREFIX + name;
    this.#signal = signal;
    this.#keyPrefix = `${NAME_PREFIX}${hashName(name)}:`;
  }

  /** The newest known tick. Unlike a read, it is not set back by a late result that copies its tick's tags. */
  get newestTime(): number {
    return this.#newestTime;
  }

  advanceTo(time: number): void {
    this.#newestTime = Math.max(this.#newestTime, time);
  }

  /** Linearizable, because a stale node could hide a missed tick until the next one. */
  async read(): Promise<TickState> {
    const { logId, epoch, length, position } = await this.#readEnd();
    if (position === undefined)
      throw new Error('a read lacks the header Log-Position; a proxy may have removed it');
    const history = `${logId}/${epoch}`;
    const isFirstRead = history !== this.#history;
    const time = await this.#readNewestTime(isFirstRead ? FIRST_READ_COUNT : 1);
    this.#history = history;
    if (isFirstRead) this.#newestTime = Number.NEGATIVE_INFINITY;
    if (time !== null) this.advanceTo(time);
    return { time, logId, length, position };
  }

  #readEnd() {
    return this.#log.read({ last: 0, readConcern: 'linearizable', signal: this.#signal });
  }

  /** The newest messages with the schedule's tag may be no ticks, such as results that copy the tag. */
  async #readNewestTime(firstCount: number): Promise<number | null> {
    const options = {
      tags: [this.#tag],
      readConcern: 'linearizable',
      signal: this.#signal,
    } as const;
    for (let last = firstCount; ; last *= READ_GROWTH) {
      let time: number | null = null;
      let count = 0;
      for await (const entry of this.#log.readAll({ ...options, last })) {
        const tick = this.#parseTime(entry);
        if (tick !== null) time = Math.max(tick, time ?? tick);
        count += 1;
      }
      if (time !== null || count < last) return time;
    }
  }

  /**
   * Until when messages that were appended after the read `earlier` may have been trimmed, in ms since 1970.
   * -Infinity if none has been, and Infinity if that is unknown.
   */
  async findTrimmedTime(earlier: TickState | null): Promise<number> {
    // The end is read again, because a trim during `read` may have removed the tick that it searched for.
    const { logId, start } = await this.#readEnd();
    const seenLength = earlier !== null && earlier.logId === logId ? earlier.length : 0;
    if (start <= seenLength + 1) return Number.NEGATIVE_INFINITY;
    const options = { limit: 1, readConcern: 'linearizable', signal: this.#signal } as const;
    for await (const { time } of this.#log.readAll(options))
      if (time !== undefined) return Date.parse(time);
    return Number.POSITIVE_INFINITY;
  }

  /** The schedule's tags precede similar tags of the event, because `read` and `orderBy` take the first. */
  addTags(tags: readonly string[], at: number): string[] {
    const isSimilar = (tag: string) => tag.startsWith(NAME_PREFIX) || tag.startsWith(TIME_PREFIX);
    const added = [this.#tag, TIME_PREFIX + new Date(at).toISOString()];
    return [...tags.filter((tag) => !isSimilar(tag)), ...added, ...tags.filter(isSimilar)];
  }

  /**
   * Resolves when the log has the tick, also from another copy.
   * @throws ConflictError, TrimmedError or LogResetError if `state` is out of date
   */
  async append(
    at: number,
    message: string,
    tags: readonly string[],
    { position }: TickState,
  ): Promise<void> {
    // Unlike a seq, a position names its log. A trim beyond it fails the condition too.
    const unless = { tags: [this.#tag], after: position };
    const key = this.#keyPrefix + new Date(at).toISOString();
    try {
      await this.#log.append(message, { tags, unless, w: 'majority', key, signal: this.#signal });
    } catch (error) {
      // Another copy's event may differ, as by its trace or a generated id.
      if ((error as ProblemError | null)?.problem !== 'idempotency-key-reused') throw error;
    }
    this.advanceTo(at);
  }

  #parseTime({ tags = [] }: Entry): number | null {
    if (tags.find((tag) => tag.startsWith(NAME_PREFIX)) !== this.#tag) return null;
    const time = Date.parse(
      tags.find((tag) => TIME_TAG.test(tag))?.slice(TIME_PREFIX.length) ?? '',
    );
    return Number.isNaN(time) ? null : time;
  }
}

/** 64-bit FNV-1a, because a key has at most 255 ASCII characters. All versions must compute the same hash. */
function hashName(name: string): string {
  let hash = 0xcbf29ce484222325n;
  for (const byte of new TextEncoder().encode(name))
    hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n);
  return hash.toString(16);
}
