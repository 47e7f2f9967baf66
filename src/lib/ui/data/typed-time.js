/**
 * Resolves a typed time for display, because a node responds only with the seq. The node validates
 * the input (`protocol/encoding/parse-time.ts`), and a test compares the two.
 */

const TYPED_UNITS_MS = { s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000, w: 604_800_000 };
const TYPED_DATE =
  /^(today|yesterday|\d{4}-\d\d(?:-\d\d)?)?[t ]?(?:(\d\d?):(\d\d)(?::([\d.]+))?)? ?(?:z|utc|([+ -])(\d\d):?(\d\d))$/;

/**
 * @param {string} text a time that a node has accepted as `since`
 * @param {number} now @returns {number} ms since 1970
 */
export function resolveTypedTime(text, now) {
  const { s, m, h, d } = TYPED_UNITS_MS;
  if (/^@?[\d.]+$/.test(text)) {
    const count = Number(text.replace('@', ''));
    return count < 1e11 ? Math.round(count * s) : count;
  }
  const match = TYPED_DATE.exec(text.toLowerCase());
  if (match === null) {
    let ageMs = 0;
    for (const [, count, unit] of text.matchAll(/([\d.]+) ?([smhdw])/g))
      ageMs += Number(count) * TYPED_UNITS_MS[/** @type {keyof typeof TYPED_UNITS_MS} */ (unit)];
    return Math.max(0, now - Math.round(ageMs));
  }
  const [, date, hours = 0, minutes = 0, seconds = 0, sign, zoneHours = 0, zoneMinutes = 0] = match;
  const offsetMs = (sign === '-' ? -1 : 1) * (Number(zoneHours) * h + Number(zoneMinutes) * m);
  const midnight = /^\d/.test(date ?? '') ? Date.parse(date) : Math.floor((now + offsetMs) / d) * d;
  const time = midnight + Number(hours) * h + Number(minutes) * m + Number(seconds) * s - offsetMs;
  // A time without a date means its most recent occurrence.
  return date === 'yesterday' || (date === undefined && time > now) ? time - d : time;
}
