/** The ticks of one schedule in the log: reads the newest, and appends the next unless another has arrived. */
import { type Entry, NoAnswerError, type ReplicatedLogClient } from '../../client.ts';
import { raceSignal } from './abortable.ts';

const NAME_PREFIX = 'schedule:';
/** The rules for tags. The client would report a broken one as an error in an option `tags`. */
const NAME = /^[^\p{White_Space}\p{Cc}\p{Cs}\ufeff,"\\*]+$/u;
const NAME_BYTES_MAX = 255 - NAME_PREFIX.length;
const TIME_PREFIX = 'at:';
const TIME_TAG = /^at:\d{4}-\d\d-\d\dT/;
/** While the newest matches are no ticks, each read takes this many times more. */
const READ_GROWTH = 16;
/** After a restore, the tail that looks up a position may wait for a message that never comes. In ms. */
const POSITION_WAIT_MS = 10_000;

export type TickClient = Pick<ReplicatedLogClient, 'append' | 'readAll' | 'tail'>;

export interface TickState {
  /** The time of the newest retained tick, in ms since 1970; null if there is none. */
  readonly time: number | null;
  /** The newest message with the schedule's tag. It may be no tick, such as a result that copies the tag. */
  readonly newest: Entry | undefined;
}

export class TickLog {
  readonly #log: TickClient;
  readonly #tag: string;
  readonly #signal: AbortSignal | undefined;

  constructor(log: TickClient, name: string, signal: AbortSignal | undefined) {
    const isValid = typeof name === 'string' && NAME.test(name);
    if (!isValid || new TextEncoder().encode(name).length > NAME_BYTES_MAX)
      throw new TypeError(
        `the name of a schedule becomes part of a tag, so it must have 1 to ${NAME_BYTES_MAX} bytes, and no white space, control character or any of , " \\ *; got '${name}'`,
      );
    this.#log = log;
    this.#tag = NAME_PREFIX + name;
    this.#signal = signal;
  }

  /** Linearizable, because a stale node could hide a missed tick until the next one. */
  async read(): Promise<TickState> {
    const options = {
      tags: [this.#tag],
      readConcern: 'linearizable',
      signal: this.#signal,
    } as const;
    for (let last = 1; ; last *= READ_GROWTH) {
      let time: number | null = null;
      let newest: Entry | undefined;
      let count = 0;
      for await (newest of this.#log.readAll({ ...options, last })) {
        time = this.#parseTime(newest) ?? time;
        count += 1;
      }
      if (time !== null || count < last) return { time, newest };
    }
  }

  /** The schedule's tags precede similar tags of the event, because `read` and `orderBy` take the first. */
  addTags(tags: readonly string[], at: number): string[] {
    const isSimilar = (tag: string) => tag.startsWith(NAME_PREFIX) || tag.startsWith(TIME_PREFIX);
    const added = [this.#tag, TIME_PREFIX + new Date(at).toISOString()];
    return [...tags.filter((tag) => !isSimilar(tag)), ...added, ...tags.filter(isSimilar)];
  }

  /** @throws ConflictError, TrimmedError or LogResetError if `state` is out of date */
  async append(message: string, tags: readonly string[], { newest }: TickState): Promise<void> {
    const after = newest === undefined ? undefined : await this.#findPosition(newest);
    const unless = { tags: [this.#tag], after };
    await this.#log.append(message, { tags, unless, w: 'majority', signal: this.#signal });
  }

  #parseTime({ tags = [] }: Entry): number | null {
    if (tags.find((tag) => tag.startsWith(NAME_PREFIX)) !== this.#tag) return null;
    const time = Date.parse(
      tags.find((tag) => TIME_TAG.test(tag))?.slice(TIME_PREFIX.length) ?? '',
    );
    return Number.isNaN(time) ? null : time;
  }

  /**
   * A seq is no safe `after`: a restored log may have later ticks before it. Only the entries of a tail
   * have a position, which names the log too. Undefined if the entry is gone; the condition then fails.
   */
  async #findPosition({ seq, time, message }: Entry): Promise<string | undefined> {
    const end = new AbortController();
    const timer = setTimeout(
      () => end.abort(new NoAnswerError(`no node has returned the message at seq ${seq}`)),
      POSITION_WAIT_MS,
    );
    const options = { tags: [this.#tag], from: seq, readConcern: 'majority' } as const;
    const find = async () => {
      for await (const entry of this.#log.tail({ ...options, signal: end.signal })) {
        const isSame = entry.seq === seq && entry.time === time && entry.message === message;
        return isSame ? entry.id : undefined;
      }
      return undefined;
    };
    try {
      return await raceSignal(find(), this.#signal);
    } finally {
      clearTimeout(timer);
      end.abort();
    }
  }
}
