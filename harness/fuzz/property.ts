/**
 * A fuzz property and its share of the generated cases. `make fuzz` runs 100,000 cases across all
 * properties, and `npm test` a few. A failure prints the seed, which reproduces the same cases.
 */
import * as fc from 'fast-check';

export interface Cases {
  readonly count: number;
  readonly seed: number;
}

export interface Property {
  readonly name: string;
  /** The property's share of all cases, relative to the sum of all shares. */
  readonly share: number;
  readonly run: (cases: Cases) => Promise<void>;
}

type Check<Value> = (value: Value) => void | Promise<void>;

/** A property of pure functions, checked in this process. */
export function pure<Value>(
  name: string,
  share: number,
  arbitrary: fc.Arbitrary<Value>,
  check: (value: Value) => void,
): Property {
  const run = async ({ count, seed }: Cases) => {
    await fc.assert(
      fc.property(arbitrary, (value) => check(value)),
      { numRuns: count, seed },
    );
  };
  return { name, share, run };
}

/**
 * A property of node processes. `start` launches them, and returns `check` for one case and `stop`
 * to shut them down.
 */
export function onProcesses<Value>(
  name: string,
  share: number,
  arbitrary: fc.Arbitrary<Value>,
  start: () => Promise<{ check: Check<Value>; stop: () => Promise<void> }>,
): Property {
  const run = async ({ count, seed }: Cases) => {
    const { check, stop } = await start();
    try {
      // No shrinking, because state left by earlier cases may be part of the cause.
      await fc.assert(
        fc.property(arbitrary, async (value) => check(value)),
        { numRuns: count, seed, endOnFailure: true },
      );
    } finally {
      await stop();
    }
  };
  return { name, share, run };
}
