/** The text of a `consumer-differs` error, for the master and for a running worker. */

import {
  type ConsumerSettings,
  findFixedDifference,
  type SettingName,
  type SortedFilter,
} from './settings.ts';

/** A longer filter is abbreviated, because clients read at most 64 KiB of an error. */
export const FILTER_TEXT_LENGTH_MAX = 4000;
const STARTS_OVER =
  "Unless 'from' is set, a new consumer starts over and delivers all old messages again";

/** Ends with the command that changes the filter, if that is the setting that differs. */
export function explainDifference(
  name: string,
  setting: SettingName,
  existing: ConsumerSettings,
  requested: ConsumerSettings,
): string {
  const describeValues = (fixed: SettingName) =>
    `has ${JSON.stringify(existing[fixed])} as '${fixed}', which cannot change to ${JSON.stringify(requested[fixed])}`;
  if (setting === 'tags') {
    const other = findFixedDifference({ ...existing, tags: requested.tags }, requested);
    const warning =
      other === undefined
        ? ''
        : ` The consumer also ${describeValues(other)}, so a new filter alone does not make this request succeed.`;
    return `the consumer '${name}' gets ${describeMatches(existing.tags)}, but this request asks for ${describeMatches(requested.tags)}.${warning} ${STARTS_OVER}. If the request is right, change the filter and keep the progress with PUT /consumers/{name}/filter, setConsumerFilter() or: ${formatFilterCommand(name, requested.tags)}`;
  }
  return `the consumer '${name}' ${describeValues(setting)}; delete it first, or use another name. ${STARTS_OVER}, with new idempotency keys`;
}

/** Spelled out, because a list of tags is easily mistaken for either tag. */
export function describeMatches(filter: SortedFilter | null): string {
  if (filter === null) return 'all messages';
  const text = filter.map((tags) => tags.join(' and ')).join(' or ');
  const start = text.slice(0, FILTER_TEXT_LENGTH_MAX).toWellFormed();
  return `the messages tagged ${start}${start.length < text.length ? '...' : ''}`;
}

/** For a POSIX shell. */
export function formatFilterCommand(name: string, filter: SortedFilter | null): string {
  const flags = filter?.map((tags) => formatTagsFlag(tags.join())) ?? ['--all'];
  const text = flags.join(' ');
  // A part of the filter would be a valid, wrong filter.
  return `replicated-log consumers filter ${name} ${text.length > FILTER_TEXT_LENGTH_MAX ? '--help' : text}`;
}

function formatTagsFlag(tags: string): string {
  const word = /^[\w:./,-]+$/.test(tags) ? tags : `'${tags.replaceAll("'", "'\\''")}'`;
  // A separate word with a leading dash would be an option.
  return `--tags${tags.startsWith('-') ? '=' : ' '}${word}`;
}
