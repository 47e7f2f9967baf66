/**
 * Runs callbacks at the end of the current turn of the event loop, after all pending input was
 * read. All callbacks of a turn share one `setImmediate`.
 */
let due: (() => void)[] = [];

/** Runs `callback`, which must not throw, at the end of the current turn of the event loop. */
export function afterTurn(work: () => void): void {
  if (due.length === 0) setImmediate(runAll);
  due.push(work);
}

function runAll(): void {
  const works = due;
  due = [];
  for (const work of works) work();
}
