/**
 * The mistakes that every command rejects before it runs: an empty argument, and a URL with a
 * password. Each check throws a UsageError.
 */
import { redactCredentials } from '../protocol/outbound/credentials.ts';
import { UsageError } from './errors.ts';

const EMPTY_HINT = 'if it comes from a variable, set that';
/** The placeholders of the values that an application chooses, such as the tag `email:ann@example.org`. */
const APPLICATION_VALUES = ['TAGS', 'KEY', 'PREFIX'];

export interface ValueRules {
  /** The placeholder for its value in the help; null for a boolean flag. */
  readonly value: string | null;
  /** Whether an empty value has a meaning. */
  readonly mayBeEmpty?: boolean;
}

/** Checks all values that an option was given. An unset variable of a script must not select a default. */
export function checkOptionValues(name: string, rules: ValueRules, values: readonly string[]) {
  for (const value of values) {
    if (value.trim() === '' && !rules.mayBeEmpty)
      throw new UsageError(`--${name} is empty; ${EMPTY_HINT}`);
    if (!APPLICATION_VALUES.includes(rules.value ?? '')) rejectPassword(`--${name}`, value);
  }
}

export function checkOperand(operand: string): void {
  if (operand.trim() === '') throw new UsageError(`an operand is empty; ${EMPTY_HINT}`);
  // Without a scheme, it may be a path such as `C:\Users\ann@example.org`.
  if (operand.includes('://')) rejectPassword('an operand', operand);
}

/** Rejects `user:password@host`, with or without a scheme. */
export function rejectPassword(subject: string, text: string): void {
  if (!/:.*@/s.test(text)) return;
  const rule = 'must not have a user or password, because nodes take tokens instead';
  throw new UsageError(`${subject} ${rule}; got '${redactCredentials(text)}'`);
}
