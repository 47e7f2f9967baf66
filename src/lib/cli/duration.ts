/** Parses and formats the durations of flags and snoozes. */
import { parseUnits, UNITS_MS } from '../protocol/encoding/parse-time.js';

const UNITS = { ms: 1, ...UNITS_MS };
const SECONDS = /^\d+(\.\d+)?$/;

/** Converts seconds (`90`) or numbers with units (`1h30m`) to ms, rounded up; null for any other text. */
export function parseDuration(text: string): number | null {
  const ms = parseUnits(SECONDS.test(text) ? `${text}s` : text);
  // 2.007 * 1000 is slightly above 2007 in floating point.
  return ms === null ? null : Math.ceil(Number(ms.toFixed(4)));
}

/** Formats whole ms as `parseDuration` reads them, such as `20d20h`. */
export function formatDuration(ms: number): string {
  let text = '';
  let rest = ms;
  for (const unit of ['d', 'h', 'm', 's', 'ms'] as const) {
    if (rest >= UNITS[unit]) text += `${Math.floor(rest / UNITS[unit])}${unit}`;
    rest %= UNITS[unit];
  }
  return text || '0s';
}

/** Formats the ms from now to a time in up to two units, such as `in 1h30m` or `2d ago`. */
export function formatDistance(ms: number): string {
  const size = Math.abs(ms);
  const step = size >= UNITS.d ? UNITS.h : size >= UNITS.h ? UNITS.m : UNITS.s;
  const text = formatDuration(Math.round(size / step) * step);
  return ms > 0 ? `in ${text}` : `${text} ago`;
}
