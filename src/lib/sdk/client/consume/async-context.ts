/** The stores of `AsyncLocalStorage`, which must not pass from one handler to the next. */
import { ASYNC_HOOKS } from '../builtins.ts';

export interface AsyncContext {
  runInAsyncScope<Value>(work: () => Value): Value;
}

const NO_CONTEXT: AsyncContext = { runInAsyncScope: (work) => work() };

/** A copy of the current context. */
export function captureContext(): AsyncContext {
  return ASYNC_HOOKS ? new ASYNC_HOOKS.AsyncResource('ReplicatedLogHandler') : NO_CONTEXT;
}

/** Runs `work` in a copy of `context`, which `enterWith` would change under `--no-async-context-frame`. */
export function runInCopy<Value>(context: AsyncContext, work: () => Value): Value {
  return context.runInAsyncScope(captureContext).runInAsyncScope(work);
}
