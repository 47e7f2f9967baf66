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
