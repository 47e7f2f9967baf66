/** The default start of the calls that build state, which would be wrong without the trimmed entries. */
import { LogResetError, TrimmedError } from '../errors.ts';
import type { TailBatchOptions } from '../options.ts';

type Start = Pick<TailBatchOptions, 'from' | 'last' | 'since' | 'after' | 'allowTrimmed'>;

const FIX = 'If the state needs no older messages, pass allowTrimmed: true';

/** Runs `read` from seq 1, unless the options have another start or allow a trim. */
export async function* readWholeHistory<Options extends Start, Batch>(
  options: Options,
  read: (options: Options) => AsyncIterable<Batch>,
): AsyncGenerator<Batch, void> {
  const { from, last, since, after, allowTrimmed } = options;
  if (allowTrimmed === true || (from ?? last ?? since ?? after) !== undefined)
    return yield* read(options);
  let hasBegun = false;
  try {
    for await (const batch of read({ ...options, from: 1 })) {
      hasBegun = true;
      yield batch;
    }
  } catch (error) {
    const isTrim =
      error instanceof TrimmedError ||
      (error instanceof LogResetError && error.reason === 'trimmed');
    if (isTrim && !hasBegun) error.message += `. ${FIX}`;
    throw error;
  }
}
