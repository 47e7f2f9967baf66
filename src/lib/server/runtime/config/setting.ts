/** The definition of a setting, with a constructor for each value type. */
import { UNITS_MS } from '../../../protocol/encoding/parse-time.js';

/** A setting's documentation, in Markdown. */
interface Texts {
  readonly help: string;
  /** Describes the default where a plain value is not enough. */
  readonly fallbackIs?: string;
}

export interface Setting<Value> extends Texts {
  /**
   * Which nodes read it: `both` is every node, `all` only nodes with `MEMBERS` or `JOIN`. Those
   * also read the `master` and `secondary` settings.
   */
  readonly nodes: 'both' | 'master' | 'secondary' | 'all';
  /** The default; null if there is none, or if it depends on other settings. */
  readonly fallback: Value;
  /** Parses a value. Returns undefined if it violates `rule`. */
  readonly parse: (text: string) => NonNullable<Value> | undefined;
  readonly rule: string;
  /** Explains the units. It is added to `rule` if the invalid value has a unit. */
  readonly unitHint?: string;
  /** The inclusive range of a numeric setting. */
  readonly range?: readonly [from: number, to: number];
}

type Nodes = Setting<unknown>['nodes'];

/** A string. Callers validate it further. */
export function text<Fallback extends string | null>(
  nodes: Nodes,
  fallback: Fallback,
  texts: Texts,
): Setting<string | Fallback> {
  return { nodes, fallback, parse: (given) => given, rule: '', ...texts };
}

export function integer<Fallback extends number | null>(
  nodes: Nodes,
  fallback: Fallback,
  range: readonly [from: number, to: number],
  texts: Texts,
): Setting<number | Fallback> {
  const [from, to] = range;
  const parse = (given: string) => {
    const value = /^(?:[0-9]{1,16}|-[1-9][0-9]{0,15})$/.test(given) ? Number(given) : Number.NaN;
    return value >= from && value <= to ? value : undefined;
  };
  const rule = `must be an integer from ${from} to ${to}`;
  return { nodes, fallback, parse, rule, range, ...texts };
}

/** The factors of the units of a quantity, by their names in lower case. */
type Units = Readonly<Record<string, number>>;

const TIME_UNITS = { ...UNITS_MS, ms: 1, min: UNITS_MS.m };
const SIZE_UNITS = {
  ...{ b: 1, kb: 1e3, mb: 1e6, gb: 1e9, tb: 1e12 },
  ...{ kib: 2 ** 10, mib: 2 ** 20, gib: 2 ** 30, tib: 2 ** 40 },
};

/** A number of ms, or a time with a unit. */
export const duration = quantity(
  TIME_UNITS,
  'in ms or with a unit such as 500ms, 30s, 5m, 2h or 7d',
);
/** A duration that can be months long. It rejects the unit `M`, which many programs read as months. */
export const period: typeof duration = (...definition) => {
  const setting = duration(...definition);
  return {
    ...setting,
    parse: (given) => (/\d ?M$/.test(given) ? undefined : setting.parse(given)),
    unitHint: `${setting.unitHint}. M is ambiguous: write 6min for minutes, or 180d for six months`,
  };
};
/** A number of bytes, or a size with a unit. */
export const size = quantity(SIZE_UNITS, 'in bytes or with a unit such as 500KB, 4GB or 64MiB');

/**
 * Returns a constructor like `integer`, whose settings also accept a number with one of these
 * units.
 */
function quantity(units: Units, hint: string) {
  return (nodes: Nodes, fallback: number, range: readonly [number, number], texts: Texts) => {
    const plain: Setting<number> = integer(nodes, fallback, range, texts);
    const parse = (given: string) => {
      const [, number, unit = ''] = /^(\d+(?:\.\d+)?) ?([a-z]+)$/i.exec(given) ?? [];
      if (!Object.hasOwn(units, unit.toLowerCase())) return plain.parse(given);
      const value = Number(number) * (units[unit.toLowerCase()] as number);
      // A small value must not become 0, which turns many limits off.
      return value > 0 && value < 1 ? undefined : plain.parse(String(Math.round(value)));
    };
    return { ...plain, parse, unitHint: hint };
  };
}

/** A probability. */
export function rate(nodes: Nodes, texts: Texts): Setting<number> {
  const parse = (given: string) => {
    const value = /^(?:[0-9]+|[0-9]*\.[0-9]+)$/.test(given) ? Number(given) : Number.NaN;
    return value <= 1 ? value : undefined;
  };
  return { nodes, fallback: 0, parse, rule: 'must be a number from 0 to 1', ...texts };
}

/** One of a fixed set of words, case-insensitive. */
export function oneOf<const Word extends string, Fallback extends Word | null>(
  nodes: Nodes,
  words: readonly Word[],
  fallback: Fallback,
  texts: Texts,
): Setting<Word | Fallback> {
  const parse = (given: string) =>
    words.find((word) => word === given.toLowerCase()) as NonNullable<Word | Fallback> | undefined;
  return { nodes, fallback, parse, rule: `must be one of ${words.join(', ')}`, ...texts };
}

export function flag(nodes: Nodes, fallback: boolean, texts: Texts): Setting<boolean> {
  const parse = (given: string) => {
    const word = given.toLowerCase();
    return word === 'true' || (word === 'false' ? false : undefined);
  };
  return { nodes, fallback, parse, rule: 'must be one of true, false', ...texts };
}

/** Formats a setting's default as Markdown. */
export function formatDefault({ fallback, fallbackIs }: Setting<unknown>): string {
  if (fallbackIs !== undefined) return fallbackIs;
  if (fallback === null) return 'none';
  return typeof fallback === 'number' ? String(fallback) : `\`${fallback}\``;
}

/** Formats a setting's help as Markdown, prefixed with the role if only one role reads it. */
export function formatHelp({ nodes, help }: Setting<unknown>): string {
  return nodes === 'master' || nodes === 'secondary' ? `${nodes}: ${help}` : help;
}
