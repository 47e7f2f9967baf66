/** Formatting of numbers, times and names. */

const grouped = new Intl.NumberFormat('en-GB');
/** `17:03:59` */
export const clock = new Intl.DateTimeFormat('en-GB', { timeStyle: 'medium' });
/** `24 Dec 2026, 17:03:59 CET` */
export const zonedTime = new Intl.DateTimeFormat('en-GB', {
  dateStyle: 'medium',
  timeStyle: 'long',
});
/** For hints on a typed time. */
export const TIME_EXAMPLES = '10m (ago), 17:30, yesterday or 2026-12-24 18:00';

const day = new Intl.DateTimeFormat('en-GB', { day: 'numeric', month: 'short' });
const minute = new Intl.DateTimeFormat('en-GB', { timeStyle: 'short' });

/**
 * Formats a time, with the date unless it is today: `17:03:59`, `24 Dec 17:03`. Entries written by
 * older versions have no time.
 * @param {Date | null} at
 */
export function formatTime(at) {
  if (at === null) return '–';
  const today = new Date();
  if (at.toDateString() === today.toDateString()) return clock.format(at);
  const isThisYear = at.getFullYear() === today.getFullYear();
  return `${day.format(at)} ${isThisYear ? minute.format(at) : at.getFullYear()}`;
}

/** `12,345` @param {number} value */
export function number(value) {
  return grouped.format(value);
}

/** `1 message`, `2 messages` @param {number} count @param {string} noun */
export function counted(count, noun) {
  return `${number(count)} ${noun}${count === 1 ? '' : 's'}`;
}

/** Formats a duration: `0.4 ms`, `12 ms`, `1.5 s`, `3 min`, `5 h`, `2 d` @param {number} ms */
export function duration(ms) {
  if (ms < 10) return `${ms.toFixed(1)} ms`;
  if (ms < 1000) return `${Math.round(ms)} ms`;
  if (ms < 120_000) return `${(ms / 1000).toFixed(1)} s`;
  if (ms < 7_200_000) return `${Math.round(ms / 60_000)} min`;
  if (ms < 172_800_000) return `${Math.round(ms / 3_600_000)} h`;
  return `${Math.round(ms / 86_400_000)} d`;
}

/** @type {[string, number][]} */
const DURATION_UNITS = [
  ['d', 86_400_000],
  ['h', 3_600_000],
  ['min', 60_000],
  ['s', 1000],
];

/** Formats a setting without rounding it: `45 d`, `60 h` @param {number} ms */
export function formatExactDuration(ms) {
  const [unit, unitMs] = DURATION_UNITS.find(([, size]) => ms % size === 0) ?? ['ms', 1];
  return `${number(ms / unitMs)} ${unit}`;
}

const BYTE_UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB', 'EiB'];

/** Formats a size in the command's units: `512 B`, `1.5 MiB` @param {number} bytes */
export function formatBytes(bytes) {
  // A full log is just below its limit, and must not read `1,024 KiB of 1 MiB`.
  const power = Math.floor(Math.log2(Math.max(1, 1.01 * bytes)) / 10);
  return `${number(Number((bytes / 1024 ** power).toFixed(1)))} ${BYTE_UNITS[power]}`;
}

/** Rounds down, so that `100%` means that the limit is reached. @param {number} share */
export function formatPercent(share) {
  return `${number(Math.floor(Number((100 * share).toFixed(6))))}%`;
}

/** Formats an upper bound on an age. @param {number} ms */
export function within(ms) {
  return ms <= 3000 ? 'just now' : `less than ${Math.ceil(ms / 1000)} s ago`;
}

/** Formats an age: `3 s ago`, `5 min ago` @param {number} ms */
export function ago(ms) {
  return ms < 120_000
    ? `${Math.max(1, Math.floor(ms / 1000))} s ago`
    : `${Math.round(ms / 60_000)} min ago`;
}

/** `s1`, `s1 and s2`, `s1, s2 and s3` @param {readonly string[]} names */
export function listed(names) {
  if (names.length <= 1) return names[0] ?? 'no node';
  return `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;
}

/** @param {string} text @param {number} lengthMax */
export function shortened(text, lengthMax) {
  if (text.length <= lengthMax) return text;
  // Do not split a surrogate pair.
  return `${text.slice(0, lengthMax).replace(/[\ud800-\udbff]$/, '')}…`;
}

/** Error texts reported by nodes, and their explanations for display. @type {[RegExp, string][]} */
const ERROR_EXPLANATIONS = [
  [/(?:fetch failed: )?(ECONNREFUSED)/g, 'connection refused ($1)'],
  [/(?:fetch failed: )(ENOTFOUND)/g, 'host name not found ($1)'],
  [/(?:fetch failed: )(EAI_AGAIN)/g, 'DNS lookup failed ($1)'],
  [/(?:fetch failed: )?(EHOSTUNREACH|ENETUNREACH)/g, 'no route to host ($1)'],
  [/(?:fetch failed: )?(ECONNRESET|UND_ERR_SOCKET)/g, 'connection reset ($1)'],
  [/superseded by a newer master or candidate/g, 'another member was elected or is campaigning'],
];

/** @param {string} text */
export function explainError(text) {
  return ERROR_EXPLANATIONS.reduce(
    (result, [pattern, explanation]) => result.replace(pattern, explanation),
    text,
  );
}

/** After a trim, the last seq is no longer the number of messages. @param {number} length @param {number} start */
export function formatLength(length, start) {
  return start > 1 ? `up to seq ${number(length)}` : counted(length, 'message');
}
