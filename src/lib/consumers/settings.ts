/**
 * The settings of a consumer, and the limits that keep the table of all consumers within one frame.
 */

export interface ConsumerSettings {
  /** A filter, with its tags and alternatives sorted; null for all messages. */
  readonly tags: readonly (readonly string[])[] | null;
  /** As requested at creation; null for the start of the log. */
  readonly from: number | 'end' | null;
  /** The first tag of a message with this prefix is its key; null for no order. */
  readonly orderBy: string | null;
  readonly ackTimeoutMs: number;
  readonly maxAttempts: number;
  readonly maxInFlight: number;
  readonly holdRetention: boolean;
  /**
   * How long after its append a match is due. This and `retryMs` are stored only while the consumer needs
   * the feature `delays`, because an older version rejects a table that has them; see `usesDelays`.
   */
  readonly delayMs?: number;
  /** The default delay after a nack of the first attempt. It doubles with each further attempt. */
  readonly retryMs?: number;
}

/**
 * The settings in a `PUT`. An existing consumer keeps its `holdRetention` with `keep`, and its `delayMs` and
 * `retryMs` if they are absent.
 */
export type SettingsRequest = Omit<ConsumerSettings, 'holdRetention'> & {
  readonly holdRetention: boolean | 'keep';
};

export const DEFAULT_SETTINGS: ConsumerSettings = {
  tags: null,
  from: null,
  orderBy: null,
  ackTimeoutMs: 30_000,
  maxAttempts: 5,
  maxInFlight: 1000,
  holdRetention: false,
};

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
/** A backlog is counted up to this many messages. */
export const BACKLOG_MAX = 100_000;
/** A dead letter's error is shortened to this many characters. */
export const ERROR_LENGTH_MAX = 1000;
/**
 * The limit for the errors of all dead letters together, in characters. Further errors are not
 * kept.
 */
export const TABLE_ERRORS_LENGTH_MAX = 4_000_000;
/** The default of `retryMs`. */
export const RETRY_BASE_MS = 1000;
/** The delay after a nack doubles up to this. */
export const RETRY_MAX_MS = 60 * 60 * 1000;
/** The longest delay that a nack can request. */
export const NACK_DELAY_MS_MAX = 24 * 60 * 60 * 1000;
/** The limit of `delayMs`, and of a snooze. */
export const DELAY_MS_MAX = 366 * 24 * 60 * 60 * 1000;
/** How long a request waits for a majority, in ms. */
export const MAJORITY_WAIT_MS = 5000;

/**
 * Three settings are fixed at creation. Returns the first that differs, or undefined if none does.
 */
export function differingSetting(a: ConsumerSettings, b: ConsumerSettings) {
  const fixed = ['tags', 'from', 'orderBy'] as const;
  return fixed.find((name) => JSON.stringify(a[name]) !== JSON.stringify(b[name]));
}

const CHANGEABLE = [
  'ackTimeoutMs',
  'maxAttempts',
  'maxInFlight',
  'holdRetention',
  'delayMs',
  'retryMs',
] as const;

/** The settings that a `PUT` can change, without those that are equal in `other`. */
export function pickChangeable(settings: ConsumerSettings, other?: ConsumerSettings) {
  const changed = CHANGEABLE.filter((name) => settings[name] !== other?.[name]);
  return Object.fromEntries(changed.map((name) => [name, settings[name]]));
}

/** Adds the defaults of `delayMs` and `retryMs`, in the order in which they are stored. */
export function addDelaySettings(settings: ConsumerSettings): Required<ConsumerSettings> {
  const { delayMs = 0, retryMs = RETRY_BASE_MS } = settings;
  return { ...dropDelaySettings(settings), delayMs, retryMs };
}

export function dropDelaySettings(settings: ConsumerSettings): ConsumerSettings {
  const { delayMs: _delayMs, retryMs: _retryMs, ...others } = settings;
  return others;
}

/** The default delay after a nack of this attempt. */
export function computeRetryDelay(settings: ConsumerSettings, attempt: number): number {
  const { retryMs = RETRY_BASE_MS } = settings;
  // A larger power would be Infinity, and 0 times that is NaN.
  const doubled = retryMs * 2 ** Math.min(attempt - 1, 32);
  return Math.min(doubled, Math.max(retryMs, RETRY_MAX_MS));
}
