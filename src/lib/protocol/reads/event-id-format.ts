/** The syntax of the ids of `event-id.ts`. It has no imports, because the client also runs in browsers. */

const ID =
  /^(\d{1,16})(?:-([\w-]{8})\.(\d{1,16}\.(?:[\w-]{5})?\.\d{1,16}\.\d{1,16}\.(?:[\w-]{5})?))?$/;

/** A bare seq has neither `log` nor `ballots`. */
interface EventIdParts {
  /** NaN if the text is not an event id. */
  readonly seq: number;
  /** The digest of the log id. */
  readonly log: string | undefined;
  /** `<epoch>.<writer>.<first seq>.<previous epoch>.<previous writer>` */
  readonly ballots: string | undefined;
}

export function splitEventId(text: string): EventIdParts {
  const [, seq, log, ballots] = ID.exec(text) ?? [];
  return { seq: Number(seq), log, ballots };
}

/**
 * Whether the log up to `later` is known to include the log up to `earlier`. Logs that agree on the
 * ballot of an entry agree on all earlier entries. A position names two ballots, so after two failovers
 * the result is false, as it is after a restore or a loss.
 */
export function continuesPosition(later: string, earlier: string): boolean {
  const from = splitEventId(earlier);
  const to = splitEventId(later);
  if (from.seq === 0) return true;
  if (from.ballots === undefined || to.ballots === undefined || to.log !== from.log) return false;
  if (to.ballots === from.ballots) return to.seq >= from.seq;
  const [, , firstSeq, previousEpoch, previousWriter] = to.ballots.split('.');
  return (
    from.ballots.startsWith(`${previousEpoch}.${previousWriter}.`) && Number(firstSeq) > from.seq
  );
}

/** Whether two positions name the same entry. Its seq, its log and its own ballot identify it. */
export function isSameEntry(left: string, right: string): boolean {
  return left.split('.', 3).join() === right.split('.', 3).join();
}

/** The position of a later entry in the same log; null if its epoch differs. */
export function advancePosition(position: string, seq: number, epoch: number): string | null {
  const { log, ballots } = splitEventId(position);
  return ballots?.startsWith(`${epoch}.`) ? `${seq}-${log}.${ballots}` : null;
}
