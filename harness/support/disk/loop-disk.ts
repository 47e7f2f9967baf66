/** Real file systems on loop devices, which a test can fill, and whose writes can fail. */
import { execFileSync, spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { tryWrite } from '../../../src/lib/server/storage/disk.ts';

const MIB = 1024 * 1024;
const FILE_SYSTEMS = {
  ext4: { bytes: 48 * MIB, options: ['-m0', '-b4096', '-Elazy_itable_init=0,lazy_journal_init=0'] },
  xfs: { bytes: 304 * MIB, options: [] },
  // With larger nodes, a small btrfs that was once full may have no room for metadata, even when it is empty again.
  btrfs: { bytes: 128 * MIB, options: ['-msingle', '--nodesize', '4096'] },
};
type FileSystem = keyof typeof FILE_SYSTEMS;

export interface LoopDisk {
  /** The mount point. */
  readonly path: string;
  /** While `work` runs, the device fails writes to unused data blocks, as a full thin pool does. */
  failWrites(work: () => Promise<unknown>): Promise<void>;
  /** Empties the page cache. No file may be open. */
  remount(): void;
}

/**
 * Returns an empty file system, which is removed after the test. If this machine cannot create or
 * mount it, skips the test and returns null.
 */
export function newLoopDisk(t: TestContext, type: FileSystem): LoopDisk | null {
  const { bytes, options } = FILE_SYSTEMS[type];
  const parent = fs.mkdtempSync(join(tmpdir(), 'loop-'));
  const pool = join(parent, 'pool');
  const image = join(pool, 'image');
  const path = join(parent, 'disk');
  for (const directory of [pool, path]) fs.mkdirSync(directory);
  t.after(() => {
    for (const mounted of [path, pool]) spawnSync('umount', ['-l', mounted]);
    fs.rmSync(parent, { recursive: true });
  });
  const commands = [
    ['mount', '-t', 'tmpfs', '-o', `size=${bytes + 8 * MIB}`, 'tmpfs', pool],
    ['truncate', '-s', String(bytes), image],
    [`mkfs.${type}`, '-q', ...options, image],
    ['mount', '-o', 'loop', image, path],
  ] as const;
  if (!commands.every(([command, ...args]) => spawnSync(command, args).status === 0)) {
    t.skip(`needs root, a loop device, mkfs.${type}, and a Linux kernel with ${type}`);
    return null;
  }
  return {
    path,
    async failWrites(work) {
      // Metadata must stay writable. On btrfs, only the large unused ranges are for data.
      execFileSync('fallocate', ['-l', String(bytes), image]);
      execFileSync('sync', ['-f', path]);
      execFileSync('fstrim', ['-m', type === 'btrfs' ? '1M' : '4K', path]);
      fillDisk(join(pool, 'filler'));
      await work();
      fs.rmSync(join(pool, 'filler'));
    },
    remount() {
      execFileSync('umount', [path]);
      execFileSync('mount', ['-o', 'loop', image, path]);
    },
  };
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
