/** The limits of consumers. They keep the table of all consumers within one frame. */

export const CONSUMERS_MAX = 256;
export const IN_FLIGHT_MAX = 10_000;
/** With this many dead letters, a consumer stops delivering. */
export const DEAD_MAX = 10_000;
/** With this many open messages, a consumer takes no new ones from the log. */
export const OPEN_MAX = 30_000;
/** With this many open messages in all consumers together, only `OPEN_GUARANTEED` applies. */
export const TABLE_OPEN_MAX = 500_000;
/** A consumer may always have this many open messages, even beyond `TABLE_OPEN_MAX`. */
export const OPEN_GUARANTEED = 1000;
/** This many order keys take turns in the ready queue. Further ones wait in the log, in log order. */
export const TURN_KEYS_MAX = 1000;
/** A message keeps its turn through this many releases in a row, because several busy workers may each get it. */
export const TURN_RELEASES_MAX = 8;
/** A backlog is counted up to this many messages. */
export const BACKLOG_MAX = 100_000;
/** An error is shortened to this many characters. */
export const ERROR_LENGTH_MAX = 1000;
/**
 * The limit for the errors of all dead letters and retrying messages together, in characters. Further errors
 * are not kept, but that of a dead letter displaces those of retrying messages.
 */
export const TABLE_ERRORS_LENGTH_MAX = 4_000_000;
/** The delay after a nack doubles up to this. */
export const RETRY_MAX_MS = 60 * 60 * 1000;
/** The longest delay that a nack can request. */
export const NACK_DELAY_MS_MAX = 24 * 60 * 60 * 1000;
/** The limit of `delayMs`, and of a snooze. */
export const DELAY_MS_MAX = 366 * 24 * 60 * 60 * 1000;
/** The highest rate limit, in deliveries per minute. */
export const RATE_MAX = 600_000;
/** With this many keys that have had a delivery within their interval, a consumer waits until some have not. */
export const RATE_KEYS_MAX = 100_000;
/** How long a request waits for a majority, in ms. */
export const MAJORITY_WAIT_MS = 5000;
/** For the `tagsAtPause` of all consumers together, in characters. The table must fit into one frame. */
export const TABLE_PAUSED_TAGS_LENGTH_MAX = 1_000_000;
