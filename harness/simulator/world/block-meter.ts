/** Counts the distinct cold blocks that a piece of code loads, as if no cache outlived it. */

let loaded: Set<object> | null = null;

/** Called by `SimColdLog` for each load. */
export function recordLoad(block: object): void {
  loaded?.add(block);
}

/** Whether a load would be free. While nothing is counted, every block is cached. */
export function isCached(block: object): boolean {
  return loaded?.has(block) ?? true;
}

/** Runs `run`. Its loads do not count towards an enclosing call. */
export function countBlocks<Result>(run: () => Result): { result: Result; blocks: number } {
  const blocks = new Set<object>();
  return { result: runWith(blocks, run), blocks: blocks.size };
}

/** Runs a check, which may read the whole log. */
export function uncounted<Result>(run: () => Result): Result {
  return runWith(null, run);
}

function runWith<Result>(blocks: Set<object> | null, run: () => Result): Result {
  const outer = loaded;
  loaded = blocks;
  try {
    return run();
  } finally {
    loaded = outer;
  }
}
