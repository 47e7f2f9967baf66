/** The error of a read model that cannot advance. */
import { brandErrors } from '../../client/brand.ts';

/** Only `event-failed` can end without a rebuild or another name. */
export type ReadModelErrorReason = 'event-failed' | 'log-replaced' | 'trimmed' | 'filter-changed';

export class ReadModelError extends Error {
  override readonly name: string = 'ReadModelError';
  readonly reason: ReadModelErrorReason;
  /** For `event-failed`: the failing event, or the transaction's first event if that is unknown. */
  readonly seq: number | undefined;

  constructor(
    reason: ReadModelErrorReason,
    message: string,
    details: { readonly seq?: number; readonly cause?: unknown } = {},
  ) {
    super(message, details);
    this.reason = reason;
    this.seq = details.seq;
  }
}

brandErrors({ ReadModelError });
