import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { describeUnusedVolume } from '../../deploy/image/unused-volume.ts';
import { newDirectory } from '../../harness/support/directory.ts';

it('a container warns of its volume only if that has a log, and DATA_DIR is not set', (t) => {
  const volume = newDirectory(t);
  assert.equal(describeUnusedVolume(volume, {}), null);
  writeFileSync(join(volume, 'log-000001-from-1.ndjson'), '');
  assert.equal(describeUnusedVolume(volume, { DATA_DIR: volume }), null);
  assert(describeUnusedVolume(volume, { DATA_DIR: '' })?.endsWith(`DATA_DIR=${volume}`));
});
