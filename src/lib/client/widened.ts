/**
 * Types for a parameter that accepts more than it did in an earlier release. Programs have fakes, wrappers and
 * overrides that rely on the narrow type, so only calls may see the wide one.
 *
 * Such a method is generic in `Use extends AnyUse = Call`. No argument determines `Use`, so a call gets the default.
 * A fake and `Parameters` get the constraint. Overloads need identical type parameters, or a fake's parameters
 * are implicitly `any`. An unused type parameter comes first, because programs for 0.5.0 may pass a type argument.
 */
import type { WithTimeStrings } from './options.ts';

export type AnyUse = NonNullable<unknown>;
export type Call = string;

/** `Wide` in a call, and otherwise `Narrow`. The outer condition makes the compiler substitute the constraint. */
export type Widened<Use, Narrow, Wide> = Use extends unknown
  ? AnyUse extends Use
    ? Narrow
    : Wide
  : never;

/** Options whose `since` and `until` are Dates, and in a call may also be strings. */
export type WithTimes<Options, Use> = WithTimeStrings<Options, Widened<Use, Date, string>>;
