/** The internal options of `consume` that `work` sets. They are registered, because it may be in another bundle. */
import type { Delivery } from './types.ts';

export const WAITS_FOR_ROOM = Symbol.for('replicated-log.waitsForRoom');
export const WARNS_OF_HANG = Symbol.for('replicated-log.warnsOfHang');
export const FINAL_FAILURE = Symbol.for('replicated-log.finalFailure');

export interface FinalFailureOptions {
  /** The attempts of the handler. The consumer is given one more. */
  readonly maxAttempts: number;
  /** Whether the last run of this delivery has found a handler and a valid event. Otherwise it gets no final run. */
  readonly isJob: (entry: Delivery) => boolean;
}

export interface InternalOptions {
  readonly [WAITS_FOR_ROOM]?: boolean;
  readonly [WARNS_OF_HANG]?: boolean;
  readonly [FINAL_FAILURE]?: FinalFailureOptions;
}
