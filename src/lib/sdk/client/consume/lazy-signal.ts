/** Gives a handler's argument a `signal` that is created on first use, because it costs more than a fast handler. */

/** Not a private field, which a getter cannot read through a Proxy or a derived object. Writable, or a Proxy could not wrap its value. */
const GET_SIGNAL = Symbol('getSignal');

/** Shared, because a getter in an object literal is slow too. It becomes an own property, which a spread copies. */
const SIGNAL = {
  enumerable: true,
  configurable: true,
  get(this: { [GET_SIGNAL]: () => AbortSignal }) {
    return this[GET_SIGNAL]();
  },
};

export function addLazySignal<Target extends object>(target: Target, getSignal: () => AbortSignal) {
  Object.defineProperty(target, GET_SIGNAL, { value: getSignal, writable: true });
  Object.defineProperty(target, 'signal', SIGNAL);
  return target as Target & { readonly signal: AbortSignal };
}
