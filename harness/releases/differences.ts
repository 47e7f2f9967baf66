/**
 * The intended breaks since the baseline. Any other failure of its examples, types, names, settings
 * or openapi.yaml is a defect.
 */

/** A check in `e2e/compatibility/`, or an example in the baseline's manual. */
export type Check =
  | 'command'
  | 'compose'
  | 'entry points'
  | 'exports'
  | 'metrics and logs'
  | 'openapi'
  | 'python'
  | 'settings'
  | 'tokens'
  | 'types'
  | `${string}.md: ${string}`;

/** One failure that must occur. A failing check prints `what` and `how` as `failuresOf` takes them. */
export interface ExpectedFailure {
  readonly check: Check;
  readonly what: string;
  /** A pattern must match the whole text. Use one only for parts that vary, such as a port. */
  readonly how: string | RegExp;
}

export interface Difference {
  readonly failures: readonly ExpectedFailure[];
  /** Why the old behaviour was not kept. */
  readonly why: string;
  /** A quote from the entry in CHANGELOG.md that announces the break. */
  readonly changelog: string;
}

/** @param failures `how` by `what` */
export function failuresOf(
  check: Check,
  failures: Record<string, ExpectedFailure['how']>,
): ExpectedFailure[] {
  return Object.entries(failures).map(([what, how]) => ({ check, what, how }));
}

export const DIFFERENCES: readonly Difference[] = [];
