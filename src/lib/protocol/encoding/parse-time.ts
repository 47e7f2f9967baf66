/** Parses times and durations as users type them, for the CLI, the client and query parameters. */

const DAY_MS = 24 * 3600 * 1000;
export const UNITS_MS = { s: 1000, m: 60_000, h: 3_600_000, d: DAY_MS, w: 7 * DAY_MS } as const;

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

export interface ParsedTime {
  /** Unix time in ms. */
  readonly time: number;
  /** Whether the input means the same instant in every time zone. */
  readonly isUnambiguous: boolean;
}

/**
 * Parses a time; null if the input is invalid.
 * @param zone the default time zone: `Z` for UTC, or an empty string for local time
 */
export function parseTime(text: string, zone: 'Z' | '', now = Date.now()): ParsedTime | null {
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
  const at = (date: string) => toTimestamp(date, clock ?? '00:00', offset);
  const today = formatDate(now, offset);
  let time = at(day === undefined || day === 'today' ? today : day);
  // A time without a date means its most recent occurrence.
  if (day === 'yesterday' || (day === undefined && time > now)) time = at(dayBefore(today));
  return Number.isNaN(time) ? null : { time, isUnambiguous: zoneText !== undefined };
}

/** Converts an age such as `10m` or `2 days ago` to ms, without rounding; null for any other text. */
export function parseAge(text: string): number | null {
  if (text.length > LENGTH_MAX) return null;
  return parseUnits(text.trim().replace(/^-/, '').replace(/ ago$/, ''));
}

/** Converts a duration with units to ms, without rounding; null for any other text. */
export function parseUnits(text: string): number | null {
  let ms = 0;
  const rest = text.replace(DURATION_PART, (_, count: string, unit: string | undefined) => {
    ms += Number(count) * (unit === undefined ? 1 : UNITS_MS[unit[0] as keyof typeof UNITS_MS]);
    return '';
  });
  return rest === '' && text !== '' ? ms : null;
}

/** Normalizes a zone to `Z` or the form `+01:00`. */
function normalizeZone(zoneText: string): string {
  if (/^[zu]/.test(zoneText)) return 'Z';
  return zoneText.replace(' ', '+').replace(/:?(\d\d)$/, ':$1');
}

function toTimestamp(date: string, clock: string, offset: string): number {
  const day = date.length === 7 ? `${date}-01` : date;
  if (!isDate(day)) return Number.NaN;
  const padded = clock.replace(/^\d:/, '0$&');
  // A leap second maps to the first second of the next minute.
  const withoutLeapSecond = padded.replace(/(?<=:\d\d):60/, ':59');
  return (
    Date.parse(`${day}T${withoutLeapSecond}${offset}`) + (withoutLeapSecond === padded ? 0 : 1000)
  );
}

/**
 * Whether the string begins with a real calendar date. `Date` would accept 30 February as 2 March.
 */
export function isDate(text: string): boolean {
  const day = text.slice(0, 10);
  const time = Date.parse(`${day}T00:00Z`);
  return !Number.isNaN(time) && new Date(time).toISOString().slice(0, 10) === day;
}

/** The date at `time`, at this UTC offset or, without one, in local time. */
function formatDate(time: number, offset: string): string {
  const behindMs =
    offset === ''
      ? new Date(time).getTimezoneOffset() * 60_000
      : Date.parse(`1970-01-01T00:00${offset}`);
  return new Date(time - behindMs).toISOString().slice(0, 10);
}

function dayBefore(day: string): string {
  return formatDate(Date.parse(`${day}T00:00Z`) - DAY_MS, 'Z');
}
