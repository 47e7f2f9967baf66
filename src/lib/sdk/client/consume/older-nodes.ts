/** What the client does if a master or a member lacks a feature of consumers. */

import type { Feature } from '../../../protocol/cluster/features.ts';
import { NACK_DELAY_MS_MAX } from '../../../protocol/consumers/limits.ts';
import {
  findMissingFeature,
  type NeededFeatures,
} from '../../../protocol/consumers/older-versions.ts';
import {
  DEFAULT_SETTINGS,
  listSettingFeatures,
  pickSettings,
  SETTING_NAMES,
  SETTINGS,
  type SettingFields,
} from '../../../protocol/consumers/settings.ts';
import { ProblemError } from '../errors.ts';
import type { Settlement } from './pull.ts';

/** The error of a snooze that is sent as a nack. A dead letter may keep it. */
const SNOOZE_ERROR = 'snoozed, but a node runs a version without snoozes';

/** The settings that some versions with consumers lack. */
const NEWER_SETTINGS = SETTING_NAMES.filter((name) => SETTINGS[name].feature !== 'consumers');
/** The fields of a consumer's status that older nodes do not send. */
const STATUS_DEFAULTS = {
  ...pickSettings(DEFAULT_SETTINGS, (name) => NEWER_SETTINGS.includes(name)),
  paused: false,
  delayed: 0,
  acked: 0,
};

export function addStatusDefaults<Status extends object>(status: Status): Status {
  const missing = Object.entries(STATUS_DEFAULTS).filter(([field]) => !(field in status));
  return { ...status, ...Object.fromEntries(missing) };
}

/** Sends settings. Those that an older master lacks are omitted if they have their defaults, which it applies anyway. */
export async function sendSettings<Value>(
  settings: SettingFields,
  send: (settings: SettingFields) => Promise<Value>,
): Promise<Value> {
  try {
    return await send(settings);
  } catch (error) {
    const needs = { fields: listSettingFeatures(settings) };
    const feature = isOldMember(error) ? error.fields.feature : findLacked(needs, error);
    const unknown = NEWER_SETTINGS.filter(
      (name) => SETTINGS[name].feature === feature && settings[name] !== undefined,
    );
    if (unknown.length === 0) throw error;
    const needed = unknown.find(
      (name) => settings[name] !== null && settings[name] !== DEFAULT_SETTINGS[name],
    );
    if (needed !== undefined) explainOlderNode(`'${needed}'`, needs, error);
    return sendSettings(
      pickSettings(settings, (name) => !unknown.includes(name)),
      send,
    );
  }
}

/**
 * Rethrows an error. An older node's rejection becomes 409 `old-member`, as at a forwarding member.
 * @param subject the call or the option that needs these features
 */
export function explainOlderNode(subject: string, needs: NeededFeatures, error: unknown): never {
  const feature = findLacked(needs, error);
  if (feature === undefined) throw error;
  const detail = `the node runs a version that does not support ${subject}: upgrade all nodes first`;
  throw new ProblemError(409, 'old-member', detail, { ...(error as ProblemError).fields, feature });
}

function findLacked(needs: NeededFeatures, error: unknown): Feature | undefined {
  if (!(error instanceof ProblemError)) return undefined;
  return findMissingFeature(needs, error.problem, { ...error.fields, detail: error.detail });
}

export function isOldMember(error: unknown): error is ProblemError {
  return error instanceof ProblemError && error.problem === 'old-member';
}

/** Whether a pull was rejected because of its snoozes or permanent nacks. Such a pull has settled nothing. */
export function needsDowngrade(
  { nack = [], snooze }: Partial<Settlement>,
  error: unknown,
): boolean {
  const isOlder = isOldMember(error) || findLacked({ fields: ['delays'] }, error) !== undefined;
  return isOlder && (snooze !== undefined || nack.some(({ permanent }) => permanent));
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
