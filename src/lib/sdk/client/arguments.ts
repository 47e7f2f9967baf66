/** Checks of arguments that the entry points share. */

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

/**
 * Returns the options in a form that can be spread: inherited options and getters count as own ones. An option that
 * is undefined counts as omitted.
 * @throws TypeError if `options` is not an ordinary object, or has an unknown option
 */
export function requireOptions<Options extends object>(
  call: string,
  options: Options,
  known: readonly string[],
): Options {
  const kind = Object.prototype.toString.call(options);
  if (kind !== '[object Object]' && kind !== '[object Module]')
    throw new TypeError(`the options of ${call}() must be an object with ${known.join(', ')}`);
  const own = copyInherited(options);
  for (const name of Object.keys(own))
    if (!known.includes(name) && Reflect.get(own, name) !== undefined)
      throw new TypeError(`${call}() has no option '${name}'; its options are ${known.join(', ')}`);
  return own;
}

/** Returns `options` itself if it inherits nothing. */
function copyInherited<Options extends object>(options: Options): Options {
  let own = options;
  let parent = Object.getPrototypeOf(options);
  // The chain ends at the `Object.prototype` of any realm, as under Jest.
  while (parent !== null && !Object.hasOwn(parent, 'isPrototypeOf')) {
    for (const name of Object.getOwnPropertyNames(parent))
      if (name !== 'constructor') own = { ...own, [name]: Reflect.get(options, name) };
    parent = Object.getPrototypeOf(parent);
  }
  return own;
}

/**
 * @param extra the argument after the last parameter of the call. The index that `forEach` passes is harmless
 * @throws TypeError if it is an object
 */
export function rejectTrailingOptions(call: string, extra: unknown): void {
  if (typeof extra !== 'object' || extra === null) return;
  const names = Object.keys(extra).join(', ');
  throw new TypeError(`${call}() takes no options after its last argument; got { ${names} }`);
}
