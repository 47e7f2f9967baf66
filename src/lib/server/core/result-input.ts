/**
 * A worker's result must not outlive its input, because its idempotency key would no longer prevent a second
 * result. The master checks that in the step that assigns the seq.
 */
import type { Rejection } from './rejection.ts';

/** The inputs of the results in one request. */
export interface ResultInputs {
  /** The log that has delivered them. */
  readonly logId: string;
  /** For each append: the seq of its input if that must be retained, and otherwise null. Empty if none must. */
  readonly replayedSeqs: readonly (number | null)[];
}

/** Why these results must be rejected by a log that begins at `start`; null if they may be appended. */
export function checkInputs(inputs: ResultInputs, logId: string, start: number): Rejection | null {
  if (inputs.logId !== logId)
    return { kind: 'rejected', problem: 'input-expired', reason: 'other-log' };
  const isTrimmed = inputs.replayedSeqs.some((seq) => seq !== null && seq < start);
  return isTrimmed ? { kind: 'rejected', problem: 'input-expired', reason: 'trimmed' } : null;
}

/** The input of the append with this index. */
export function pickInput({ logId, replayedSeqs }: ResultInputs, index: number): ResultInputs {
  return { logId, replayedSeqs: replayedSeqs.slice(index, index + 1) };
}
