/**
 * Makes `instanceof` recognize the public errors of every copy of this package. A process has several
 * copies if it loads both module formats, or if a framework bundles each entry point separately.
 */

/** On a prototype, the name of its class. All versions must keep this symbol and its values. */
const BRAND = Symbol.for('replicated-log.error-class');

type ErrorClass = abstract new (...args: never[]) => Error;

/** @param classes by their public names, because a minifier changes `name` */
export function brandErrors(classes: Readonly<Record<string, ErrorClass>>): void {
  for (const [name, type] of Object.entries(classes)) {
    Object.defineProperty(type.prototype, BRAND, { value: name });
    Object.defineProperty(type, Symbol.hasInstance, { value: hasInstance, configurable: true });
  }
}

/** Subclasses inherit this. Those without a brand of their own match only their own instances. */
function hasInstance(this: ErrorClass, value: unknown): boolean {
  if (Function.prototype[Symbol.hasInstance].call(this, value)) return true;
  if (typeof value !== 'object' || value === null || !Object.hasOwn(this.prototype, BRAND))
    return false;
  for (let link = Object.getPrototypeOf(value); link !== null; link = Object.getPrototypeOf(link))
    if (link[BRAND] === this.prototype[BRAND]) return true;
  return false;
}
