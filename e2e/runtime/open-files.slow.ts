/** The number of connections that follows from the limit on open files. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { newDirectory } from '../../harness/support/directory.ts';
import {
  computeConnectionsMax,
  readOpenFilesMax,
} from '../../src/lib/server/runtime/process/open-files.ts';

const UNLIMITED = Number.POSITIVE_INFINITY;

describe('the number of connections', () => {
  for (const [openFiles, peers, fixed, forwarding] of [
    [128, 0, 32, 16],
    [1024, 2, 890, 445],
    [1024, 100, 596, 298],
    [33_000, 100, 16_000, 16_000],
    [UNLIMITED, 2, 16_000, 16_000],
  ] as const) {
    it(`is ${fixed}, or ${forwarding} with forwarding, for ${openFiles} files and ${peers} peers`, () => {
      assert.equal(computeConnectionsMax(openFiles, peers, false), fixed);
      assert.equal(computeConnectionsMax(openFiles, peers, true), forwarding);
    });
  }
});

describe('the limit on open files', () => {
  it('is the soft limit in /proc', (t) => {
    const path = join(newDirectory(t), 'limits');
    for (const [soft, expected] of [
      ['1024', 1024],
      ['unlimited', UNLIMITED],
    ] as const) {
      writeFileSync(path, `Max processes  7  7  processes\nMax open files  ${soft}  4096  files\n`);
      assert.equal(readOpenFilesMax(path), expected);
    }
  });

  it('is what the shell reports, also without /proc', (t) => {
    const expected = Number(execFileSync('sh', ['-c', 'ulimit -n'])) || UNLIMITED;
    assert.equal(readOpenFilesMax(), expected);
    assert.equal(readOpenFilesMax(join(newDirectory(t), 'missing')), expected);
  });
});
