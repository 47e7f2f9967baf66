/** The body of `PUT /faults`. */
import type { Faults } from '../core/faults.ts';
import { TIMER_MS_MAX } from '../http/limits.ts';
import { badRequest, isWithin, requireObject } from './fields.ts';

/** The longest injected delay, in ms, which is the limit of a timer. */
export const FAULT_DELAY_MS_MAX = TIMER_MS_MAX;

/** The longest injected partition, in ms: one hour. A forgotten one must not last. */
export const PARTITION_MS_MAX = 3_600_000;

/** All faults of a node: those of its frames, and the partition. */
export interface NodeFaults extends Faults {
  /**
   * For how much longer the node exchanges nothing with other nodes, in ms. A response omits 0.
   */
  readonly partitionMs?: number;
}

interface Rule {
  /** The constraint in words, for the error message. */
  readonly rule: string;
  readonly isMet: (value: unknown) => boolean;
}

const RATE: Rule = {
  rule: 'a number from 0 to 1',
  isMet: (value) => typeof value === 'number' && isWithin(value, 0, 1),
};
const integerUpTo = (max: number): Rule => ({
  rule: `an integer from 0 to ${max}`,
  isMet: (value) => Number.isInteger(value) && isWithin(value as number, 0, max),
});
const RULES: Readonly<Record<keyof NodeFaults, Rule>> = {
  delayMs: integerUpTo(FAULT_DELAY_MS_MAX),
  errorRate: RATE,
  errorAfterApplyRate: RATE,
  reorder: { rule: 'true or false', isMet: (value) => typeof value === 'boolean' },
  partitionMs: integerUpTo(PARTITION_MS_MAX),
};

/** Validates the body of `PUT /faults`. All fields are optional. */
export function parseFaults(body: unknown): Partial<NodeFaults> {
  const fields = requireObject(body, 'PUT /faults');
  for (const [name, { rule, isMet }] of Object.entries(RULES)) {
    if (Object.hasOwn(fields, name) && !isMet(fields[name]))
      throw badRequest(`'${name}' must be ${rule}`);
  }
  return { ...fields };
}
