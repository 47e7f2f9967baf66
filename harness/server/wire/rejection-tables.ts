/** Helpers for table-driven tests of the input that the wire parsers reject. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { inspect } from 'node:util';

export const bytes = (text: string) => new TextEncoder().encode(text);

/** Parses space-separated JSON values. */
export function json(text: string): unknown[] {
  return text.split(' ').map((value) => JSON.parse(value));
}

/** One single-field object for each value of each field. */
export function each(table: Readonly<Record<string, readonly unknown[]>>) {
  return Object.entries(table).flatMap(([field, values]) =>
    values.map((value) => ({ [field]: value })),
  );
}

/** Formats a value for a test name. */
export function formatValue(value: unknown): string {
  return inspect(value, { breakLength: Number.POSITIVE_INFINITY, maxStringLength: 40, depth: 9 });
}

/** Defines one test per value, which expects this problem and a detail that matches the pattern. */
export function itRejects<Value>(
  read: (value: Value) => unknown,
  problem: string,
  table: readonly (readonly [detail: RegExp, ...values: Value[]])[],
): void {
  for (const [message, ...values] of table) {
    for (const value of values) {
      it(`rejects ${formatValue(value)}`, () => {
        assert.throws(() => read(value), { name: 'Error', problem, message });
      });
    }
  }
}
