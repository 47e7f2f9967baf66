/** The member list and the disk identity that are stored next to the log. */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import {
  append,
  diskWith,
  failing,
  open,
  openError,
  using,
} from '../../../../harness/server/storage/support.ts';
import { newDirectory } from '../../../../harness/support/directory.ts';
import type { Replica } from '../../../../src/lib/server/core/log/replica.ts';
import { type MemberList, RAN_ALONE_ADVICE } from '../../../../src/lib/server/core/member-list.ts';

const LIST = 'a=http://a:1,b=http://b:1,c=http://c:1';
const OTHER = 'a=http://a:1,b=http://b:1';

const membersPath = (path: string) => join(path, 'members');

const storeOf = ({ members }: Replica) =>
  members ?? assert.fail('a member must have a member store');

/** Opens the directory as a member, and returns its member store. */
const storeIn = (path: string, options = {}) =>
  using(path, { members: LIST, ...options }, ({ replica }) => storeOf(replica));

describe('the member list', () => {
  it('is stored at the first startup with MEMBERS, and accepted by the next', async (t) => {
    const path = newDirectory(t);
    await using(path, ({ replica }) => append(replica, ['one']));
    assert(!fs.existsSync(membersPath(path)));
    for (let start = 0; start < 2; start += 1) {
      await using(path, { members: LIST }, ({ replica }) => assert.equal(replica.log.length, 1));
      assert.equal(fs.readFileSync(membersPath(path), 'utf8'), `${LIST}\n`);
    }
    assert(!fs.readdirSync(path).some((name) => name.endsWith('.new')));
  });

  it('fails a startup without MEMBERS with exit code 78, and prints the stored list', async (t) => {
    const path = newDirectory(t);
    await using(path, { members: LIST }, ({ replica }) => append(replica, ['one']));
    const { exitCode, message } = await openError(path, { members: null });
    assert.equal(exitCode, 78);
    const detail = `the log in DATA_DIR belongs to a cluster of ${LIST}, see ${membersPath(path)}`;
    assert.equal(message, `MEMBERS is not set, but ${detail}. ${RAN_ALONE_ADVICE}`);
    await using(path, { members: LIST }, ({ replica }) => assert.equal(replica.log.length, 1));
  });

  it('can be corrected until a log exists, and is fixed from then on', async (t) => {
    const path = newDirectory(t);
    const idsOf = ({ members }: Replica) => members?.list?.members.map(({ id }) => id).join('');
    await storeIn(path);
    await using(path, { members: OTHER }, ({ replica }) => {
      assert.equal(idsOf(replica), 'ab');
      append(replica, ['one']);
    });
    await using(path, { members: LIST }, ({ replica }) => assert.equal(idsOf(replica), 'ab'));
    assert.equal(fs.readFileSync(membersPath(path), 'utf8'), `${OTHER}\n`);
  });

  it('is written atomically and synced before startup finishes', async (t) => {
    const path = newDirectory(t);
    const calls: string[] = [];
    const disk = diskWith({
      fdatasyncSync: (fd) => {
        calls.push('sync');
        fs.fdatasyncSync(fd);
      },
      fsyncSync: (fd) => {
        calls.push(fs.fstatSync(fd).isFile() ? 'sync of the reserve' : 'sync of names');
        fs.fsyncSync(fd);
      },
      renameSync: (from, to) => {
        calls.push('rename');
        assert.match(fs.readFileSync(from, 'utf8'), /\S\n$/);
        fs.renameSync(from, to);
      },
    });
    const { storage } = await open(path, { members: LIST, fsync: 'always', disk });
    // One atomic write each for disk.json, members, and the still empty members.json.
    const once = ['sync', 'rename', 'sync of names'];
    assert.deepEqual(calls, [...once, ...once, ...once, 'sync of the reserve']);
    await storage.close();
  });

  for (const [call, reason] of [
    ['writeSync', 'ENOSPC'],
    ['fdatasyncSync', 'EIO'],
    ['renameSync', 'EACCES'],
    ['fsyncSync', 'EIO'],
  ] as const) {
    it(`fails startup with exit code 73 if ${call} fails`, async (t) => {
      const path = newDirectory(t);
      const disk = diskWith({ [call]: failing(reason) });
      const error = await openError(path, { members: LIST, fsync: 'always', disk });
      assert.equal(error.exitCode, 73);
      assert.equal(error.message, `${join(path, 'disk.json')}: ${reason}`);
      await storeIn(path);
    });
  }

  it('fails startup with exit code 73 if it cannot be read', async (t) => {
    const path = newDirectory(t);
    fs.mkdirSync(membersPath(path));
    const error = await openError(path, { members: LIST });
    assert.equal(error.exitCode, 73);
    assert.equal(error.message, `${membersPath(path)}: EISDIR`);
  });
});

