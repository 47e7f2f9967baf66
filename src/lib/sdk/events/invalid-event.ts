/** The error for an event or a stored message that does not fit the definitions. */

import { brandErrors } from '../client/brand.ts';
import { PermanentError } from '../client/consume/handler-errors.ts';
import type { SchemaIssue } from './definition.ts';

/** The most paths that a message lists. */
const PATHS_MAX = 10;
/** Other names are shown as `*`, because the key of a record may be data, such as an e-mail address. */
const PLAIN_KEY = /^[\p{L}\p{N}_$-]{1,64}$/u;
/** An unknown type is shortened to this many characters. */
export const TYPE_LENGTH_MAX = 255;

export interface EventIssue {
  readonly path: readonly PropertyKey[];
  /** The text of the schema library, which may quote the value. */
  readonly message: string;
}

interface Details {
  readonly type?: string | undefined;
  readonly seq?: number | undefined;
  readonly issues?: readonly SchemaIssue[] | undefined;
  readonly cause?: unknown;
}

/**
 * An event or a stored message is not JSON, has an unknown type, or fails its schema; or a new event
 * has a field that its schema drops, or a value that JSON cannot store. `message` quotes no value.
 * No retry can succeed, so in a handler this error makes a dead letter at once.
 */
export class InvalidEventError extends PermanentError {
  override readonly name: string = 'InvalidEventError';
  /** Undefined if the event has no type. */
  readonly type: string | undefined;
  /** The seq of a stored message; undefined for a new event, which was not appended. */
  readonly seq: number | undefined;
  /** The invalid fields. Not enumerable, so that loggers omit quoted values. */
  declare readonly issues: readonly EventIssue[];

  constructor(reason: string, { type, seq, issues = [], cause }: Details = {}) {
    const normalized = Array.from(issues, normalizeIssue);
    const name = type === undefined ? '' : ` '${type.slice(0, TYPE_LENGTH_MAX)}'`;
    const place = seq === undefined ? '' : ` at seq ${seq}`;
    super(
      `the event${name}${place} ${reason}${formatPaths(normalized)}`,
      cause === undefined ? undefined : { cause },
    );
    this.type = type;
    this.seq = seq;
    Object.defineProperty(this, 'issues', { value: normalized });
  }
}

brandErrors({ InvalidEventError });

function normalizeIssue({ message, path = [] }: SchemaIssue): EventIssue {
  return {
    path: Array.from(path, (step) => (typeof step === 'object' ? step.key : step)),
    message,
  };
}

export function formatPath(path: readonly PropertyKey[]): string {
  const formatKey = (key: PropertyKey) => (PLAIN_KEY.test(String(key)) ? String(key) : '*');
  return path.map(formatKey).join('.') || '(root)';
}

function formatPaths(issues: readonly EventIssue[]): string {
  if (issues.length === 0) return '';
  const paths = new Set(issues.map(({ path }) => formatPath(path)));
  const rest = paths.size > PATHS_MAX ? `, and ${paths.size - PATHS_MAX} more` : '';
  const hint = paths.has('type') ? "; a schema gets the fields without 'type'" : '';
  return `: ${[...paths].slice(0, PATHS_MAX).join(', ')}${rest}${hint}`;
}
