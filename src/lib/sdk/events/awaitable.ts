/** Schemas and handlers may be asynchronous. Synchronous ones must not pay for a promise per event. */

export type Awaitable<Value> = Value | PromiseLike<Value>;

export function isPromise<Value>(value: Awaitable<Value>): value is PromiseLike<Value> {
  return typeof (value as PromiseLike<Value> | undefined)?.then === 'function';
}

/** Calls `next` with the value: at once, or when its promise resolves. */
export function chain<Value, Result>(
  value: Awaitable<Value>,
  next: (value: Value) => Awaitable<Result>,
): Awaitable<Result> {
  return isPromise(value) ? Promise.resolve(value).then(next) : next(value);
}

/** Maps the items in sequence, and stops at the first error. */
export function mapInOrder<Item, Result>(
  items: readonly Item[],
  map: (item: Item) => Awaitable<Result>,
): Awaitable<Result[]> {
  const results: Result[] = [];
  const finish = async (pending: PromiseLike<Result>) => {
    results.push(await pending);
    for (const item of items.slice(results.length)) results.push(await map(item));
    return results;
  };
  for (const item of items) {
    const result = map(item);
    if (isPromise(result)) return finish(result);
    results.push(result);
  }
  return results;
}

/** Runs a generator to its end, and resumes it with the result of `step` for each value that it yields. */
export function runSteps<Request, Response, Result>(
  steps: Generator<Request, Result, Response>,
  step: (request: Request) => Awaitable<Response>,
): Awaitable<Result> {
  const resume = (first: IteratorResult<Request, Result>): Awaitable<Result> => {
    let next = first;
    while (!next.done) {
      const response = step(next.value);
      if (isPromise(response)) return chain(response, (value) => resume(steps.next(value)));
      next = steps.next(response);
    }
    return next.value;
  };
  return resume(steps.next());
}
