import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { append, logFiles, openError, using } from '../../../../harness/server/storage/support.ts';
import { messagesOf } from '../../../../harness/server/support.ts';
import { newDirectory } from '../../../../harness/support/directory.ts';
import { markBackup } from '../../../../src/lib/server/storage/backup-mark.ts';
import { Directory } from '../../../../src/lib/server/storage/directory.ts';

const storeLog = (path: string, text = 'nested') =>
  using(path, ({ replica }) => append(replica, [text]));

const NODES = [
  ['a node', {}],
  ['a member', { members: 'a=http://a:1' }],
] as const;

describe('a DATA_DIR above a log', () => {
  for (const [node, options] of NODES) {
    it(`ends the start of ${node} with 78, names each log, and writes nothing`, async (t) => {
      const path = newDirectory(t);
      for (const name of ['master', 's1']) await storeLog(join(path, name));
      const { exitCode, message } = await openError(path, options);
      assert.equal(exitCode, 78);
      assert.ok(message.includes(`${join(path, 'master')}, ${join(path, 's1')}.`), message);
      assert.match(message, /set DATA_DIR to this node's own directory\. To start empty, move/);
      assert.deepEqual(fs.readdirSync(path).sort(), ['master', 's1']);
    });

    it(`opens for ${node} that has run in it, and has stored nothing yet`, async (t) => {
      const path = newDirectory(t);
      await using(path, options, () => {});
      await storeLog(join(path, 'backup'));
      await using(path, options, ({ storage }) => assert.equal(storage.restored, null));
    });
  }

  it('advises a restore if that log is a backup', async (t) => {
    const path = newDirectory(t);
    const backup = new Directory(join(path, 'backup'), false);
    await storeLog(backup.path);
    markBackup(backup);
    backup.close();
    const { message } = await openError(path);
    assert.match(message, /replicated-log restore/);
    assert.doesNotMatch(message, /set DATA_DIR/);
  });

  it('ends the start with 78 if its own segments were moved into the subdirectory', async (t) => {
    const path = newDirectory(t);
    await storeLog(path);
    fs.mkdirSync(join(path, 'old'));
    for (const name of logFiles(path)) fs.renameSync(join(path, name), join(path, 'old', name));
    assert.equal((await openError(path)).exitCode, 78);
  });

  it('opens if it has its own log', async (t) => {
    const path = newDirectory(t);
    await storeLog(path, 'own');
    await storeLog(join(path, 'backup'));
    await using(path, ({ replica }) => assert.deepEqual(messagesOf(replica.log), ['own']));
  });

  it('opens if the log is two levels down, and ignores entries that it cannot list', async (t) => {
    const path = newDirectory(t);
    await storeLog(join(path, '.snapshot', 'daily'));
    fs.mkdirSync(join(path, 'lost+found'), { mode: 0 });
    fs.writeFileSync(join(path, 'notes'), '');
    await using(path, ({ storage }) => assert.equal(storage.restored, null));
    fs.rmdirSync(join(path, 'lost+found'));
  });
});
