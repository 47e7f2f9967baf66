/** An outcome file that only another program can create. `test/lib/cli/outcome.test.ts` has the other cases. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { newDirectory } from '../../harness/support/directory.ts';
import { takeOutcome } from '../../src/lib/cli/consume/outcome.ts';

describe('the outcome file', () => {
  it('does not block the worker if it is a FIFO', { skip: process.platform === 'win32' }, (t) => {
    const path = join(newDirectory(t), 'outcome');
    execFileSync('mkfifo', [path]);
    assert.equal(takeOutcome(path), null);
  });
});
