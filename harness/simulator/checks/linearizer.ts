/**
 * Checks that appends at `majority` and linearizable reads are linearizable.
 *
 * An append has a seq, and a read returns a prefix of the one committed log (`committed-is-final`).
 * So only one order can explain the history: by seq, with each read after the last entry that it
 * returns. That order is valid exactly if it respects real time, so that no operation precedes one
 * that completed before it began. It is therefore enough to track one number per log, the highest
 * seq of any completed operation: a later append must get a higher seq, and a later read must
 * return at least that many entries. The check is complete and needs no search over orders.
 */
import { must } from './invariant-ids.ts';

/** An operation in progress: by log, the highest seq of any operation completed before it began. */
export type Operation = ReadonlyMap<string, number>;

export class Linearizer {
  readonly #floors = new Map<string, number>();

  begin(): Operation {
    return new Map(this.#floors);
  }

  /** Records an acknowledged append with these first and last seqs. */
  appended(operation: Operation, logId: string, first: number, last: number): void {
    const floor = operation.get(logId) ?? 0;
    must(
      'linearizable',
      first > floor,
      `an append that began after seq ${floor} was acknowledged got seq ${first}`,
    );
    this.#raise(logId, last);
  }

  /** Records a read that returned the log up to `length`. */
  read(operation: Operation, logId: string, length: number, nodeId: string): void {
    const floor = operation.get(logId) ?? 0;
    must(
      'linearizable',
      length >= floor,
      `a read at ${nodeId} returned ${length} entries, but ${floor} were already visible`,
    );
    this.#raise(logId, length);
  }

  #raise(logId: string, length: number): void {
    this.#floors.set(logId, Math.max(this.#floors.get(logId) ?? 0, length));
  }
}
