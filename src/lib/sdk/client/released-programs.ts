/**
 * Code that exists only so that programs written for earlier releases still compile and behave as before. New programs
 * need none of it. The `LENIENT` options in `option-names.ts` have the same purpose; `consume/older-nodes.ts` is for
 * older servers.
 *
 * `Widened` and the signatures that use it (`read`, `readAll`, `tail` and `consume`) are frozen: the releases contradict
 * each other, so a change that suits one program breaks another. A new kind of argument gets a new method.
 */

/**
 * Options whose `since` and `until` may also be strings: an age such as `1h`, or an RFC 3339 time with a zone.
 * It is a separate type because programs read those fields of `ReadOptions` and `TailOptions` as Dates.
 */
export type WithTimeStrings<Options, Time = string> = {
  [Name in keyof Options]: Name extends 'since' | 'until' ? Options[Name] | Time : Options[Name];
};

export type AnyUse = NonNullable<unknown>;
export type Call = string;

/**
 * The type of a parameter that accepts more than it did in an earlier release: `Wide` in a call, and `Narrow` for the
 * fakes, wrappers and overrides that rely on it. The outer condition makes the compiler substitute the constraint.
 *
 * Such a method is generic in `Use extends AnyUse = Call`. No argument determines `Use`, so a call gets the default.
 * A fake and `Parameters` get the constraint. Overloads need identical type parameters, or a fake's parameters
 * are implicitly `any`. An unused type parameter comes first, because programs for 0.5.0 may pass a type argument.
 */
export type Widened<Use, Narrow, Wide> = Use extends unknown
  ? AnyUse extends Use
    ? Narrow
    : Wide
  : never;

/** Options whose `since` and `until` are Dates, and in a call may also be strings. */
export type WithTimes<Options, Use> = WithTimeStrings<Options, Widened<Use, Date, string>>;

/** Some programs assign the `logId` of a page to `string | null`, and others construct a page without it. */
// biome-ignore lint/suspicious/noExplicitAny: no narrower type suits both
export type PageLogId = any;

/** Whether these are the arguments of a callback of `Array.map`. In `names.map(retry)`, the index is no seq. */
export function isArrayCallback(args: IArguments): boolean {
  return Array.isArray(args[2]);
}

/** The error for a consumer setting that is NaN or infinite. Programs may expect a RangeError for the older settings. */
export function createNonFiniteError(setting: string, value: number): Error {
  const isRate = setting === 'maxPerMinute' || setting === 'maxPerKeyPerMinute';
  return new (isRate ? TypeError : RangeError)(`${setting} must be an integer; got ${value}`);
}

/** Whether a handler gets `{ signal }`. A released handler may have an optional second parameter for another purpose. */
export function takesContext(handlerTimeoutMs: number | undefined): boolean {
  return handlerTimeoutMs !== undefined;
}
