/** Decodes the preferences of `protocol/appends/result-of.ts` for the core. */
import { unescape as percentDecode } from 'node:querystring';
import type { ResultOf } from '../../../protocol/appends/result-of.ts';
import { parseSeqOfKey } from '../../consumers/delivery/idempotency-keys.ts';
import type { ResultInputs } from '../../core/result-input.ts';
import { splitPreferencesAsSent } from '../../http/headers.ts';
import { badRequest } from '../../wire/fields.ts';

/** Null if the appends are no results. Throws a 400 if `result-of` has no valid value. */
export function parseResultOf(header: string | string[] | undefined): ResultOf | null {
  if (header === undefined || !/result-of/i.test(`${header}`)) return null;
  const preferences = splitPreferencesAsSent(header);
  const found = preferences.find((text) => /^result-of\s*(=|$)/i.test(text));
  if (found === undefined) return null;
  const logId = /=\s*("?)([\w.!~*'()%-]+)\1$/.exec(found)?.[2];
  if (logId === undefined)
    throw badRequest("the preference 'result-of' needs the Log-Id of the pull");
  return { logId, isReplayed: preferences.some((text) => /^replayed$/i.test(text)) };
}

/** The idempotency key of a result contains the seq of its input. */
export function resolveInputs(
  { logId, isReplayed }: ResultOf,
  keys: readonly string[] | null,
): ResultInputs {
  const replayedSeqs = isReplayed && keys !== null ? keys.map(parseSeqOfKey) : [];
  return { logId: percentDecode(logId), replayedSeqs };
}
