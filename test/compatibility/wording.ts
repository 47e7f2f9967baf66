/**
 * Recognizes a text of an earlier release that has only been reworded. Free text is not part of the
 * compatibility promise, but the tests and docs of a release quote it.
 *
 * The comparison is narrow. A text is a rewording of an expected text only if
 *
 * - the expected text contains a phrase that the release could print and today's code cannot,
 * - the text contains a phrase that today's code has in more places than the release, and
 * - it still contains every value of the expected text: numbers, ids, settings and flags.
 */

/** The phrases, of two or three words each, that have left the sources, and those with new occurrences. */
export interface PhraseChanges {
  readonly removed: readonly string[];
  readonly added: readonly string[];
}

const WORD_RUN = /\b[a-z']+(?:[,;:]? [a-z']+\b)+/g;
const COMMENT_LINE = /^\s*(?:\/\/|\/\*|\*|# ).*/gm;
/** A status with a problem title. Titles never change, so their phrases would never count as removed. */
const PROBLEM_TITLE = /\[\d{3}, '.*'\]/g;
/** A flag, or a word with a digit or an underscore. */
const VALUE = /--[a-z-]+|\w*[\d_]\w*/g;

function phrasesIn(text: string): string[] {
  return [...text.toLowerCase().matchAll(WORD_RUN)].flatMap(([run]) => {
    const words = run.split(/[,;:]? /);
    return [2, 3].flatMap((length) =>
      words.slice(length - 1).map((_, start) => words.slice(start, start + length).join(' ')),
    );
  });
}

/** How often each phrase occurs in source code. Comments are never printed, so they do not count. */
function countPhrases(code: string): Map<string, number> {
  const counts = new Map<string, number>();
  for (const phrase of phrasesIn(code.replaceAll(COMMENT_LINE, '').replaceAll(PROBLEM_TITLE, ''))) {
    counts.set(phrase, (counts.get(phrase) ?? 0) + 1);
  }
  return counts;
}

/** Compares the source code of a release with today's. */
export function phraseChanges(released: string, current: string): PhraseChanges {
  const [before, after] = [countPhrases(released), countPhrases(current)];
  const added = [...after].filter(([phrase, count]) => count > (before.get(phrase) ?? 0));
  return {
    removed: [...before.keys()].filter((phrase) => !after.has(phrase)),
    added: added.map(([phrase]) => phrase),
  };
}

/** The source of a pattern without its escapes, character classes and counts. */
function literalsOf({ source }: RegExp): string {
  return source.replaceAll(/\\[a-zA-Z]|\\(.)|\[[^\]]*\]|\{[\d,]+\}/g, (_, escaped = '\0') =>
    /[()|]/.test(escaped) ? '\0' : escaped,
  );
}

function valuesOf(expected: string | RegExp): string[] {
  if (typeof expected === 'string') return expected.match(VALUE) ?? [];
  // A value inside an alternative is not required.
  const required = literalsOf(expected).replaceAll(/\([^()]*\|[^()]*\)/g, '\0');
  return required.includes('|') ? [] : (required.match(VALUE) ?? []);
}

export class Wording {
  readonly #removed: ReadonlySet<string>;
  readonly #added: ReadonlySet<string>;

  constructor({ removed, added }: PhraseChanges) {
    this.#removed = new Set(removed);
    this.#added = new Set(added);
  }

  /** Whether an expected text or pattern quotes wording that today's code no longer has. */
  isOutdated(expected: string | RegExp): boolean {
    const text = typeof expected === 'string' ? expected : literalsOf(expected);
    return phrasesIn(text).some((phrase) => this.#removed.has(phrase));
  }

  /** Whether `actual` contains the expected text, or a match of the pattern, in today's wording. */
  containsRewording(actual: string, expected: string | RegExp): boolean {
    if (!this.isOutdated(expected)) return false;
    const values = new Set(actual.match(VALUE));
    return (
      valuesOf(expected).every((value) => values.has(value)) &&
      phrasesIn(actual).some((phrase) => this.#added.has(phrase))
    );
  }

  /** Whether each line of `actual` equals the expected line, or is a rewording of it. */
  isEquivalent(actual: string, expected: string): boolean {
    const [lines, expectedLines] = [actual.split('\n'), expected.split('\n')];
    return (
      lines.length === expectedLines.length &&
      expectedLines.every((expectedLine, index) => {
        const line = lines[index] as string;
        return line === expectedLine || this.containsRewording(line, expectedLine);
      })
    );
  }
}
