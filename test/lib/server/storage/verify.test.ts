/** `verify` finds every change that would alter the log, and accepts whatever a crash leaves. */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { crc32 } from 'node:zlib';
import { TABLE } from '../../../../harness/server/consumers/consumer-table.ts';
import { tagged } from '../../../../harness/server/core/tags/support.ts';
import { CrashDisk } from '../../../../harness/server/storage/crash-disk.ts';
import { type Fsync, PHASES, TestNode } from '../../../../harness/server/storage/io-workload.ts';
import {
  flipBit,
  quickDisk,
  seedHashKeys,
  seqsOf,
} from '../../../../harness/server/storage/sealed-support.ts';
import {
  append,
  diskWith,
  FIRST,
  failure,
  logFiles,
  plain,
  SECOND,
  using,
  withChecksum,
} from '../../../../harness/server/storage/support.ts';
import { Dice } from '../../../../harness/server/support.ts';
import { isInDepth } from '../../../../harness/support/depth.ts';
import { newDirectory } from '../../../../harness/support/directory.ts';
import type { Replica } from '../../../../src/lib/server/core/log/replica.ts';
import { Directory } from '../../../../src/lib/server/storage/directory.ts';
import { openLog } from '../../../../src/lib/server/storage/startup/open-log.ts';
import { openLocked } from '../../../../src/lib/server/storage/storage.ts';
import {
  type Verified,
  verifyDirectory,
  verifyFiles,
} from '../../../../src/lib/server/storage/verify/verify.ts';

const SMALL = { segmentBytes: 2000, blockBytes: 500, machineRun: 'boot' } as const;
const CRASHES = isInDepth ? 2000 : 100;
/** About as many disk calls as a phase of the workload makes. */
const CALLS_PER_PHASE = 200;
const MEMBERS = 'a=http://a:1';

function appendBatches(replica: Replica, count: number, ballot = FIRST): void {
  for (let batch = 0; batch < count; batch += 1) {
    const seqs = seqsOf(replica.log.length + 1, replica.log.length + 1 + (batch % 3));
    const keys = batch % 4 === 0 ? [] : seqs.map((seq) => [seq, `key/${seqs[0]}`] as const);
    assert.ok(replica.append(tagged(seqs.map((seq) => `id:${seq},all`)), ballot, keys));
  }
}

/** A stopped member with the seqs 30 to 129: keys, tags, batches, a trim, a truncation, a consumer. */
async function buildLog(t: TestContext): Promise<string> {
  seedHashKeys(t);
  const path = newDirectory(t);
  const options = { ...SMALL, fsync: 'always', members: MEMBERS, disk: quickDisk() } as const;
  await using(path, options, async ({ replica, storage }) => {
    replica.begin('L');
    appendBatches(replica, 45);
    assert.ok(replica.trim(30) && replica.truncate(69) && replica.beginEpoch(SECOND));
    appendBatches(replica, 30, SECOND);
    assert.ok(replica.becomeComplete() && replica.table.replace(TABLE));
    while (replica.durableLength < replica.log.length) await setImmediate();
    await storage.repairer.log.lookups.idle;
  });
  return path;
}

function verify(path: string, machineRun = 'boot'): Verified {
  return verifyFiles(path, { machineRun }) as Verified;
}

const listFiles = (findings: Verified['damaged']) => findings.map(({ file }) => file);

function removeFiles(path: string, pattern: RegExp): void {
  for (const name of fs.readdirSync(path)) if (pattern.test(name)) fs.rmSync(join(path, name));
}

function loadIntoMemory(path: string): CrashDisk {
  const files = new CrashDisk(new Dice(1));
  for (const name of fs.readdirSync(path).filter((file) => file !== 'reserve')) {
    files.disk.openSync(`/data/${name}`, 'w');
    files.overwrite(name, fs.readFileSync(join(path, name)));
  }
  return files;
}

