/** Edits of the sources, which plant a bug in a copy of the outbox. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

const SOURCES = join(import.meta.dirname, '../../../../src');

/** Replaces a snippet, which must occur exactly once, in a file of `src/`. */
export type Edit = readonly [file: string, text: string, replacement: string];

/** Returns the edited sources by path, and changes no file. Throws if an edit does not match. */
export function applyEdits(edits: readonly Edit[]): Map<string, string> {
  const sources = new Map<string, string>();
  for (const [file, text, replacement] of edits) {
    const path = join(SOURCES, file);
    const parts = (sources.get(path) ?? readFileSync(path, 'utf8')).split(text);
    assert.equal(parts.length - 1, 1, `${file} must have this text once: ${text}`);
    sources.set(path, parts.join(replacement));
  }
  return sources;
}
