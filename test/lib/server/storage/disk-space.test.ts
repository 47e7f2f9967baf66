/** Storage counts a file system's blocks in `frsize`, where Node reports it. */
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { describe, it, type TestContext } from 'node:test';
import type { Directory } from '../../../../src/lib/server/storage/directory.ts';
import { HASH_ROW_BYTES } from '../../../../src/lib/server/storage/sealed/hash-rows.ts';
import { hasSpace } from '../../../../src/lib/server/storage/sealed/lookup-merge.ts';
import { segmentBytesFor } from '../../../../src/lib/server/storage/storage.ts';

const MIB = 2 ** 20;

/** A disk of 32 MiB, of which 4 MiB are free. */
function mockDisk(t: TestContext, units: object): void {
  const stats = { blocks: 8192, bfree: 1024, bavail: 1024, ...units };
  const { mock } = t.mock.method(fs, 'statfsSync', () => stats);
  syncBuiltinESMExports();
  t.after(() => {
    mock.restore();
    syncBuiltinESMExports();
  });
}

for (const units of [{ bsize: MIB, frsize: 4096 }, { bsize: 4096, frsize: 0 }, { bsize: 4096 }]) {
  describe(`a file system with ${JSON.stringify(units)}`, () => {
    it('gets segments of a sixteenth of its size', (t) => {
      mockDisk(t, units);
      assert.equal(segmentBytesFor('data'), 2 * MIB);
    });

    it('has room for a lookup table of half of its free space', (t) => {
      mockDisk(t, units);
      const directory = { path: 'data' } as Directory;
      const rows = Math.floor((2 * MIB) / HASH_ROW_BYTES);
      assert.deepEqual([hasSpace(directory, rows), hasSpace(directory, rows + 1)], [true, false]);
    });
  });
}
