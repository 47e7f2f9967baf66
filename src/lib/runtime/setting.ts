/** The definition of a setting, with a constructor for each value type. */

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
