/**
 * A planted bug: one passage of the core, and a plausible mistake in its place.
 * Each is planted in a copy of the sources of its own, so that nothing here ever touches the real
 * ones. A passage that is not found exactly once stops the run, so that no bug becomes outdated unnoticed.
 */
import { cpSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type InvariantId, idOf } from '../simulator/invariant-ids.ts';
import type { KindName } from '../simulator/kinds.ts';

/** What a planted bug does: it violates this invariant, or makes the core itself throw. */
export type Breakage = InvariantId | 'crash';

/** Who looks for a bug: clusters of one kind, or the small worlds, where each seed is a world. */
export type Simulator = KindName | 'elections/small';

/** A passage of a source, and a mistake in its place. */
interface Bug {
  readonly text: string;
  /** Without it the passage is left out. */
  readonly replacement?: string;
  /** What it is found by: one of these, and nothing else. */
  readonly breaks: readonly Breakage[];
  /** A late seed that has found it, which is tried first. */
  readonly seed?: number;
  /** It is looked for a second time where elections are searched whole, with what it breaks there for clients. */
  readonly breaksInSmallWorlds?: readonly Breakage[];
}

/** By file under `src/lib/core`, and by what the bug is, in a sentence. */
export type Bugs = Readonly<Record<string, Readonly<Record<string, Bug>>>>;

export interface Mutant extends Bug {
  readonly name: string;
  readonly file: string;
  readonly simulator: Simulator;
}

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
/** The folders that the simulator needs. */
const COPIED = ['package.json', 'src/lib', 'test/simulator'];

/** Why this mutant cannot be planted; null if it can. */
export function problemOf(mutant: Mutant): string | null {
  const found = placesOf(mutant.text, sourceOf(mutant)).length;
  if (found !== 1)
    return `"${mutant.name}": its text is ${found} times in ${mutant.file}, not once`;
  if (mutant.text === mutant.replacement) return `"${mutant.name}" changes nothing`;
  return null;
}

/** What a failed seed has broken, by its problem. */
export function breakageOf(problem: string): Breakage {
  return idOf(problem) ?? 'crash';
}

/** Copies the sources to a new folder, with the bug in them if there is one; returns the folder. */
export function plant(mutant: Mutant | null): string {
  const folder = mkdtempSync(join(tmpdir(), 'mutant-'));
  for (const path of COPIED) cpSync(join(ROOT, path), join(folder, path), { recursive: true });
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
  if (mutant !== null) {
    const { file, text, replacement = '' } = mutant;
    const source = sourceOf(mutant);
    const [[start, end]] = placesOf(text, source) as [[number, number]];
    const changed = source.slice(0, start) + replacement + source.slice(end);
    writeFileSync(join(folder, 'src/lib/core', file), changed);
  }
  return folder;
}

function sourceOf({ file }: Mutant): string {
  return readFileSync(join(ROOT, 'src/lib/core', file), 'utf8');
}

/** Start and end of the text. White space does not count, because the formatter decides on it. */
function placesOf(text: string, source: string): [start: number, end: number][] {
  const wanted = text.replace(/\s/g, '');
  const indices = [...source.matchAll(/\S/g)].map(({ index }) => index);
  const packed = source.replace(/\s/g, '');
  const places: [number, number][] = [];
  for (let at = packed.indexOf(wanted); at >= 0; at = packed.indexOf(wanted, at + 1)) {
    places.push([indices[at] as number, (indices[at + wanted.length - 1] as number) + 1]);
  }
  return places;
}
