/** The script that searches a volume for a secret in a pod, whose image has no grep. */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { describe, it, type TestContext } from 'node:test';
import { backUp } from '../../harness/backup/support.ts';
import { textOf } from '../../harness/manual/pages.ts';
import { CommandRun } from '../../harness/support/command.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import { mustAppend } from '../../harness/support/http/client.ts';
import { startMembers } from '../../harness/support/nodes/local.ts';

function search(t: TestContext, directory: string, input: string) {
  const script = textOf('deploy/kubernetes/restore/search.cjs');
  const run = new CommandRun(t, [process.execPath, '-e', script, directory], {});
  run.child.stdin?.end(input);
  return run.ended;
}

function createVolume(t: TestContext): string {
  const directory = newDirectory(t);
  fs.writeFileSync(`${directory}/consumers.json`, '{"error":"rejected pässword"}\n');
  return directory;
}

describe('the search for a secret in a pod', () => {
  it('prints the segment and the seq, also in a subdirectory, and exits with 1', async (t) => {
    const cluster = await startMembers(t);
    await mustAppend(await cluster.master(), { messages: ['Kept', 'password=hunter2'] });
    const claim = newDirectory(t);
    await backUp(t, cluster.nodes, `${claim}/1`);
    const { code, output } = await search(t, claim, 'hunter2\n');
    assert.deepEqual([code, output], [1, `${claim}/1/log-000001-from-1.ndjson: seq 2\n`]);
  });

  it('finds any line of its input, which may have a byte order mark and CRLF', async (t) => {
    const volume = createVolume(t);
    for (const input of ['other\n\npässword', '\uFEFFpässword\r\n'])
      assert.equal((await search(t, volume, input)).output, `${volume}/consumers.json\n`);
  });

  it('prints nothing and exits with 0 if no file has the secret', async (t) => {
    const { code, output, errors } = await search(t, createVolume(t), 'hunter2\n');
    assert.deepEqual([code, output, errors], [0, '', '']);
  });

  it('exits with 64 without a secret', async (t) => {
    const { code, errors } = await search(t, createVolume(t), '\n');
    assert.equal(code, 64);
    assert.match(errors, /nothing was searched/);
  });

  it('fails for a missing directory', async (t) => {
    const { code, errors } = await search(t, `${newDirectory(t)}/missing`, 'hunter2\n');
    assert.equal(code, 1);
    assert.match(errors, /ENOENT/);
  });
});
