/** The warnings of `health` about room. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { listRoomWarnings } from '../../../src/lib/cli/room-lines.ts';

for (const [name, room, expected] of [
  ['a cluster that reports no room', undefined, []],
  ['a log without a limit', { sizeBytes: 1e12 }, []],
  ['a log at 79%', { sizeBytes: 79, sizeLimitBytes: 100 }, []],
  ['a log at 80%', { sizeBytes: 80, sizeLimitBytes: 100 }, ['the log is 80% full']],
  ['a disk at 79%', { diskFreeBytes: 21, diskSizeBytes: 100 }, []],
  ['a disk at 80%', { diskFreeBytes: 20, diskSizeBytes: 100 }, ['the disk of a is 80% full']],
] as const)
  it(`${expected.length > 0 ? 'warns' : 'does not warn'} about ${name}`, () => {
    assert.deepEqual(listRoomWarnings({ room, nodes: [{ node: 'a', room }] } as never), expected);
  });
