// @ts-check
/**
 * Parses times and durations as users type them, for the CLI, the client, query parameters and the
 * web UI. It is JavaScript without imports, because nodes serve it to browsers without a build step.
 */

const DAY_MS = 24 * 3600 * 1000;
export const UNITS_MS = { s: 1000, m: 60_000, h: 3_600_000, d: DAY_MS, w: 7 * DAY_MS };

/** One part of a duration, such as `10m`, `1h30m` or `2 days`. Except for ms, the first letter identifies the unit. */
const DURATION_PART =
  /(\d+(?:\.\d+)?) ?(?:ms|milliseconds?|(s(?:ec(?:ond)?s?)?|m(?:in(?:ute)?s?)?|h(?:(?:ou)?rs?)?|d(?:ays?)?|w(?:eeks?)?))(?![a-z]) ?/gy;
/** A Unix timestamp in seconds or, as in JavaScript, in ms. */
const UNIX_TIME = /^@?(\d{9,10}(?:\.\d+)?|\d{12,13})$/;
/**
 * RFC 3339 with optional parts. The offset may begin with a space, because a `+` in a query decodes
 * to one.
 */
const TIME =
  /^(?:(today|yesterday|\d{4}-\d\d(?:-\d\d)?)(?:[t ]|(?=z)|$))?(\d\d?:\d\d(?::\d\d(?:\.\d+)?)?)?(?: ?(z|utc|[+ -](?:[01]\d|2[0-3]):?[0-5]\d))?$/;

/** The maximum input length. Some of the patterns take quadratic time. */
const LENGTH_MAX = 64;

/**
 * @typedef {object} ParsedTime
 * @property {number} time Unix time in ms
 * @property {boolean} isUnambiguous whether the input means the same instant in every time zone
 */

/**
 * Parses a time; null if the input is invalid.
 * @param {string} text
 * @param {'Z' | ''} zone the default time zone: `Z` for UTC, or an empty string for local time
 * @returns {ParsedTime | null}
 */
export function parseTime(text, zone, now = Date.now()) {
  if (text.length > LENGTH_MAX) return null;
  const input = text.trim();
  const ageMs = parseAge(input);
  if (ageMs !== null) return { time: Math.max(0, now - Math.round(ageMs)), isUnambiguous: true };
  const count = Number(UNIX_TIME.exec(input)?.[1]);
  if (count > 0)
    return { time: count < 1e11 ? Math.round(count * 1000) : count, isUnambiguous: true };
  const [, day, clock, zoneText] = TIME.exec(input.toLowerCase()) ?? [];
  if (day === undefined && clock === undefined) return null;
  const offset = zoneText === undefined ? zone : normalizeZone(zoneText);
  const at = (/** @type {string} */ date) => toTimestamp(date, clock ?? '00:00', offset);
  const today = formatDate(now, offset);
  let time = at(day === undefined || day === 'today' ? today : day);
  // A time without a date means its most recent occurrence.
  if (day === 'yesterday' || (day === undefined && time > now)) time = at(dayBefore(today));
  return Number.isNaN(time) ? null : { time, isUnambiguous: zoneText !== undefined };
}

/**
 * The instants that have a local time of day: none if the clocks skip it, and two if they go back over it.
 * @param {number} time the text parsed as local time
 * @param {number} timeInUtc the text parsed as UTC, which skips no hour, and so has the time of day as typed
 * @returns {Date[]}
 */
export function listOccurrences(time, timeInUtc) {
  const first = new Date(time);
  const typed = new Date(timeInUtc);
  if (typed.getUTCHours() !== first.getHours() || typed.getUTCMinutes() !== first.getMinutes())
    return [];
  const laterOffset = new Date(time + DAY_MS).getTimezoneOffset();
  const shiftMs = (laterOffset - first.getTimezoneOffset()) * UNITS_MS.m;
  const second = new Date(time + shiftMs);
  return shiftMs > 0 && second.getTimezoneOffset() === laterOffset ? [first, second] : [first];
}

/**
 * Converts an age such as `10m` or `2 days ago` to ms, without rounding; null for any other text.
 * @param {string} text
 */
export function parseAge(text) {
  if (text.length > LENGTH_MAX) return null;
  return parseUnits(text.trim().replace(/^-/, '').replace(/ ago$/, ''));
}

/**
 * Converts a duration with units to ms, without rounding; null for any other text.
 * @param {string} text
 */
export function parseUnits(text) {
  let ms = 0;
  const rest = text.replace(DURATION_PART, (_, count, unit) => {
    const letter = /** @type {keyof typeof UNITS_MS | undefined} */ (unit?.[0]);
    ms += Number(count) * (letter === undefined ? 1 : UNITS_MS[letter]);
    return '';
  });
  return rest === '' && text !== '' ? ms : null;
}

/**
 * Normalizes a zone to `Z` or the form `+01:00`.
 * @param {string} zoneText
 */
function normalizeZone(zoneText) {
  if (/^[zu]/.test(zoneText)) return 'Z';
  return zoneText.replace(' ', '+').replace(/:?(\d\d)$/, ':$1');
}

/** @param {string} date @param {string} clock @param {string} offset */
function toTimestamp(date, clock, offset) {
  const day = date.length === 7 ? `${date}-01` : date;
  if (!isDate(day)) return Number.NaN;
  const padded = clock.replace(/^\d:/, '0$&');
  // A leap second maps to the first second of the next minute.
  const withoutLeapSecond = padded.replace(/(:\d\d):60/, '$1:59');
  return (
    Date.parse(`${day}T${withoutLeapSecond}${offset}`) + (withoutLeapSecond === padded ? 0 : 1000)
  );
}

/**
 * Whether the string begins with a real calendar date. `Date` would accept 30 February as 2 March.
 * @param {string} text
 */
export function isDate(text) {
  const day = text.slice(0, 10);
  const time = Date.parse(`${day}T00:00Z`);
  return !Number.isNaN(time) && new Date(time).toISOString().slice(0, 10) === day;
}

/**
 * The date at `time`, at this UTC offset or, without one, in local time.
 * @param {number} time @param {string} offset
 */
function formatDate(time, offset) {
  const behindMs =
    offset === ''
      ? new Date(time).getTimezoneOffset() * 60_000
      : Date.parse(`1970-01-01T00:00${offset}`);
  return new Date(time - behindMs).toISOString().slice(0, 10);
}

/** @param {string} day */
function dayBefore(day) {
  return formatDate(Date.parse(`${day}T00:00Z`) - DAY_MS, 'Z');
}
