/** Checks of arguments that the entry points share. `option-names.ts` has the more lenient rules of the client. */

/** The body of a generator would never run. */
export function requireFunction(value: unknown, name: string): void {
  if (typeof value !== 'function' || value.constructor.name.includes('Generator'))
    throw new TypeError(`${name} must be a function, and no generator`);
}

export function requireSignal(signal: AbortSignal | undefined): void {
  // `instanceof` is false for the signal of another realm, as under Jest.
  if (signal !== undefined && typeof signal?.addEventListener !== 'function')
    throw new TypeError('signal must be an AbortSignal, such as controller.signal');
}

export function requireInteger(name: string, value: number, min: number, max?: number): void {
  if (Number.isSafeInteger(value) && value >= min && value <= (max ?? value)) return;
  const range = max === undefined ? `of at least ${min}` : `from ${min} to ${max}`;
  throw new RangeError(`${name} must be an integer ${range}; got ${formatValue(value)}`);
}

/** For an error message. A string has quotes, so that '5' differs from 5. */
export function formatValue(value: unknown): string {
  return typeof value === 'string' ? `'${value}'` : String(value);
}

/** @throws TypeError if `options` is not an ordinary object, or has an unknown option */
export function requireOptions(call: string, options: object, known: readonly string[]): void {
  // A signal or a Date in place of the options has no own keys.
  if (Object.prototype.toString.call(options) !== '[object Object]')
    throw new TypeError(`the options of ${call}() must be an object with ${known.join(', ')}`);
  rejectUnknownOptions(call, options, known);
}

/**
 * Accepts any kind of object, such as a module, and ignores options that are undefined.
 * @param description replaces the list of known options in the error message
 */
export function rejectUnknownOptions(
  call: string,
  options: object,
  known: readonly string[],
  description?: string,
): void {
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined || known.includes(name)) continue;
    const names = description ?? known.join(', ');
    throw new TypeError(`${call}() has no option '${name}'; its options are ${names}`);
  }
}
