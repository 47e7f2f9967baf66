/**
 * Loads a CommonJS module as Jest does: in a context with its own globals. Fake timers replace only those globals, so Node's
 * `fetch` keeps real timers. The fake clock is never advanced, so no fake callback ever runs.
 */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { compileFunction, createContext, runInContext } from 'node:vm';

export class JestSandbox {
  #context = createContext();
  global = runInContext('globalThis', this.#context);
  #process = Object.create(process);
  /** The replaced properties, as `[owner, name, value]`. */
  #originals = [];

  constructor() {
    for (const name of Object.getOwnPropertyNames(globalThis)) {
      if (!(name in this.global)) this.global[name] = globalThis[name];
    }
    const shared = { console, Uint8Array, ArrayBuffer };
    Object.assign(this.global, shared, { global: this.global, process: this.#process });
  }

  require(path) {
    const module = { exports: {} };
    const real = createRequire(path);
    const require = (name) => (/^(?:node:)?process$/.test(name) ? this.#process : real(name));
    const options = { filename: path, parsingContext: this.#context };
    const names = ['module', 'exports', 'require'];
    compileFunction(readFileSync(path, 'utf8'), names, options)(module, module.exports, require);
    return module.exports;
  }

  /** Replaces what `jest.useFakeTimers()` replaces. */
  useFakeTimers() {
    const now = Date.now();
    class FrozenDate extends this.global.Date {
      constructor(...args) {
        super(...(args.length === 0 ? [now] : args));
      }

      static now = () => now;
    }
    const ignore = () => {};
    this.#replace(this.global, {
      setTimeout: fakeTimer,
      setInterval: fakeTimer,
      setImmediate: fakeTimer,
      // As in Jest, these cannot clear a real timer.
      clearTimeout: ignore,
      clearInterval: ignore,
      clearImmediate: ignore,
      queueMicrotask: ignore,
      performance: { now: () => 0, timeOrigin: now },
      Date: FrozenDate,
    });
    const hrtime = Object.assign(() => [0, 0], { bigint: () => 0n });
    this.#replace(this.#process, { nextTick: ignore, hrtime });
  }

  useRealTimers() {
    for (const [owner, name, value] of this.#originals.splice(0)) owner[name] = value;
  }

  #replace(owner, fakes) {
    for (const [name, fake] of Object.entries(fakes)) {
      this.#originals.push([owner, name, owner[name]]);
      owner[name] = fake;
    }
  }
}

function fakeTimer() {
  const timer = { ref: () => timer, unref: () => timer, refresh: () => timer, hasRef: () => true };
  return timer;
}
