/** What the client does if a master or a member predates delays, pauses and resets. */
import { NACK_DELAY_MS_MAX, RETRY_BASE_MS } from '../../consumers/settings.ts';
import { isBadRequest, ProblemError } from '../errors.ts';
import type { Settlement } from './pull.ts';
import type { ConsumerOptions } from './types.ts';

/** How an older master rejects the newer fields. It has been released, so its wording is fixed. */
const UNKNOWN_FIELD = /^unknown field '(delayMs|retryMs|snooze|permanent)'/;
/** The error of a snooze that is sent as a nack. A dead letter may keep it. */
const SNOOZE_ERROR = 'snoozed, but a node runs a version without snoozes';

/** The fields of a consumer's status that older nodes do not send. */
const STATUS_DEFAULTS = { delayMs: 0, retryMs: RETRY_BASE_MS, paused: false, delayed: 0, acked: 0 };

export function addStatusDefaults<Status extends object>(status: Status): Status {
  const missing = Object.entries(STATUS_DEFAULTS).filter(([field]) => !(field in status));
  return { ...status, ...Object.fromEntries(missing) };
}

/** The settings for an older master, which always applies the defaults of the newer ones. Rethrows any other error. */
export function dropDefaultDelays(
  { delayMs, retryMs, ...others }: Pick<ConsumerOptions, 'delayMs' | 'retryMs'>,
  error: unknown,
): object {
  const hasDefaults = (delayMs ?? 0) === 0 && (retryMs ?? RETRY_BASE_MS) === RETRY_BASE_MS;
  if (isOldMember(error) && hasDefaults && (delayMs !== undefined || retryMs !== undefined))
    return others;
  throw error;
}

function isOldMember(error: unknown): boolean {
  return error instanceof ProblemError && error.problem === 'old-member';
}

/** Rethrows an error. An older master's rejection of a newer field becomes 409 `old-member`, as at a forwarding member. */
export function explainUnknownField(error: unknown): never {
  const field = isBadRequest(error) ? UNKNOWN_FIELD.exec(error.detail)?.[1] : undefined;
  throw field === undefined ? error : buildOldMemberError(`'${field}'`, error as ProblemError);
}

/** As `explainUnknownField`, for the route of the method `call`. */
export function explainUnknownRoute(call: string, error: unknown): never {
  const isUnknown = error instanceof ProblemError && error.problem === 'not-found';
  throw isUnknown ? buildOldMemberError(`${call}()`, error) : error;
}

function buildOldMemberError(missing: string, { fields }: ProblemError): ProblemError {
  const detail = `the node runs a version that does not support ${missing}: upgrade all nodes first`;
  return new ProblemError(409, 'old-member', detail, { ...fields, feature: 'delays' });
}

/** Whether a pull was rejected because of its snoozes or permanent nacks. Such a pull has settled nothing. */
export function needsDowngrade(
  { nack = [], snooze }: Partial<Settlement>,
  error: unknown,
): boolean {
  return isOldMember(error) && (snooze !== undefined || nack.some(({ permanent }) => permanent));
}

/** Replaces the snoozes and permanent nacks of a pull with ordinary nacks. */
export function downgrade({ nack = [], snooze = [], ...rest }: Partial<Settlement>) {
  const snoozed = snooze.map(({ id, retryMs }) => ({
    id,
    error: SNOOZE_ERROR,
    retryMs: Math.min(retryMs, NACK_DELAY_MS_MAX),
  }));
  return { ...rest, nack: [...nack.map(({ permanent: _, ...plain }) => plain), ...snoozed] };
}
