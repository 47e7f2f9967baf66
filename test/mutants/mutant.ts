/**
 * A mutant: a snippet of the core, replaced with a plausible bug. Each mutant is planted in its own
 * copy of the sources, so the working tree is never modified. The snippet must occur exactly once,
 * so that a refactoring cannot silently disable a mutant.
 */
import { cpSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type InvariantId, parseInvariantId } from '../simulator/checks/invariant-ids.ts';
import type { KindName } from '../simulator/kinds.ts';

/** How a mutant fails: it violates this invariant, or the core throws. */
export type Failure = InvariantId | 'crash';

/** The simulator of one kind of cluster, or the model checker, where a seed selects a small world. */
export type Simulator = KindName | 'elections/small';

/** A source snippet and its buggy replacement. */
interface Bug {
  readonly text: string;
  /** If omitted, the snippet is deleted. */
  readonly replacement?: string;
  /** The expected failures. Any other failure fails the run. */
  readonly breaks: readonly Failure[];
  /** A high seed that is known to kill the mutant; it runs first. */
  readonly seed?: number;
  /** If set, the model checker also tests the mutant, and expects these client-visible failures. */
  readonly breaksInSmallWorlds?: readonly Failure[];
}

/** Bugs by file (relative to `src/lib/core`), then by a one-sentence description. */
export type Bugs = Readonly<Record<string, Readonly<Record<string, Bug>>>>;

export interface Mutant extends Bug {
  readonly name: string;
  readonly file: string;
  readonly simulator: Simulator;
  /** Lists the seeds that can kill it, if it needs a workload or certain faults. */
  readonly listSeeds?: (count: number) => number[];
}

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
/** The paths that the simulator needs. */
const COPIED = ['package.json', 'src/lib', 'test/simulator'];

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

/** Copies the sources to a temporary folder, applies the mutant if any, and returns the folder. */
export function plant(mutant: Mutant | null): string {
  const folder = mkdtempSync(join(tmpdir(), 'mutant-'));
  for (const path of COPIED) cpSync(join(ROOT, path), join(folder, path), { recursive: true });
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
  if (mutant !== null) {
    const { file, text, replacement = '' } = mutant;
    const source = readSource(mutant);
    const [[start, end]] = findMatches(text, source) as [[number, number]];
    const changed = source.slice(0, start) + replacement + source.slice(end);
    writeFileSync(join(folder, 'src/lib/core', file), changed);
  }
  return folder;
}

function readSource({ file }: Mutant): string {
  return readFileSync(join(ROOT, 'src/lib/core', file), 'utf8');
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
