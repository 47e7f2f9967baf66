/** The states of a message that a consumer has taken from the log, and has not finished. */

export const PENDING_STATES = [
  'ready',
  'in-flight',
  'retrying',
  'snoozed',
  'dead',
  'blocked',
] as const;

export type PendingState = (typeof PENDING_STATES)[number];
