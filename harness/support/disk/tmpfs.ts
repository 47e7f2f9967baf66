/** A real file system that a test can fill. */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, rmdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';

/** The reason to skip the tests that call `newTmpfs`; false if they can run. */
export const withoutTmpfs = !canMount() && 'mounting a tmpfs needs Linux and CAP_SYS_ADMIN';

/** Returns the path of an empty file system, which is removed after the test. */
export function newTmpfs(t: TestContext, bytes: number): string {
  const path = mount(bytes);
  if (path === null) throw new Error('cannot mount a tmpfs');
  t.after(() => unmount(path));
  return path;
}

function canMount(): boolean {
  const path = mount(4096);
  if (path !== null) unmount(path);
  return path !== null;
}

function mount(bytes: number): string | null {
  const path = mkdtempSync(join(tmpdir(), 'tmpfs-'));
  const { status } = spawnSync('mount', ['-t', 'tmpfs', '-o', `size=${bytes}`, 'tmpfs', path]);
  if (status === 0) return path;
  rmdirSync(path);
  return null;
}

function unmount(path: string): void {
  // Lazily, because a test's nodes stop after this.
  execFileSync('umount', ['-l', path]);
  rmdirSync(path);
}
