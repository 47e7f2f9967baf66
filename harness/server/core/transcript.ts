import assert from 'node:assert/strict';

/** Records the effects of a node under test, one line each. */
export class Transcript {
  #lines: string[] = [];

  protected record(line: string): void {
    this.#lines.push(line);
  }

  /** Asserts that exactly these lines were recorded since the last check. */
  did(...lines: string[]): this {
    assert.deepEqual(this.drain(), lines);
    return this;
  }

  /** Returns and clears the recorded lines. */
  drain(): string[] {
    return this.#lines.splice(0);
  }

  /** Discards the recorded lines. */
  skip(): this {
    this.#lines = [];
    return this;
  }
}
