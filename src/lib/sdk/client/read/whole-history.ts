/** The default start of the calls that build state, which would be wrong without the trimmed entries. */
import { LogResetError, TrimmedError } from '../errors.ts';
import type { TailBatchOptions } from '../options.ts';

type Start = Pick<TailBatchOptions, 'from' | 'last' | 'since' | 'after' | 'allowTrimmed'>;

/**
 * Runs `read` from seq 1, unless the options have another start or allow a trim.
 * @throws TrimmedError if seq 1 is trimmed
 */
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
    const start = findTrimStart(error);
    if (hasBegun || start === null) throw error;
    const detail = `the state would lack messages, because the log is trimmed before seq ${start}. Turn off retention and trims. If the state needs no older messages, pass allowTrimmed: true`;
    throw new TrimmedError(detail, { start });
  }
}

/** The first retained seq; null if the error does not report a trim. */
function findTrimStart(error: unknown): number | null {
  if (error instanceof TrimmedError) return error.start;
  return error instanceof LogResetError && error.reason === 'trimmed' ? error.from : null;
}
