/** Decodes the entries of reads and tails. */
import type { Entry, TailBatch, TailEntry } from '../client/responses.ts';
import { type Awaitable, chain, isPromise } from './awaitable.ts';
import type { Codec } from './codec.ts';
import { InvalidEventError } from './invalid-event.ts';
import { type EventReadOptions, resolveFilter } from './options.ts';

/** Sets `entry.event`, and returns whether the caller gets the entry. */
type Decode = (entry: Entry) => Awaitable<boolean>;

/** As in the client, the options are copied at the call, and an invalid one rejects the first `next()`. */
export function startRead<Options extends EventReadOptions<string>, Item>(
  codec: Codec,
  given: Options,
  start: (options: Options, decode: Decode) => AsyncGenerator<Item, void>,
): AsyncGenerator<Item, void> {
  try {
    const { onInvalid, ...rest } = given;
    const { types, options } = resolveFilter(codec, rest);
    return start(options as Options, createDecoder(codec, onInvalid, types));
  } catch (error) {
    return (async function* () {
      yield await Promise.reject<Item>(error);
    })();
  }
}

export function createDecoder(
  codec: Codec,
  onInvalid: EventReadOptions<string>['onInvalid'],
  types?: readonly string[],
): Decode {
  if (onInvalid !== undefined && typeof onInvalid !== 'function')
    throw new TypeError('onInvalid must be a function');
  const skip = (error: unknown, entry: Entry) => {
    if (onInvalid === undefined || !(error instanceof InvalidEventError)) throw error;
    return chain(onInvalid(error, entry), () => false);
  };
  return (entry) => {
    try {
      const decoded = codec.decode(entry, types);
      return isPromise(decoded) ? decoded.then(null, (error) => skip(error, entry)) : decoded;
    } catch (error) {
      return skip(error, entry);
    }
  };
}

export async function* decodeEntries<Item extends Entry>(
  entries: AsyncIterable<Entry>,
  decode: Decode,
): AsyncGenerator<Item, void> {
  for await (const entry of entries) {
    const isSelected = decode(entry);
    if (isSelected === true || (await isSelected)) yield entry as Item;
  }
}

export async function* decodeBatches<Item extends TailEntry>(
  batches: AsyncIterable<TailBatch>,
  decode: Decode,
): AsyncGenerator<TailBatch<Item>, void> {
  for await (const batch of batches) {
    const entries: Item[] = [];
    for (const entry of batch.entries) {
      try {
        const isSelected = decode(entry);
        if (isSelected === true || (await isSelected)) entries.push(entry as Item);
      } catch (error) {
        // The caller gets the earlier events wherever the batch began, except those that may be of the same append.
        const earlier = entries.filter(({ time }) => time !== entry.time);
        const last = earlier.at(-1);
        if (last !== undefined) yield { entries: earlier, position: last.id };
        throw error;
      }
    }
    yield { entries, position: batch.position };
  }
}
