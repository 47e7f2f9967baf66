import assert from 'node:assert/strict';
import { it } from 'node:test';
import { isSameMaster } from '../../../../src/lib/server/core/node-ports.ts';

it('a master is the same only with the same id and epoch, and no master equals only no master', () => {
  const master = { id: 'a', url: 'http://a', epoch: 1 };
  const others = [
    { ...master, url: 'http://b' },
    { ...master, id: 'b' },
    { ...master, epoch: 2 },
    null,
  ];
  assert.deepEqual(
    others.map((other) => isSameMaster(master, other)),
    [true, false, false, false],
  );
  assert.deepEqual([isSameMaster(null, null), isSameMaster(null, master)], [true, false]);
});
