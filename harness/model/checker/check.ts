/** A check is one configuration of a model, together with the verdict that it must have. */
import type { Model } from './model.ts';
import { type Result, search } from './search.ts';

/** A search stops here, before it exhausts the memory. Its check then fails as inconclusive. */
const STATES_MAX = 60_000_000;

export type Expectation<Invariant extends string> =
  /** No reachable state or step violates any invariant. */
  | 'holds'
  /** The shortest counterexample violates this invariant. */
  | { readonly breaks: Invariant };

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
export function runCheck({ createModel }: Check): Result {
  return search(createModel(), STATES_MAX);
}

export function isAsExpected(result: Result, expected: Expectation<string>): boolean {
  if (expected === 'holds') return result.verdict === 'holds';
  return result.verdict === 'breaks' && result.violation.invariant === expected.breaks;
}

export function formatExpectation(expected: Expectation<string>): string {
  return expected === 'holds' ? 'holds' : `breaks ${expected.breaks}`;
}

export function formatResult(result: Result): string {
  const states = `${result.states.toLocaleString('en-US')} states`;
  switch (result.verdict) {
    case 'holds':
      return `holds in all ${states}, depth ${result.depth}`;
    case 'inconclusive':
      return `not exhaustive: no violation within ${states}, depth ${result.depth}`;
    case 'breaks':
      return `breaks ${result.violation.invariant} in ${result.path.length} steps, ${states}`;
  }
}
