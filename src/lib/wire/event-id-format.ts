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
 * Whether the log up to `later` is known to include the log up to `earlier`, because one master has
 * written both entries. False after a failover, a restore or an accepted loss, and for a bare seq.
 */
export function continuesPosition(later: string, earlier: string): boolean {
  const from = splitEventId(earlier);
  const to = splitEventId(later);
  const isSameWriter = from.log !== undefined && to.log === from.log && to.ballots === from.ballots;
  return isSameWriter && to.seq >= from.seq;
}
