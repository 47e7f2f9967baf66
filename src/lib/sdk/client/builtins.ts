/**
 * Node's modules that the client uses where they exist. They are loaded at run time, because a static
 * import would break the client in browsers.
 */

export const ASYNC_HOOKS = load(() => globalThis.process?.getBuiltinModule?.('node:async_hooks'));
export const CRYPTO = load(() => globalThis.process?.getBuiltinModule?.('node:crypto'));
export const EVENTS = load(() => globalThis.process?.getBuiltinModule?.('node:events'));

function load<Module>(get: () => Module): Module | undefined {
  try {
    return get();
  } catch {
    // In the edge runtime of Next.js, the function exists but throws.
    return undefined;
  }
}