describe('the disk id', () => {
  const listPath = (path: string) => join(path, 'members.json');
  const diskPath = (path: string) => join(path, 'disk.json');
  const NEWER: MemberList = {
    logId: 'L',
    epoch: 3,
    writer: 'W',
    version: 1,
    members: [{ id: 'a', url: 'http://a:1', disk: null }],
  };

  it('is generated once, and survives a restart together with the latest list', async (t) => {
    const path = newDirectory(t);
    const disk = await using(path, { members: LIST }, ({ replica }) => {
      assert.ok(storeOf(replica).save(NEWER));
      assert.deepEqual(storeOf(replica).list, NEWER);
      return storeOf(replica).disk;
    });
    assert.match(disk, /^[\w-]{11}$/);
    const again = await storeIn(path);
    assert.deepEqual([again.disk, again.list], [disk, NEWER]);
    assert.notEqual((await storeIn(newDirectory(t))).disk, disk);
  });

  it('is regenerated after a reboot with FSYNC=never', async (t) => {
    const path = newDirectory(t);
    const diskOf = async (options: object) => (await storeIn(path, options)).disk;
    const first = await diskOf({ fsync: 'never', machineRun: 'one' });
    assert.equal(await diskOf({ fsync: 'never', machineRun: 'one' }), first);
    const second = await diskOf({ fsync: 'never', machineRun: 'two' });
    assert.notEqual(second, first);
    // With FSYNC=always it survives reboots.
    assert.equal(await diskOf({ fsync: 'always', machineRun: 'two' }), second);
    assert.equal(await diskOf({ fsync: 'always', machineRun: 'three' }), second);
  });

  it('is regenerated if disk.json is deleted, even if the log is marked complete', async (t) => {
    const path = newDirectory(t);
    const before = await using(path, { members: LIST }, ({ replica }) => {
      append(replica, ['one']);
      assert.ok(replica.becomeComplete());
      return storeOf(replica);
    });
    assert.equal(before.mayBeFirst, true);
    fs.rmSync(diskPath(path));
    for (let start = 0; start < 2; start += 1) {
      const { disk, mayBeFirst } = await storeIn(path);
      assert.deepEqual([disk === before.disk, mayBeFirst], [false, false]);
    }
  });

  describe('in members.json, where its first format had it,', () => {
    const writeLegacy = (path: string, list: MemberList | null, machineRun: string | null) => {
      const format = 'replicated-log-members/1';
      fs.writeFileSync(listPath(path), JSON.stringify({ format, disk: 'old', machineRun, list }));
    };

    for (const list of [null, NEWER]) {
      it(`moves to disk.json, whose deletion resets it (${list ? 'a' : 'no'} stored list)`, async (t) => {
        const path = newDirectory(t);
        writeLegacy(path, list, null);
        for (let start = 0; start < 2; start += 1) {
          const store = await storeIn(path, { fsync: 'always' });
          const found = [store.disk, store.mayBeFirst, store.list?.epoch];
          assert.deepEqual(found, ['old', true, list?.epoch ?? 0]);
        }
        fs.rmSync(diskPath(path));
        const { disk, mayBeFirst } = await storeIn(path);
        assert.deepEqual([disk === 'old', mayBeFirst], [false, false]);
      });
    }

    it('is regenerated after a reboot with FSYNC=never', async (t) => {
      for (const machineRun of ['one', 'two']) {
        const path = newDirectory(t);
        writeLegacy(path, NEWER, 'one');
        assert.equal((await storeIn(path, { machineRun })).disk === 'old', machineRun === 'one');
      }
    });

    it('is dropped if there is a disk.json', async (t) => {
      const path = newDirectory(t);
      const { disk } = await storeIn(path);
      writeLegacy(path, NEWER, null);
      assert.equal((await storeIn(path)).disk, disk);
      fs.rmSync(diskPath(path));
      assert.notEqual((await storeIn(path)).disk, 'old');
    });
  });

  it('fails startup with exit code 65 if disk.json or members.json is corrupt', async (t) => {
    const path = newDirectory(t);
    await storeIn(path);
    for (const [file, text] of [
      [listPath(path), '{'],
      [listPath(path), '{"format":"replicated-log-members/9","list":null}'],
      [diskPath(path), '{"disk":""}'],
    ] as const) {
      const original = fs.readFileSync(file);
      fs.writeFileSync(file, text);
      const error = await openError(path, { members: LIST });
      assert.equal(error.exitCode, 65);
      assert.ok(error.message.startsWith(`${file}: `), error.message);
      assert.match(error.message, /move disk.json and members.json away/);
      fs.writeFileSync(file, original);
    }
  });
});
