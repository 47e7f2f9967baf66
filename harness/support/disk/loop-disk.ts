/** Real file systems on loop devices, which a test can fill. */
import { execFileSync, spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { tryWrite } from '../../../src/lib/server/storage/disk.ts';

const MIB = 1024 * 1024;
/** XFS needs 300 MB. The image is sparse. */
const IMAGE_BYTES = 320 * MIB;
const MKFS_OPTIONS = {
  xfs: [],
  // With larger nodes, a small btrfs that was once full may have no room for metadata, even when it is empty again.
  btrfs: ['--nodesize', '4096'],
};
export type FileSystem = keyof typeof MKFS_OPTIONS;

/**
 * Returns the path of an empty file system, which is removed after the test. If this machine cannot
 * create or mount it, skips the test and returns null.
 */
export function newLoopDisk(t: TestContext, type: FileSystem): string | null {
  const parent = fs.mkdtempSync(join(tmpdir(), 'loop-'));
  const image = join(parent, 'image');
  const path = join(parent, 'disk');
  fs.mkdirSync(path);
  fs.writeFileSync(image, '');
  fs.truncateSync(image, IMAGE_BYTES);
  const isMounted =
    spawnSync(`mkfs.${type}`, ['-q', ...MKFS_OPTIONS[type], image]).status === 0 &&
    spawnSync('mount', ['-o', 'loop', image, path]).status === 0;
  t.after(() => {
    // Lazily, because a test's nodes stop after this.
    if (isMounted) execFileSync('umount', ['-l', path]);
    fs.rmSync(parent, { recursive: true });
  });
  if (isMounted) return path;
  t.skip(`needs root, a loop device, mkfs.${type}, and a Linux kernel with ${type}`);
  return null;
}

/** Creates a file that takes all free space but about `freeBytes`. */
export function takeSpace(file: string, freeBytes: number): void {
  fs.writeFileSync(file, '');
  const { bavail, bsize } = fs.statfsSync(file);
  execFileSync('fallocate', ['-l', String(bavail * bsize - freeBytes), file]);
}

/** Creates a file that takes all free space. */
export function fillDisk(file: string): void {
  takeSpace(file, 4 * MIB);
  const fd = fs.openSync(file, 'a');
  const block = Buffer.alloc(4096, 1);
  while (tryWrite(() => fs.writeSync(fd, block)));
  fs.fsyncSync(fd);
  fs.closeSync(fd);
}
