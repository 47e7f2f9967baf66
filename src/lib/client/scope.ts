/**
 * The lifetime of an operation: it ends when an outer signal aborts or its own time is up. It has a controller and
 * a timer of its own, because on Node 20 `AbortSignal.any` over an `AbortSignal.timeout` may be collected before
 * it fires. Nor does it rely on `fetch` to notice an abort.
 */
import { NoAnswerError } from './errors.ts';

/** Made once, for it would take a trace of the stack each time. */
const OVER = new Error('the call is over');
/** The longest delay of a timer, in ms; node fires at once for a longer one. */
const DELAY_MS_MAX = 2 ** 31 - 1;

/** Browsers have none. An import would keep the client out of them. */
const EVENTS = globalThis.process?.getBuiltinModule?.('node:events');

/** Listens to a signal that any number of calls may share; node would warn from the eleventh listener on. */
export function listenTo(
  signal: AbortSignal,
  listener: (() => void) | { handleEvent(): void },
): void {
  EVENTS?.setMaxListeners(0, signal);
  signal.addEventListener('abort', listener);
}

export class Scope {
  readonly #outer: readonly (AbortSignal | Scope)[];
  /** Called once when the scope ends. */
  readonly #listeners = new Set<() => void>();
  /** Made when somebody needs a signal: that costs more than all else here. */
  #controller: AbortController | null = null;
  #isOver = false;
  #reason: unknown;
  #timer: NodeJS.Timeout | undefined;

  /** @param outer what ends the scope with its reason; undefined ones are ignored */
  constructor(outer: readonly (AbortSignal | Scope | undefined)[]) {
    this.#outer = outer.filter((one) => one !== undefined);
    for (const one of this.#outer) {
      if (one instanceof Scope) one.#listeners.add(this.#onOuterEnd);
      else listenTo(one, this.#onOuterEnd);
    }
    this.#onOuterEnd();
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  /** Aborts when the scope ends. */
  get signal(): AbortSignal {
    if (this.#controller === null) {
      this.#controller = new AbortController();
      if (this.#isOver) this.#controller.abort(this.#reason);
    }
    return this.#controller.signal;
  }

  /** Throws the reason if the scope has ended. */
  throwIfOver(): void {
    if (this.#isOver) throw this.#reason;
  }

  /** Calls `listener` once, with the reason, when the scope ends; at once if it has ended. */
  onEnd(listener: (reason: unknown) => void): void {
    if (this.#isOver) listener(this.#reason);
    else this.#listeners.add(() => listener(this.#reason));
  }

  /** Ends the scope after `ms`, unless `expireIn` or `rest` is called before. */
  expireIn(ms: number): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(
      () => this.#end(new NoAnswerError(`nothing came within ${Math.round(ms)} ms`)),
      Math.min(ms, DELAY_MS_MAX),
    );
  }

  /** Stops the timer of `expireIn`. */
  rest(): void {
    clearTimeout(this.#timer);
  }

  /** Settles as `work` does; rejects with the reason if the scope ends first. */
  within<Value>(work: Promise<Value>): Promise<Value> {
    return new Promise((resolve, reject) => {
      const onEnd = () => reject(this.#reason);
      if (this.#isOver) onEnd();
      this.#listeners.add(onEnd);
      work.then(resolve, reject).finally(() => this.#listeners.delete(onEnd));
    });
  }

  /** Waits; rejects with the reason if the scope ends first. */
  async sleep(ms: number): Promise<void> {
    let timer: NodeJS.Timeout | undefined;
    const over = new Promise<void>((resolve) => {
      timer = setTimeout(resolve, Math.min(ms, DELAY_MS_MAX));
    });
    await this.within(over).finally(() => clearTimeout(timer));
  }

  /** Ends the scope when all has arrived: then there is nothing to cancel, which would take time. */
  done(): void {
    this.#controller = null;
    this.close();
  }

  /** Ends the scope: removes its timer and listeners, and cancels what still arrives. */
  close(): void {
    clearTimeout(this.#timer);
    for (const one of this.#outer) {
      if (one instanceof Scope) one.#listeners.delete(this.#onOuterEnd);
      else one.removeEventListener('abort', this.#onOuterEnd);
    }
    this.#end(OVER);
  }

  #end(reason: unknown): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#reason = reason;
    this.#controller?.abort(reason);
    for (const listener of this.#listeners) listener();
    // A stall warning keeps its scope for a while, which must not keep whole requests from being collected.
    this.#listeners.clear();
  }

  readonly #onOuterEnd = () => {
    for (const one of this.#outer) {
      if (one instanceof Scope) {
        if (one.#isOver) this.#end(one.#reason);
      } else if (one.aborted) this.#end(one.reason);
    }
  };
}
