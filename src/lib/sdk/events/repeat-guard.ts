/**
 * Keeps a worker from appending its own input for ever. `({ event }) => table.save(event)` would, because
 * database libraries return the saved object or a copy, with added fields such as an id. A copy without
 * such marks is a follow-up job, and is appended.
 *
 * This file is frozen: it can only guess a handler's intent, so another rule would break other released programs.
 * New programs use `work`, whose results are explicit.
 */
import type { Entry } from '../../../client.ts';
import type { AnyEvent, Codec, EncodedEvent } from './codec.ts';
import { InvalidEventError } from './invalid-event.ts';

/** A schema rejects this in a field that it declares, and strips or keeps it in any other field. */
const PROBE = Symbol('probe');
/** The columns that databases fill in. Adding one is no change, even if the schema declares it. */
const GENERATED_FIELD = /^(_?id|(created|updated)(At|_at))$/;

/** A delivery as it was before its handler ran. The handler may have changed `event` since. */
export interface Input {
  readonly seq: number;
  readonly message: string;
  readonly tags: readonly string[];
  readonly type: string;
  readonly event: AnyEvent;
}

/** A `saved` input is ignored. An `exact-copy` is appended, but may be an accident. */
type ResultKind = 'saved' | 'exact-copy' | 'new';

export class RepeatGuard {
  readonly #codec: Codec;
  readonly #filter: readonly (readonly string[])[];
  readonly #warn: (text: string) => void;
  readonly #hasDelay: () => Promise<boolean>;
  #hasWarned = false;
  #hasSeenExactCopy = false;

  /**
   * @param filter the alternatives of the consumer's filter
   * @param hasDelay whether the consumer has a delay; called at most once
   */
  constructor(
    codec: Codec,
    filter: readonly (readonly string[])[],
    warn: (text: string) => void,
    hasDelay: () => Promise<boolean>,
  ) {
    this.#codec = codec;
    this.#filter = filter;
    this.#warn = warn;
    this.#hasDelay = hasDelay;
  }

  /** Returns a handler's result without the repeats of its input; undefined if no event remains. */
  async removeRepeats(result: unknown, input: Input): Promise<unknown> {
    const events = (Array.isArray(result) ? result : [result]) as (AnyEvent | undefined)[];
    if (!events.some((event) => event?.type === input.type)) return result;
    // Decoding again costs only these handlers, where a copy in advance would cost all.
    const original = await this.#decode(input.seq, input.message);
    const kept: unknown[] = [];
    for (const event of events) {
      const kind = await this.#classify(event, original, input);
      if (kind === 'exact-copy') await this.#warnOfExactCopy(input);
      if (kind !== 'saved') kept.push(event);
    }
    if (kept.length === events.length) return result;
    this.#warnOnce(input);
    return kept.length === 0 ? undefined : kept;
  }

