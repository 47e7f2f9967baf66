/** Parses and formats the durations of `consume`: its delays, and the snoozes of its commands. */
import { UNITS_MS } from '../http/parse-time.ts';

const UNITS = { ms: 1, ...UNITS_MS };
const SECONDS = /^\d+(\.\d+)?$/;
/** Sticky, so that the parts must follow each other from the start. */
const PART = /(\d+(?:\.\d+)?)(ms|[smhdw])/gy;

/** Converts seconds (`90`) or numbers with units (`1h30m`) to ms, rounded up; null for any other text. */
export function parseDuration(text: string): number | null {
  let ms = 0;
  const rest = (SECONDS.test(text) ? `${text}s` : text).replace(PART, (_, count, unit) => {
    ms += Number(count) * UNITS[unit as keyof typeof UNITS];
    return '';
  });
  // 2.007 * 1000 is slightly above 2007 in floating point.
  return text === '' || rest !== '' ? null : Math.ceil(Number(ms.toFixed(4)));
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
