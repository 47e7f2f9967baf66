/**
 * Resolves a typed time to one instant, which the web UI both shows and sends. It accepts the
 * formats of a node and those that the web UI displays. The default zone is the browser's.
 */

import { listOccurrences, parseTime } from '../../protocol/encoding/parse-time.js';
import { callApi } from './api.js';

/** The timeout for reading a node's clock, in ms. */
const CLOCK_TIMEOUT_MS = 8000;
const MONTH_NAMES = 'jan feb mar apr may jun jul aug sep oct nov dec'.split(' ');
/** `24 Dec`, `24 Sept 2026,` or `24/12/2026,`. Some browsers put `at` before the time of day. */
const DISPLAYED_DATE = new RegExp(
  String.raw`^(?:(\d\d?) (${MONTH_NAMES.join('|')})t?(?: (\d{4}))?|(\d\d)/(\d\d)/(\d{4}))(?:,| at)?(?= |$)`,
  'i',
);
/** A zone name after the time of day, such as `CEST` or `GMT-5`. `parseTime` handles `UTC`. */
const ZONE_NAME = /(?<time>.*:\d\d) (?!utc$)(?<zone>[a-z]{3,4}(?:[+-][\d:]+)?)$/i;
const zoneNames = new Intl.DateTimeFormat('en-GB', { timeZoneName: 'short' });

/**
 * Resolves a time by the endpoint's clock, because the browser's clock may be wrong.
 * @param {string} text
 */
export async function resolveTypedTime(text) {
  const response = await callApi('/health', { signal: AbortSignal.timeout(CLOCK_TIMEOUT_MS) });
  // A proxy may remove the header.
  return parseTypedTime(text, Number(response.headers.get('node-time') ?? Date.now()));
}

/**
 * Returns null if the text is not a time. Throws if it does not identify exactly one instant.
 * @param {string} text @param {number} now
 */
export function parseTypedTime(text, now) {
  const input = text.trim().replace(/\s+/g, ' ');
  const { time = input, zone = '' } = ZONE_NAME.exec(input)?.groups ?? {};
  const standard = rewriteDisplayedDate(time, now);
  const parsed = parseTime(standard, '', now);
  if (parsed === null) return null;
  const at = new Date(parsed.time);
  // A date alone means the start of that day, even if the clocks change at midnight.
  if (parsed.isUnambiguous || !standard.includes(':')) return zone === '' ? at : null;

  const occurrences = listOccurrences(
    parsed.time,
    parseTime(standard, 'Z', now)?.time ?? Number.NaN,
  );
  if (occurrences.length === 0)
    throw new Error('This time does not exist on that day, because the clocks go forward.');
  const matches = occurrences.filter(
    (one) => zone === '' || formatZone(one) === zone.toUpperCase(),
  );
  if (matches.length === 1) return matches[0];
  const [first, second] = occurrences.map(formatZone);
  throw new Error(
    matches.length === 0
      ? `This browser's zone is ${first} at that time. For another zone, use an offset, such as +01:00.`
      : `This time occurs twice on that day, because the clocks go back. Add ${first} for the first, or ${second} for the second.`,
  );
}

/**
 * Rewrites a displayed date as `2026-12-24`. The web UI omits only the current year.
 * @param {string} text @param {number} now
 */
function rewriteDisplayedDate(text, now) {
  const match = DISPLAYED_DATE.exec(text);
  if (match === null) return text;
  const year = match[3] ?? match[6] ?? new Date(now).getFullYear();
  const month = match[5] ?? String(MONTH_NAMES.indexOf(match[2].toLowerCase()) + 1);
  const date = `${year}-${month.padStart(2, '0')}-${(match[1] ?? match[4]).padStart(2, '0')}`;
  return text.replace(match[0], date);
}

/** The name of the browser's zone at an instant, such as `CEST`. @param {Date} at */
function formatZone(at) {
  return zoneNames.formatToParts(at).find(({ type }) => type === 'timeZoneName')?.value ?? '';
}