  async #classify(
    event: AnyEvent | undefined,
    original: AnyEvent,
    input: Input,
  ): Promise<ResultKind> {
    if (event?.type !== input.type) return 'new';
    const encoded = await this.#encodeIfValid(event);
    // A schema may undo a conversion by the database, as of a decimal number to a string.
    const decoded = encoded && (await this.#decode(input.seq, encoded.message));
    const copies = [event, decoded].filter((form) => hasValues(form, original));
    if (copies.length === 0) return 'new';
    // An added id may fail a strict schema. That is the same accident, and needs no dead letter.
    const tags = encoded?.tags ?? this.#codec.listTags(original);
    // The input's own tags match even a filter that was replaced while the worker ran.
    const alternatives = [...this.#filter, input.tags];
    if (!alternatives.some((all) => all.every((tag) => tags.includes(tag)))) return 'new';
    if (event === input.event) return 'saved';
    if (!hasDatabaseMarks(event, original, JSON.parse(input.message))) {
      const isExact = encoded !== null && copies.some((copy) => hasValues(original, copy));
      return isExact ? 'exact-copy' : 'new';
    }
    if (encoded === null) return 'saved';
    // A new event that adds a field of its schema has changed, as with the cursor of a second page.
    const probed = probeAdditions(JSON.parse(encoded.message), original);
    return (await this.#codec.passesSchema(probed)) ? 'saved' : 'new';
  }

  async #decode(seq: number, message: string): Promise<AnyEvent> {
    const entry: Entry & { event?: AnyEvent } = { seq, message };
    await this.#codec.decode(entry, undefined, { isRetried: true });
    return entry.event as AnyEvent;
  }

  async #encodeIfValid(event: unknown): Promise<EncodedEvent | null> {
    try {
      return (await this.#codec.encode(event)) as EncodedEvent;
    } catch (error) {
      if (error instanceof InvalidEventError) return null;
      throw error;
    }
  }

  async #warnOfExactCopy({ seq, type }: Input): Promise<void> {
    if (this.#hasSeenExactCopy) return;
    this.#hasSeenExactCopy = true;
    // With a delay, this is a periodic job.
    if (await this.#hasDelay()) return;
    this.#warn(
      `the handler of message ${seq} returned an exact copy of its '${type}' event, which is appended, so this consumer receives it again at once; return nothing unless the job should repeat`,
    );
  }

  #warnOnce({ seq, type }: Input): void {
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    this.#warn(
      `the handler of message ${seq} returned its own '${type}' event, which is not appended, because this consumer would receive it again; return nothing, or change one of its values`,
    );
  }
}

/** Whether `value` has all values of `original`, at any depth. Its objects may have more fields. */
function hasValues(value: unknown, original: unknown): boolean {
  if (original === undefined || value === original) return true;
  // A database returns a Date for a time that was saved as a string.
  if (value instanceof Date || original instanceof Date) return toMs(value) === toMs(original);
  if (!isObject(value) || !isObject(original)) return false;
  // A schema may return an object without enumerable fields, such as a URL.
  if (typeof original.toJSON === 'function')
    return typeof value.toJSON === 'function' && hasValues(value.toJSON(), original.toJSON());
  if (isIterable(original)) {
    if (!isIterable(value)) return false;
    const [items, originals] = [[...value], [...original]];
    return (
      items.length === originals.length && originals.every((item, at) => hasValues(items[at], item))
    );
  }
  return Object.keys(original).every((key) => hasValues(value[key], original[key]));
}

/**
 * Whether a copy of `original` has, at any depth, an added id, time or null, a converted value or another class.
 * @param stored `original` before its schema has transformed it. A handler may return either form
 */
function hasDatabaseMarks(copy: unknown, original: unknown, stored: unknown): boolean {
  if (!isObject(copy)) {
    const json = original instanceof Date ? original.toJSON() : original;
    return copy !== json && copy !== stored;
  }
  // Names, because another realm has its own `Object`, as under Jest.
  const source = [original, stored]
    .filter(isObject)
    .find((form) => getClassName(form) === getClassName(copy));
  if (source === undefined) return true;
  return Object.entries(copy).some(([key, field]) => {
    if (field === undefined) return false;
    if (source[key] === undefined)
      return field === null || field instanceof Date || GENERATED_FIELD.test(key);
    return hasDatabaseMarks(field, source[key], isObject(stored) ? stored[key] : undefined);
  });
}

function getClassName(value: object): string | undefined {
  return Object.getPrototypeOf(value)?.constructor?.name;
}

/** Puts `PROBE` into the fields of a JSON value that `original` lacks. Null is a database's empty column. */
function probeAdditions<Value>(value: Value, original: unknown): Value {
  if (!isObject(value) || !isObject(original)) return value;
  const fields: Record<string, unknown> = value;
  for (const [key, field] of Object.entries(fields)) {
    if (original[key] !== undefined) probeAdditions(field, original[key]);
    else if (field !== null && !GENERATED_FIELD.test(key)) fields[key] = PROBE;
  }
  return value;
}

function toMs(time: unknown): number {
  return time instanceof Date || typeof time === 'string' ? new Date(time).getTime() : Number.NaN;
}

function isIterable(value: object): value is Iterable<unknown> {
  return Symbol.iterator in value;
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null;
}
