/**
 * Runs callbacks at the end of the current turn of the event loop, after all pending input was
 * read. All callbacks of a turn share one `setImmediate`.
 */
let queue: (() => void)[] = [];

/** Runs `callback`, which must not throw, at the end of the current turn of the event loop. */
export function onImmediate(callback: () => void): void {
  if (queue.length === 0) setImmediate(runAll);
  queue.push(callback);
}

function runAll(): void {
  const callbacks = queue;
  queue = [];
  for (const callback of callbacks) callback();
}
