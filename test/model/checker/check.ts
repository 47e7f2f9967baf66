/** A check is one configuration of a model, together with the verdict that it must have. */
import type { Model } from './model.ts';
import { type Result, search } from './search.ts';

/** Stops a search that a change has made much larger, before it exhausts the memory. */
const STATES_MAX = 60_000_000;

export type Expectation<Invariant extends string> =
  /** No reachable state or step violates any invariant. */
  | 'holds'
  /** The shortest counterexample violates this invariant. */
  | { readonly breaks: Invariant }
  /** There are too many states to check them all. The search stops at this number. */
  | { readonly noViolationWithinStates: number };

/** A row in a model's table of checks. */
export interface Row<Config, Invariant extends string> {
  readonly name: string;
  /** The differences from the model's default configuration. */
  readonly config: Partial<Config>;
  readonly expected: Expectation<Invariant>;
  /** Whether the check runs only with `FULL=1`. */
  readonly isLong?: true;
}

export interface Check {
  readonly name: string;
  readonly expected: Expectation<string>;
  readonly isLong: boolean;
  createModel(): Model;
}

/** Turns the rows of one model into checks, whose names begin with the name of the model. */
export function defineChecks<Config, Invariant extends string>(
  modelName: string,
  createModel: (config: Partial<Config>) => Model<Invariant>,
  rows: readonly Row<Config, Invariant>[],
): Check[] {
  return rows.map(({ name, config, expected, isLong = false }) => ({
    name: `${modelName}: ${name}`,
    expected,
    isLong,
    createModel: () => createModel(config),
  }));
}

/** Runs the search. An exception in the model propagates, so a crash is never a verdict. */
export function runCheck({ createModel, expected }: Check): Result {
  const isBounded = expected !== 'holds' && 'noViolationWithinStates' in expected;
  return search(createModel(), isBounded ? expected.noViolationWithinStates : STATES_MAX);
}

export function isAsExpected(result: Result, expected: Expectation<string>): boolean {
  if (expected === 'holds') return result.verdict === 'holds';
  if ('noViolationWithinStates' in expected) return result.verdict !== 'breaks';
  return result.verdict === 'breaks' && result.violation.invariant === expected.breaks;
}

export function formatExpectation(expected: Expectation<string>): string {
  if (expected === 'holds') return 'holds';
  if ('breaks' in expected) return `breaks ${expected.breaks}`;
  return `no violation within ${formatStates(expected.noViolationWithinStates)}`;
}

export function formatResult(result: Result): string {
  const states = formatStates(result.states);
  switch (result.verdict) {
    case 'holds':
      return `holds in all ${states}, depth ${result.depth}`;
    case 'inconclusive':
      return `not exhaustive: no violation within ${states}, depth ${result.depth}`;
    case 'breaks':
      return `breaks ${result.violation.invariant} in ${result.path.length} steps, ${states}`;
  }
}

function formatStates(count: number): string {
  return `${count.toLocaleString('en-US')} states`;
}
