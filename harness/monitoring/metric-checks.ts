/** Checks the metrics of real nodes, and records whether a constant value could pass those checks. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { get } from 'node:https';
import { text } from 'node:stream/consumers';
import { type HasUrl, request } from '../support/http/client.ts';
import { waitFor } from '../support/wait.ts';

/** Both ends are included. */
export type Range = readonly [min: number, max: number];

export function atLeast(min: number): Range {
  return [min, Number.POSITIVE_INFINITY];
}

/** A node, with the certificate of its CA if this process does not trust that. */
type Target = HasUrl & { readonly ca?: Buffer; readonly headers?: Record<string, string> };

export async function scrape({ url, ca, headers = {} }: Target): Promise<string> {
  if (ca === undefined) return (await request(`${url}/metrics`, { headers })).body;
  const [response] = await once(get(`${url}/metrics`, { ca, agent: false }), 'response');
  return text(response);
}

/** The value of the one series that a selector such as `name{label="value"}` matches; NaN if there is none. */
export function selectValue(page: string, selector: string): number {
  const [name, ...labels] = selector.split(/[{,}]/).filter((part) => part !== '');
  const lines = page
    .split('\n')
    .filter((line) => line.split(/[{ ]/)[0] === name)
    .filter((line) => labels.every((label) => line.includes(label)));
  assert(lines.length <= 1, `${selector} matches several series`);
  return Number(lines[0]?.split(' ').at(-1));
}

/** Null stands for an absent series. */
type Expected<Name extends string> = Partial<Record<Name, number | Range | null>>;

export class MetricChecks<Name extends string> {
  readonly #selectors: Readonly<Record<Name, string>>;
  readonly #passed: [Name, Range | null][] = [];

  /** @param selectors the selector of each series, by the name that the checks use */
  constructor(selectors: Readonly<Record<Name, string>>) {
    this.#selectors = selectors;
  }

  /** Reads a value that a later check is relative to. */
  async readBaseline(node: Target, name: Name): Promise<number> {
    const value = selectValue(await scrape(node), this.#selectors[name]);
    assert(value >= 0, `${this.#selectors[name]} is ${value}`);
    this.#passed.push([name, [value, value]]);
    return value;
  }

  /** Asserts that the next scrape has these values. */
  async expect(node: Target, expected: Expected<Name>): Promise<void> {
    assert.deepEqual(await this.findMismatches(node, expected), []);
  }

  /** Waits until one scrape has all these values. */
  async until(node: Target, expected: Expected<Name>): Promise<void> {
    const matches = async () => (await this.findMismatches(node, expected)).length === 0;
    // The assertion names the series that differ.
    await waitFor('the metrics', matches).catch(() => this.expect(node, expected));
  }

  async findMismatches(node: Target, expected: Expected<Name>): Promise<string[]> {
    const page = await scrape(node);
    const ranges = Object.entries(expected).map(
      ([name, value]) =>
        [name, typeof value === 'number' ? [value, value] : value] as [Name, Range | null],
    );
    const mismatches = ranges.flatMap(([name, range]) => {
      const selector = this.#selectors[name];
      const value = selectValue(page, selector);
      const matches = range === null ? Number.isNaN(value) : range[0] <= value && value <= range[1];
      return matches
        ? []
        : [`${selector} is ${value}; expected ${range?.join(' to ') ?? 'no series'}`];
    });
    if (mismatches.length === 0) this.#passed.push(...ranges);
    return mismatches;
  }

  /** Asserts that each series has passed two checks that no single value satisfies. */
  assertTwoStates(): void {
    for (const [name, selector] of Object.entries(this.#selectors)) {
      const ranges = this.#passed.filter(([each]) => each === name).map(([, range]) => range);
      const hasTwoStates = ranges.some((low) =>
        ranges.some((high) => high !== null && (low === null || low[1] < high[0])),
      );
      assert(hasTwoStates, `a constant ${selector} would pass; check it in another state`);
    }
  }
}
