/**
 * The parts of Node that the client uses where they exist. This file replaces `@types/node` in the check for browsers,
 * because that package references newer libs, with which the compiler would accept `using` and `Symbol.dispose`.
 */

interface BuiltinModules {
  'node:async_hooks': {
    AsyncResource: new (type: string) => { runInAsyncScope<Value>(work: () => Value): Value };
  };
  'node:crypto': {
    hash?(algorithm: string, text: string): string;
    createHash(algorithm: string): { update(text: string): { digest(encoding: 'hex'): string } };
  };
  'node:events': { setMaxListeners(count: number, signal: AbortSignal): void };
}

declare var process:
  | {
      versions?: { node?: string };
      emitWarning?(text: string, type: string): void;
      getActiveResourcesInfo?(): string[];
      getBuiltinModule?<Name extends keyof BuiltinModules>(name: Name): BuiltinModules[Name];
    }
  | undefined;

declare var Buffer: { byteLength(text: string): number };

declare var setImmediate: ((run: () => void) => unknown) | undefined;

interface ErrorConstructor {
  captureStackTrace?(error: object, caller: unknown): void;
}

/** A browser's timer is a number. */
interface Number {
  unref?(): void;
}

declare namespace NodeJS {
  type Timeout = number;
}
