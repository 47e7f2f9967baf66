/**
 * Reads the settings of the `make` commands from environment variables. An invalid value exits the
 * process with a one-line error; an empty value counts as unset.
 */

/** Reads an integer of at least `min`. */
export function integerIn(name: string, defaultValue: number, min = 1): number {
  const text = process.env[name] || String(defaultValue);
  const value = Number(text);
  // `Number` alone would also accept '0x10', '1e3' and ' 7 '.
  if (/^\d+$/.test(text) && value >= min && Number.isSafeInteger(value)) return value;
  return stop(`${name} must be a whole number from ${min}; got '${text}'`);
}

/** Reads one of a fixed set of values. */
export function choiceIn<Choice extends string>(
  name: string,
  choices: readonly Choice[],
  defaultValue: Choice,
): Choice {
  const text = process.env[name] || defaultValue;
  const choice = choices.find((candidate) => candidate === text);
  return choice ?? stop(`${name} must be ${choices.join(' or ')}; got '${text}'`);
}

/** Reads a flag, which must be 0 or 1. */
export function isOn(name: string): boolean {
  return choiceIn(name, ['0', '1'], '0') === '1';
}

/** Exits with a usage error (code 2). */
export function stop(problem: string): never {
  console.error(problem);
  process.exit(2);
}