/** What a node serves from a copy of these files. */
function openCopy(files: CrashDisk): object {
  const copy = files.copy();
  const listener = { onSynced: () => {}, onFailed: assert.ifError };
  const options = {
    ...SMALL,
    ...listener,
    chunkBytes: 4096,
    fsync: 'always',
    members: MEMBERS,
  } as const;
  const { restored, journal } = openLocked(new Directory('/data', true, copy.disk), null, options);
  assert.ok(restored !== null);
  const tags = seqsOf(restored.log.start, restored.log.length).map((seq) =>
    restored.log.tagsAt(seq),
  );
  const state = { ...plain(restored), tags, consumers: journal.consumers?.restored };
  copy.crash(true);
  return state;
}

describe('verify', () => {
  it('reports the log of an intact directory, and changes no file', async (t) => {
    const path = await buildLog(t);
    // A start would remove these.
    const patch = JSON.stringify({ base: 1, kept: [], table: TABLE });
    const first = JSON.stringify({ format: 'replicated-log-consumers-patch/1', crc: crc32(patch) });
    fs.writeFileSync(join(path, 'consumers.patch.json'), `${first}\n${patch}\n`);
    for (const name of ['log.ndjson.new', 'lookup-000099.bin.new'])
      fs.writeFileSync(join(path, name), 'x');
    fs.mkdirSync(join(path, 'other'));
    const describeFiles = () =>
      ['.', ...fs.readdirSync(path)].map((name) => [name, fs.statSync(join(path, name)).ctimeMs]);
    const before = describeFiles();
    assert.deepEqual(await verifyDirectory(path), {
      ...{ ok: true, logId: 'L', start: 30, length: 129, segments: logFiles(path).length - 1 },
      ...{ lastTime: null, consumers: ['mailer'], damaged: [], unreadable: [], notes: [] },
    });
    assert.deepEqual(describeFiles(), before);
    flipBit(join(path, 'consumers.patch.json'), 100);
    assert.deepEqual(listFiles(verify(path).damaged), ['consumers.patch.json']);
  });

  const timeCases: [string, (replica: Replica) => unknown, string | null][] = [
    ['of the last segment', () => {}, '1970-01-01T00:01:40.000Z'],
    ['as null if it has been truncated', (replica) => replica.truncate(99), null],
    ['as null if it has been trimmed', (replica) => replica.trim(101), null],
    ['as null if it has none', (replica) => replica.append(tagged(['all']), FIRST, []), null],
  ];
  for (const [name, change, expected] of timeCases) {
    it(`reports the time of the last message ${name}`, async (t) => {
      const path = newDirectory(t);
      await using(path, { ...SMALL, fsync: 'always', disk: quickDisk() }, async ({ replica }) => {
        replica.begin('L');
        for (const seq of seqsOf(1, 100))
          assert.ok(replica.append({ ...tagged(['all']), times: [[0, 1000 * seq]] }, FIRST, []));
        change(replica);
        while (replica.durableLength < replica.log.length) await setImmediate();
      });
      assert.equal(verify(path).lastTime, expected);
    });
  }

  it('names a flipped, shortened or deleted file, unless a node opens the same log', async (t) => {
    const intact = loadIntoMemory(await buildLog(t));
    for (const kind of ['log-', 'index-', 'lookup-', 'discarded-', 'consumers', 'checkpoint'])
      assert.ok(
        intact.files.some((name) => name.startsWith(kind)),
        kind,
      );
    const expected = openCopy(intact);
    const dice = new Dice(63);
    /** Returns whether the change was reported as damage. */
    const check = (name: string, what: string, bytes: Buffer | null): boolean => {
      const files = intact.copy();
      if (bytes === null) files.remove(name);
      else files.overwrite(name, bytes);
      const { ok, damaged } = verifyFiles('/data', { disk: files.disk }) as Verified;
      const label = `${name}, ${what}: ${JSON.stringify(damaged)}`;
      if (ok) assert.deepEqual(openCopy(files), expected, label);
      else
        assert.ok(
          damaged.some(({ file, reason }) => `${file} ${reason}`.includes(name)),
          label,
        );
      return !ok;
    };
    for (const name of intact.files) {
      const bytes = intact.contentOf(name);
      const hasChecksums = !/^(members|disk)/.test(name);
      const isNeeded = /^(log-|consumers)/.test(name);
      assert.equal(check(name, 'deleted', null), isNeeded, name);
      const offsets = () => [
        0,
        bytes.length - 1,
        ...dice.list(4, () => dice.integer(0, bytes.length - 1)),
      ];
      const lastLine = bytes.lastIndexOf('\n', -2) + 1;
      for (const size of [lastLine, ...offsets()])
        check(name, `cut at ${size}`, bytes.subarray(0, size));
      for (const at of offsets()) {
        const flipped = Buffer.from(bytes);
        flipped[at] = (bytes[at] as number) ^ (1 << dice.integer(0, 7));
        // Whitespace pads the checkpoint, and only a newline ends a record.
        const isCovered = hasChecksums && (at < bytes.length - 1 || !/^(check|disc)/.test(name));
        assert.ok(check(name, `flipped at ${at}`, flipped) || !isCovered, `${name} at ${at}`);
      }
    }
  });

  it('names every damaged file, and advises deleting a derived one', async (t) => {
    const path = await buildLog(t);
    const segments = logFiles(path);
    const derived = ['index-', 'lookup-'].map((kind) =>
      fs.readdirSync(path).find((name) => name.startsWith(kind)),
    );
    const names = [segments[0], segments[2], ...derived] as string[];
    for (const name of names) flipBit(join(path, name), 400);
    const { damaged, length } = verify(path);
    assert.deepEqual([listFiles(damaged), length], [names, 129]);
    for (const { reason } of damaged.slice(2)) assert.match(reason, /deleting this file is safe/);
  });

  it("takes no damage in an index's first line for a torn index", async (t) => {
    const path = await buildLog(t);
    const name = fs.readdirSync(path).find((file) => file.startsWith('index')) as string;
    const bytes = fs.readFileSync(join(path, name));
    fs.writeFileSync(join(path, name), bytes.toString('latin1').replace(' ', ' 99'), 'latin1');
    assert.deepEqual(listFiles(verify(path).damaged), [name]);
    for (const torn of [
      bytes.subarray(0, 100),
      Buffer.concat([bytes.subarray(0, 100)], bytes.length),
    ]) {
      fs.writeFileSync(join(path, name), torn);
      const { ok, notes } = verify(path);
      assert.deepEqual([ok, listFiles(notes)], [true, [name]]);
    }
  });

  it('finds an edited record with a valid checksum by the index', async (t) => {
    const path = await buildLog(t);
    const name = logFiles(path)[1] as string;
    const edit = (line: string) =>
      withChecksum(line.replace(',all', ',any').replace(/,"crc".*\n/, '}'));
    fs.writeFileSync(
      join(path, name),
      fs.readFileSync(join(path, name), 'utf8').replace(/.*,all.*\n/, edit),
    );
    assert.deepEqual(listFiles(verify(path).damaged), [name]);
  });

  it('notes an index that is older than its segment', async (t) => {
    const path = await buildLog(t);
    const name = logFiles(path)[1] as string;
    fs.appendFileSync(join(path, name), withChecksum('{"start":30}'));
    const { ok, notes } = verify(path);
    assert.deepEqual([ok, listFiles(notes)], [true, [name.replace(/log(.*)ndjson/, 'index$1bin')]]);
  });

  it('finds a missing first, middle or newest segment without any index', async (t) => {
    const path = await buildLog(t);
    removeFiles(path, /^index/);
    for (const name of logFiles(path)) {
      fs.renameSync(join(path, name), join(path, 'moved'));
      assert.deepEqual(listFiles(verify(path).damaged), [name.replace(/from-\d+/, 'from-*')]);
      fs.renameSync(join(path, 'moved'), join(path, name));
    }
    removeFiles(path, /^log/);
    assert.match(
      verify(path).damaged[0]?.reason ?? '',
      /is missing, but checkpoint.json records it/,
    );
  });

  it('finds a missing newest segment without a checkpoint by the index before it', async (t) => {
    const path = await buildLog(t);
    fs.rmSync(join(path, 'checkpoint.json'));
    assert.deepEqual(listFiles(verify(path).notes), ['checkpoint.json']);
    const newest = logFiles(path).at(-1) as string;
    fs.rmSync(join(path, newest));
    assert.deepEqual(listFiles(verify(path).damaged), [newest.replace(/from-\d+/, 'from-*')]);
  });

  it('reports a lost end with FSYNC=never as damage, but after a reboot as a note', async (t) => {
    const path = newDirectory(t);
    await using(path, SMALL, ({ replica }) => append(replica, ['one', 'two']));
    const [name] = logFiles(path) as [string];
    fs.truncateSync(join(path, name), fs.statSync(join(path, name)).size - 1);
    assert.deepEqual(listFiles(verify(path).damaged), [name]);
    const { ok, length, notes } = verify(path, 'next boot');
    assert.deepEqual([ok, length, listFiles(notes)], [true, 1, [name]]);
  });

  it('reports a file that cannot be read as unreadable, not as damaged', async (t) => {
    const path = await buildLog(t);
    for (const name of fs.readdirSync(path).filter((file) => !/^(reserve|members)$/.test(file))) {
      const openSync: typeof fs.openSync = (file, flags) => {
        if (file === join(path, name)) throw failure('EACCES');
        return fs.openSync(file, flags);
      };
      const { ok, damaged, unreadable } = verifyFiles(path, {
        disk: diskWith({ openSync }),
      }) as Verified;
      assert.deepEqual(
        [ok, damaged, unreadable],
        [false, [], [{ file: name, reason: 'cannot be read: EACCES' }]],
      );
    }
  });

  it('names the marker of an unfinished backup, also before its first segment', async (t) => {
    for (const path of [await buildLog(t), newDirectory(t)]) {
      fs.writeFileSync(join(path, 'backup-unfinished'), '');
      assert.deepEqual(listFiles(verify(path).damaged), ['backup-unfinished']);
    }
  });

  it('rejects with 75 if the directory is locked, or changes meanwhile', async (t) => {
    const path = await buildLog(t);
    await using(path, { members: MEMBERS }, () =>
      assert.rejects(verifyDirectory(path), { exitCode: 75, message: /is in use by a node/ }),
    );
    const onProgress = () => removeFiles(path, /^log/);
    await assert.rejects(verifyDirectory(path, { onProgress }), {
      exitCode: 75,
      message: /changed while/,
    });
  });

  for (const fsync of ['always', 'never'] as const) {
    it(`agrees with a start after a kill or a power failure, with FSYNC=${fsync}`, async (t) => {
      seedHashKeys(t);
      const dice = new Dice(63);
      let notes = 0;
      for (let crash = 0; crash < CRASHES; crash += 1) {
        const node = await runUntilCrash(fsync, dice);
        const isKill = crash % 2 === 0;
        node.files.crash(isKill);
        const machineRun = isKill ? 'boot' : 'next boot';
        const verified = verifyFiles('/data', { disk: node.files.disk, machineRun });
        const open = () =>
          openLog(new Directory('/data', false, node.files.disk), { chunkBytes: 4096 });
        if (fsync === 'never' && !isKill && verified?.ok === false) {
          // The removal of a trimmed segment can outlive the unsynced record of the trim.
          assert.throws(open, { exitCode: 65, message: /the preceding file/ });
          continue;
        }
        assert.deepEqual(verified?.damaged ?? [], [], `crash ${crash}`);
        notes += verified?.notes.length ?? 0;
        const { logId, log } = open().restored;
        const found = [verified?.logId ?? null, verified?.start ?? 1, verified?.length ?? 0];
        assert.deepEqual(found, [logId, log.start, log.length], `crash ${crash}`);
        node.kill();
      }
      assert.ok(notes >= 5, `${notes} notes`);
    });
  }
});

/** Runs a member's workload until a random call of its disk fails. */
async function runUntilCrash(fsync: Fsync, dice: Dice): Promise<TestNode> {
  const node = new TestNode(fsync, new CrashDisk(dice));
  const lastPhase = dice.integer(0, 1);
  for (const [phase, steps] of PHASES.slice(0, lastPhase + 1).entries()) {
    if (phase === lastPhase) node.files.callsLeft = dice.integer(0, CALLS_PER_PHASE);
    if (!node.start()) break;
    for (const { run } of steps) {
      if (node.exit === null) await run(node);
      for (let turns = dice.integer(0, 4); turns > 0; turns -= 1) await setImmediate();
    }
    if (node.exit === null) await node.stop();
  }
  return node;
}
