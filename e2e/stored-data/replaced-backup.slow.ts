/** A backup that an earlier build has made with `--replace` stays bound to its file. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { it } from 'node:test';
import { assertRejected, backUp, runRestore } from '../../harness/backup/support.ts';
import { messages, mustAppend } from '../../harness/support/http/client.ts';
import { openCluster } from './current-nodes.ts';
import { FIXTURES, openFixture } from './fixtures.ts';

for (const commit of FIXTURES['replaced-backup']) {
  it(`the backup of ${commit} is continued only with its file, and restores its texts`, async (t) => {
    const fixture = openFixture(t, 'replaced-backup', commit);
    const path = join(fixture.root, 'backup');
    const cluster = openCluster(t, fixture);
    const master = await cluster.startRecovered();
    await mustAppend(master, { message: 'new' });
    await assertRejected(t, [master], path, 1, /needs the same file/);
    await backUp(t, [master], path, '--replace', join(fixture.root, 'edits.ndjson'));
    await master.stop();

    await runRestore(t, path, cluster.directory('master'), '--over');
    const restored = await cluster.startRecovered();
    assert.deepEqual(await messages(restored), ['before', 'removed', 'after', 'new']);
  });
}
