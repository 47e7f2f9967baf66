import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { EXIT, reportError } from '../../../src/lib/cli/errors.ts';
import { EXIT_CANNOT_WRITE, StorageError } from '../../../src/lib/server/storage/disk.ts';

describe('reportError', () => {
  it('reports a lack of file descriptors with advice, and not as a bug', (t) => {
    const write = t.mock.method(process.stderr, 'write', () => true);
    const error = Object.assign(new Error('EMFILE: too many open files'), { code: 'EMFILE' });
    assert.equal(reportError(error, false), EXIT.environment);
    assert.deepEqual(
      write.mock.calls.map((call) => call.arguments[0]),
      ['replicated-log: EMFILE: too many open files; raise ulimit -n\n'],
    );
  });

  it('reports a StorageError with its own message and exit code', (t) => {
    const write = t.mock.method(process.stderr, 'write', () => true);
    for (const code of ['ENOSPC', 'EMFILE']) {
      const error = new StorageError(EXIT_CANNOT_WRITE, `file: ${code}`, code);
      assert.equal(reportError(error, false), EXIT_CANNOT_WRITE);
      assert.equal(write.mock.calls.at(-1)?.arguments[0], `replicated-log: file: ${code}\n`);
    }
  });
});
