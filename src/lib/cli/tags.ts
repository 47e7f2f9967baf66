/** The options for tags, filters and conditions. An invalid value is a UsageError that names the rule. */
import type { TagFilter, Tags, Unless } from '../../client.ts';
import { copyFilter, copyTags, isPosition } from '../sdk/client/tags.ts';
import type { Call, Options } from './command.ts';
import { UsageError } from './errors.ts';

/** The `--tags` option of commands that print entries. */
export const FILTER: Options = {
  tags: {
    value: 'TAGS',
    isRepeatable: true,
    help: 'only messages that have all of these tags, separated by commas; repeat the option for alternatives',
  },
};

/** The filter of this option, with one alternative for each time that it is given. */
export function parseFilterFlag(call: Call, name: string): TagFilter | undefined {
  const alternatives = call.texts(name)?.map((text) => text.split(','));
  return alternatives && validated(() => copyFilter(alternatives, `--${name}`));
}

/** Formats a filter, such as `order:17,paid or refund`. */
export function formatFilter(tags: TagFilter): string {
  return tags.join(Array.isArray(tags[0]) ? ' or ' : ',');
}

/** The tags for every message of an append. */
export function parseTagFlags(call: Call): Tags | undefined {
  const tags = call.texts('tags')?.flatMap((text) => text.split(','));
  return validated(() => copyTags(tags, 1, '--tags'))?.[0];
}

/** The condition of `--unless`, `--after` and `--allow-trimmed`. */
export function parseUnlessFlags(call: Call): Unless | undefined {
  const tags = parseFilterFlag(call, 'unless');
  const after = call.text('after');
  if (after !== undefined && !isPosition(after))
    throw new UsageError(`--after must be a seq or the id of a tail entry; got '${after}'`);
  const allowTrimmed = call.has('allow-trimmed');
  if (allowTrimmed && (tags === undefined || after !== undefined))
    throw new UsageError('--allow-trimmed needs --unless, and excludes --after');
  if (allowTrimmed) return { tags, allowTrimmed };
  if (after !== undefined) return { tags, after: /^\d+$/.test(after) ? Number(after) : after };
  if (tags === undefined) return undefined;
  throw new UsageError(
    '--unless needs --after POSITION, --after 0 for the whole history, or --allow-trimmed for the retained messages',
  );
}

function validated<Value>(copy: () => Value): Value {
  try {
    return copy();
  } catch (error) {
    throw new UsageError((error as Error).message);
  }
}

/** A repeated `--key` is rejected. It looks like a repeated `--tags`, but only the last would count. */
export function parseKeyFlag(call: Call): string | undefined {
  const [key, ...others] = call.texts('key') ?? [];
  if (others.length > 0) throw new UsageError('--key takes one key; run the command once for each');
  return key;
}
