/**
 * Generates a cluster token if none is configured. The nodes share a file, and the first node to
 * start creates it.
 */
import { randomBytes } from 'node:crypto';
import { linkSync, readFileSync, rmSync, writeFileSync } from 'node:fs';

/** Returns the token in `file`, creating it if necessary. Concurrent callers get the same token. */
export function sharedToken(file: string): string {
  const tempFile = `${file}.${randomBytes(8).toString('hex')}`;
  writeFileSync(tempFile, randomBytes(24).toString('hex'), { mode: 0o600 });
  try {
    linkSync(tempFile, file); // Atomic, and fails if another node has created the file.
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
  } finally {
    rmSync(tempFile);
  }
  return readFileSync(file, 'utf8');
}
