/**
 * A mutant: a snippet of the sources, replaced with a plausible bug. Each mutant is planted in a
 * copy of the sources, so the working tree is never modified. The snippet must occur exactly once,
 * so that a refactoring cannot silently disable a mutant.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type InvariantId, parseInvariantId } from '../simulator/checks/invariant-ids.ts';
import type { KindName } from '../simulator/kinds.ts';

/** How a mutant fails: it violates this invariant, or the core throws. */
export type Failure = InvariantId | 'crash';

/** The simulator of one kind of cluster, or the model checker, where a seed selects a small world. */
export type Simulator = KindName | 'elections/small';

/** A test file, and the name of one test in it. */
export type NamedTest = readonly [file: string, name: string];

/** A source snippet and its buggy replacement. */
interface Edit {
  readonly text: string;
  /** If omitted, the snippet is deleted. */
  readonly replacement?: string;
}

interface Bug extends Edit {
  /** The expected failures in the simulator. No other failure counts as a kill. */
  readonly breaks: readonly Failure[];
  /** Runs instead of the simulator. For a bug that few seeds find, because seeds go stale. */
  readonly test?: NamedTest | undefined;
  /** If set, the model checker also tests the mutant, and expects these client-visible failures. */
  readonly breaksInSmallWorlds?: readonly Failure[];
}

/** Bugs by file (relative to `src/lib`), then by a one-sentence description. Their tests are relative to `test/lib`. */
export type Bugs = Readonly<Record<string, Readonly<Record<string, Bug>>>>;

interface FeatureBug extends Edit {
  /** The guarantee in `FEATURE_GUARANTEES` that the bug breaks. Only the test of that guarantee runs. */
  readonly guarantee: string;
}

/** Bugs by file (relative to the project), then by a one-sentence description. */
export type FeatureBugs = Readonly<Record<string, Readonly<Record<string, FeatureBug>>>>;

/** Its file and its test are relative to the project. */
export interface Mutant extends Bug {
  readonly name: string;
  readonly file: string;
  /** A mutant has either a simulator, or a guarantee and its test. */
  readonly simulator?: Simulator;
  readonly guarantee?: string;
  /** Lists the seeds that can kill it, if it needs a workload or certain faults. */
  readonly listSeeds?: (count: number) => number[];
}

const ROOT = join(import.meta.dirname, '../..');

/** Why this mutant cannot be planted; null if it can. */
export function validateMutant(mutant: Mutant): string | null {
  const count = findMatches(mutant.text, readSource(mutant)).length;
  if (count !== 1)
    return `"${mutant.name}": its text occurs ${count} times in ${mutant.file}; expected once`;
  if (mutant.text === mutant.replacement) return `"${mutant.name}" changes nothing`;
  return null;
}

/** Classifies the error message of a failed seed. */
export function classifyFailure(problem: string): Failure {
  return parseInvariantId(problem) ?? 'crash';
}

/** The source of the mutant's file, with the bug. */
export function mutateSource(mutant: Mutant): string {
  const { text, replacement = '' } = mutant;
  const source = readSource(mutant);
  const [[start, end]] = findMatches(text, source) as [[number, number]];
  return source.slice(0, start) + replacement + source.slice(end);
}

/** The source of the mutant's file, without the bug. */
export function readSource({ file }: Mutant): string {
  return readFileSync(join(ROOT, file), 'utf8');
}

/** The ranges where `text` occurs. Whitespace is ignored, because the formatter may change it. */
function findMatches(text: string, source: string): [start: number, end: number][] {
  const needle = text.replace(/\s/g, '');
  const indices = [...source.matchAll(/\S/g)].map(({ index }) => index);
  const packed = source.replace(/\s/g, '');
  const matches: [number, number][] = [];
  for (let at = packed.indexOf(needle); at >= 0; at = packed.indexOf(needle, at + 1)) {
    matches.push([indices[at] as number, (indices[at + needle.length - 1] as number) + 1]);
  }
  return matches;
}
