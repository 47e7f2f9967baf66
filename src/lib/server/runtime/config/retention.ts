/** Parses the retention settings. A slip in them deletes messages, so each must state its intent. */
import { hasSizeLimit, type RetentionLimits } from '../../core/retention.ts';
import type { EnvParser } from './env-parser.ts';

/** A shorter `RETAIN_MS` without a unit was probably meant as days or seconds. */
const UNITLESS_MS_MIN = 60_000;
/** A smaller `RETAIN_BYTES` without a unit was probably meant as gigabytes or megabytes. */
const UNITLESS_BYTES_MIN = 2 ** 20;

export function readRetention(parser: EnvParser): RetentionLimits {
  const messages = parser.value('RETAIN_MESSAGES');
  const bytes = parser.value('RETAIN_BYTES');
  const ms = parser.value('RETAIN_MS');
  const requireUnit = (name: 'RETAIN_BYTES' | 'RETAIN_MS', advice: string) => {
    const text = parser.text(name) as string;
    if (/^\d+$/.test(text)) parser.addProblem(name, `must have a unit if it is ${advice}`, text);
  };
  if (bytes > 0 && bytes < UNITLESS_BYTES_MIN)
    requireUnit(
      'RETAIN_BYTES',
      `below 1 MiB: write ${bytes}GB for gigabytes, or ${bytes}B for bytes`,
    );
  if (ms > 0 && ms < UNITLESS_MS_MIN)
    requireUnit(
      'RETAIN_MS',
      `below one minute: write ${ms}d for days, or ${ms}ms for milliseconds`,
    );
  const limits = { messages, bytes, ms };
  if (hasSizeLimit(limits) && parser.text('RETAIN_MS') === null)
    parser.problems.push(
      `${messages > 0 ? 'RETAIN_MESSAGES' : 'RETAIN_BYTES'} needs RETAIN_MS, because it waits for the unfinished messages of every consumer: ` +
        'set RETAIN_MS=7d to trim every message after 7 days, even an unfinished one, or RETAIN_MS=0 to wait for ever, so that one stuck consumer can fill the log',
    );
  return limits;
}
