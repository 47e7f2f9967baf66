/** Temporary directories for tests. */
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';

/** An empty directory that is removed after the test. */
export function newDirectory(t: TestContext): string {
  const directory = mkdtempSync(join(tmpdir(), 'node-'));
  t.after(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

/** Copies a directory. Unlike `cp -r`, `cpSync` rejects the lock of a killed process. */
export function copyDirectory(from: string, to: string): void {
  cpSync(from, to, { recursive: true, filter: (name) => !name.endsWith('.sock') });
}
