import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { TABLE } from '../../../../harness/server/consumers/consumer-table.ts';
import { quickDisk } from '../../../../harness/server/storage/sealed-support.ts';
import { append, FIRST, using } from '../../../../harness/server/storage/support.ts';
import { messagesOf } from '../../../../harness/server/support.ts';
import { newDirectory } from '../../../../harness/support/directory.ts';
import { IS_WINDOWS } from '../../../../src/lib/platform/os.ts';
import { Directory } from '../../../../src/lib/server/storage/directory.ts';
import { ScrubPosition } from '../../../../src/lib/server/storage/scrub-position.ts';

const readMode = (path: string) => (fs.statSync(path).mode & 0o777).toString(8);

function clearUmask(t: TestContext): void {
  const umask = process.umask(0);
  t.after(() => void process.umask(umask));
}

describe('file modes', { skip: IS_WINDOWS }, () => {
  it('are 0600 for every file, from its creation on', async (t) => {
    clearUmask(t);
    const path = newDirectory(t);
    const modes = new Map<string, string>();
    const record = (file: string) =>
      modes.set(basename(file).replace(/-.*?(?=\.|$)/, ''), readMode(file));
    const disk = quickDisk({
      openSync: (file, flags, mode) => {
        const isNew = !fs.existsSync(file);
        const fd = fs.openSync(file, flags, mode);
        if (isNew) record(String(file));
        return fd;
      },
    });
    const options = { disk, members: 'a=http://a:1', segmentBytes: 3000, blockBytes: 1000 };
    await using(path, options, async ({ replica, storage }) => {
      for (let seq = 1; seq <= 100; seq += 1) append(replica, ['secret'], FIRST, `key/${seq}.`);
      await storage.repairer.log.lookups.idle;
      assert.ok(replica.table.replace(TABLE) && replica.truncate(99));
    });
    await using(path, options, async ({ storage }) => {
      await storage.repairer.log.lookups.idle;
      new ScrubPosition(new Directory(path, false, disk)).save(2);
      for (const name of fs.readdirSync(path)) if (/^owner/.test(name)) record(join(path, name));
    });
    const names = [
      ...['log.ndjson.unsynced', 'log.ndjson.new', 'discarded.ndjson', 'index.bin'],
      ...['lookup.bin.new', 'consumers.json.new', 'checkpoint.json', 'scrub.json', 'reserve'],
      ...['members.new', 'members.json.new', 'disk.json.new', 'owner'],
    ];
    assert.deepEqual(modes, new Map(names.map((name) => [name, '600'])));
  });

  it('are 0700 for a new directory and its new parents', async (t) => {
    clearUmask(t);
    const path = join(newDirectory(t), 'parent', 'data');
    await using(path, () => {});
    assert.deepEqual([path, dirname(path)].map(readMode), ['700', '700']);
  });

  it('of an existing log are accepted, and those of its directory are kept', async (t) => {
    const path = newDirectory(t);
    await using(path, ({ replica }) => append(replica, ['one']));
    for (const name of fs.readdirSync(path)) fs.chmodSync(join(path, name), 0o664);
    fs.chmodSync(path, 0o775);
    await using(path, ({ replica }) => assert.deepEqual(messagesOf(replica.log), ['one']));
    assert.equal(readMode(path), '775');
  });
});
