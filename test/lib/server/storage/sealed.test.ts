/** Sealed segments: what a start and an append read, and how damage is found and repaired. */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { basename, join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import {
  fetchFrom,
  flipBit,
  indexPaths,
  quickDisk,
  removeIndexes,
  repairAll,
  scrub,
  seqsOf,
} from '../../../../harness/server/storage/sealed-support.ts';
import {
  append,
  FIRST,
  failure,
  filesIn,
  logFiles,
  openError,
  plain,
  using,
  withChecksum,
} from '../../../../harness/server/storage/support.ts';
import { messagesOf } from '../../../../harness/server/support.ts';
import { newDirectory } from '../../../../harness/support/directory.ts';
import { DamagedError } from '../../../../src/lib/server/core/log/cold-log.ts';
import { packMessages } from '../../../../src/lib/server/core/log/messages.ts';
import { OPEN_TIME_INTERVAL_MS, Replica } from '../../../../src/lib/server/core/log/replica.ts';
import type { LogEvent } from '../../../../src/lib/server/core/rejection.ts';
import { EXIT_DAMAGED } from '../../../../src/lib/server/storage/disk.ts';
import { LruCache } from '../../../../src/lib/server/storage/sealed/lru-cache.ts';
import type { FetchEntries } from '../../../../src/lib/server/storage/sealed/repair.ts';
import type { StorageOptions } from '../../../../src/lib/server/storage/storage.ts';

const SIZES = { segmentBytes: 6000, blockBytes: 1000 };
const LENGTH = 200;
const clientKey = (seq: number) => `01234567-89ab-4cde-8f01-${seq.toString(16).padStart(12, '0')}`;

interface Shape {
  readonly tags?: string;
  readonly keyOf?: (seq: number) => string;
  readonly epochOf?: (seq: number) => number;
}

/**
 * Writes a log of several segments and a copy in memory. The returned options record log events and
 * the bytes read from each file, and fail the calls that `faults` selects.
 */
async function sealedLog(
  t: TestContext,
  { keyOf = clientKey, epochOf = () => 1, tags = '' }: Shape = {},
) {
  const path = newDirectory(t);
  const events: LogEvent[] = [];
  const bytesRead = new Map<string, number>();
  const names = new Map<number, string>();
  const faults: Partial<Record<'read' | 'write' | 'sync' | 'rename', [RegExp, string]>> = {};
  const check = (call: keyof typeof faults, name: string) => {
    const fault = faults[call];
    if (fault?.[0].test(name)) throw failure(fault[1]);
  };
  const disk = quickDisk({
    openSync: (file, flags) => {
      const fd = fs.openSync(file, flags);
      names.set(fd, basename(`${file}`));
      return fd;
    },
    readSync: ((fd: number, into: Buffer, offset: number, length: number, at: number) => {
      const name = names.get(fd) as string;
      check('read', name);
      bytesRead.set(name, (bytesRead.get(name) ?? 0) + length);
      return fs.readSync(fd, into, offset, length, at);
    }) as typeof fs.readSync,
    writeSync: ((fd: number, from: Buffer, offset: number, length: number, at: number) => {
      check('write', names.get(fd) as string);
      return fs.writeSync(fd, from, offset, length, at);
    }) as typeof fs.writeSync,
    fdatasync: ((fd: number, done: (error: null) => void) => {
      check('sync', names.get(fd) as string);
      setImmediate(done, null);
    }) as typeof fs.fdatasync,
    renameSync: (from, to) => {
      check('rename', basename(`${from}`));
      fs.renameSync(from, to);
    },
  });
  const options: Partial<StorageOptions> = { ...SIZES, disk, logEvent: (it) => events.push(it) };
  const twin = new Replica();
  const fill = (replica: Replica, from: number, to: number) => {
    if (replica.logId === null) replica.begin('L');
    for (const seq of seqsOf(from, to))
      assert.ok(
        replica.append(
          { ...packMessages([`m${seq}`]), tags: [tags] },
          { ...FIRST, epoch: epochOf(seq) },
          [[seq, keyOf(seq)]],
        ),
      );
  };
  fill(twin, 1, LENGTH);
  await using(path, options, ({ replica }) => fill(replica, 1, LENGTH));
  bytesRead.clear();
  const files = logFiles(path).map((name) => join(path, name));
  /** Damages the first line that contains `text`. */
  const damage = (text: string, from = files) => {
    const file = from.find((it) => fs.readFileSync(it).includes(text)) as string;
    flipBit(file, fs.readFileSync(file).indexOf(text) + 2);
  };
  const logged = () => events.splice(0).map(({ event }) => event);
  return { path, options, twin, files, faults, bytesRead, fill, damage, logged };
}

const rangesOf = ({ log }: Replica) => log.damage.map(({ from, to }) => [from, to]);
const noNode: FetchEntries = () => Promise.reject(new Error('no node is up'));

describe('a start', () => {
  it('reads only the last checksum of each sealed segment', async (t) => {
    const { path, options, files, bytesRead, logged } = await sealedLog(t);
    await using(path, options, ({ replica }) => assert.equal(replica.log.length, LENGTH));
    assert.ok(files.length > 3);
    for (const file of files.slice(0, -1)) assert.ok((bytesRead.get(basename(file)) ?? 0) < 40);
    assert.deepEqual(logged(), []);
  });

  it('rebuilds missing indexes once, and logs each', async (t) => {
    const { path, options, twin, files, logged } = await sealedLog(t);
    removeIndexes(path);
    await using(path, options, ({ replica }) => messagesOf(replica.log));
    assert.deepEqual(logged(), Array(files.length - 1).fill('index-built'));
    const found = await using(path, options, ({ replica }) => plain(replica).entries);
    assert.deepEqual([found, logged()], [plain(twin).entries, []]);
  });

  it('restores the keys of entries that replaced truncated, sealed ones', async (t) => {
    const { path, options } = await sealedLog(t);
    await using(path, options, ({ replica }) => {
      assert.ok(replica.truncate(20) && append(replica, ['new'], FIRST, 'new-key'));
    });
    const found = await using(path, options, ({ replica }) => replica.keys.find('new-key'));
    assert.deepEqual(found, { key: 'new-key', seq: 21, count: 1 });
  });

  it('logs the damage in the block in which the log starts', async (t) => {
    const { path, options, damage, logged } = await sealedLog(t);
    await using(path, options, ({ replica }) => replica.trim(3));
    damage('"m4"');
    assert.equal((await using(path, options, ({ replica }) => rangesOf(replica))).length, 1);
    assert.deepEqual(logged(), ['segment-damaged']);
  });

  it('restores the ages of entries in sealed segments, never as older', async (t) => {
    const path = newDirectory(t);
    const options = { segmentBytes: 40_000, disk: quickDisk() };
    const count = 900;
    await using(path, options, ({ replica }) => {
      for (const seq of seqsOf(1, count)) {
        append(replica, ['m']);
        replica.recordAge(seq * OPEN_TIME_INTERVAL_MS);
      }
    });
    assert.equal(indexPaths(path).length, 2);
    await using(path, options, ({ replica }) => {
      replica.recordAge(count * OPEN_TIME_INTERVAL_MS);
      for (const seq of seqsOf(1, count)) {
        const delay = replica.ages.estimateTime(seq) / OPEN_TIME_INTERVAL_MS - seq;
        assert.ok(delay === 0 || delay === 1, `seq ${seq} appears ${delay} intervals younger`);
      }
    });
  });
});

describe('a format 1 log with truncations', () => {
  const entry = (seq: number, epoch: number) =>
    `{"seq":${seq},"epoch":${epoch},"key":"k${seq}.${epoch}","message":"m${seq}.${epoch}"}`;
  const epochOf = (epoch: number, from: number, to: number) => [
    `{"epoch":${epoch},"writer":"w","from":${from}}`,
    ...seqsOf(from, to).map((seq) => entry(seq, epoch)),
  ];
  const lines = [
    '{"format":"replicated-log/1","logId":"L"}',
    ...[...epochOf(1, 1, 12), ...epochOf(2, 13, 15), '{"cut":6}'],
    ...[...epochOf(3, 7, 9), '{"cut":8}', ...epochOf(4, 9, 20)],
  ];

  async function sealed(t: TestContext) {
    const path = newDirectory(t);
    const file = join(path, 'log.ndjson');
    fs.writeFileSync(file, lines.map((line) => withChecksum(line)).join(''));
    const options = { segmentBytes: 500, blockBytes: 250, disk: quickDisk() };
    const twin = new Replica();
    const expected = await using(path, options, async ({ replica }) => {
      const { entries } = plain(replica);
      twin.begin('L');
      for (const { messages, keys } of await fetchFrom(replica)(1, 20))
        twin.append(messages, FIRST, keys);
      append(replica, ['last'], { epoch: 4, writer: 'w' });
      assert.equal(replica.log.coldLength, 20);
      assert.deepEqual(plain(replica).entries.slice(0, 20), entries);
      return plain(replica);
    });
    const damage = (text: string) => flipBit(file, fs.readFileSync(file).indexOf(text) + 2);
    return { path, options, twin, expected, damage };
  }

  it('has only the surviving entries and keys once it is sealed', async (t) => {
    const { path, options, expected } = await sealed(t);
    const texts = expected.entries.slice(5, 9).map(({ text }) => text);
    assert.deepEqual(texts, ['m6.1', 'm7.3', 'm8.3', 'm9.4']);
    for (const _ of ['with the index', 'without it']) {
      await using(path, options, ({ replica }) => {
        assert.deepEqual(plain(replica), expected);
        const seqs = ['k7.1', 'k7.3', 'k9.3', 'k13.2'].map((key) => replica.keys.find(key)?.seq);
        assert.deepEqual(seqs, [undefined, 7, undefined, undefined]);
      });
      removeIndexes(path);
    }
  });

  for (const hasIndex of [true, false]) {
    it(`is repaired ${hasIndex ? 'with' : 'without'} its index`, async (t) => {
      const { path, options, twin, expected, damage } = await sealed(t);
      damage('"m7.3"');
      if (!hasIndex) removeIndexes(path);
      await using(path, options, ({ storage }) => repairAll(storage.repairer, fetchFrom(twin)));
      removeIndexes(path);
      assert.deepEqual(await using(path, options, ({ replica }) => plain(replica)), expected);
    });
  }

  it('exits with 65 if it has lost its index and a truncation', async (t) => {
    const { path, options, damage } = await sealed(t);
    damage('{"cut":8');
    removeIndexes(path);
    assert.equal((await openError(path, options)).exitCode, EXIT_DAMAGED);
  });
});

describe('the keys of sealed segments', () => {
  const forms = {
    'client keys': clientKey,
    'short client keys': (seq: number) => `clientprefix${seq.toString(36)}`,
    'other keys': (seq: number) => `order/${seq}`,
  };
  for (const [name, keyOf] of Object.entries(forms)) {
    it(`cost no block read for new ${name}, and one for an old key`, async (t) => {
      const { path, options } = await sealedLog(t, { keyOf });
      await using(path, options, ({ replica, storage }) => {
        const { reader } = storage.repairer.log;
        assert.ok(replica.keys.areNew(seqsOf(LENGTH + 1, LENGTH + 50).map(keyOf)));
        assert.equal(reader.reads, 0);
        assert.deepEqual([replica.keys.find(keyOf(70))?.seq, reader.reads], [70, 1]);
      });
    });

    it(`are forgotten with their entries: ${name}`, async (t) => {
      const { path, options, fill } = await sealedLog(t, { keyOf });
      await using(path, options, ({ replica }) => {
        for (const start of [90, LENGTH + 101, LENGTH + 150]) {
          fill(replica, replica.log.length + 1, replica.log.length + 50);
          replica.trim(start);
          const all = seqsOf(1, replica.log.length);
          const known = all.filter((seq) => replica.keys.find(keyOf(seq))?.seq === seq);
          assert.deepEqual(known, all.slice(start - 1));
        }
      });
    });
  }

  it('stay exact if the part of an index that is read on demand is damaged', async (t) => {
    const { path, options, logged } = await sealedLog(t);
    const index = indexPaths(path)[0] as string;
    flipBit(index, fs.statSync(index).size - 5);
    await using(path, options, async ({ replica, storage }) => {
      assert.deepEqual(logged(), []);
      for (const seq of seqsOf(1, LENGTH))
        assert.equal(replica.keys.find(clientKey(seq))?.seq, seq);
      assert.deepEqual([logged(), rangesOf(replica)], [['index-damaged'], []]);
      assert.equal(await repairAll(storage.repairer, noNode), 1);
    });
    assert.equal(await using(path, options, (it) => repairAll(it.storage.repairer, noNode)), 0);
  });
});

describe('a damaged segment', () => {
  it('loses only the damaged blocks, and is repaired with only their entries', async (t) => {
    const { path, options, twin, damage, logged } = await sealedLog(t);
    for (const seq of [14, 22]) damage(`"m${seq}"`);
    await using(path, options, async ({ replica, storage: { repairer } }) => {
      assert.throws(() => replica.log.textAt(14), DamagedError);
      assert.throws(() => replica.keys.find(clientKey(22)), DamagedError);
      const [[from, to], ...others] = rangesOf(replica) as [[number, number]];
      assert.ok(others.length === 0 && from > 1 && from <= 14 && to >= 22 && to < 40);
      assert.throws(() => replica.log.requireReadable(1, LENGTH), { from, to });
      replica.log.requireReadable(to + 1, LENGTH);
      assert.deepEqual(logged(), ['segment-damaged', 'segment-damaged']);
      const [segment] = repairer.log.damagedSegments();
      assert.equal(segment && (await repairer.repair(segment, fetchFrom(twin))), to - from + 1);
      assert.deepEqual(plain(replica).entries, plain(twin).entries);
    });
  });

  it('is repaired if its file has lost its end', async (t) => {
    const { path, options, twin, files } = await sealedLog(t);
    fs.truncateSync(files[1] as string, 2500);
    await using(path, options, async ({ replica, storage }) => {
      assert.equal(rangesOf(replica).length, 1);
      await repairAll(storage.repairer, fetchFrom(twin));
      assert.deepEqual(plain(replica).entries, plain(twin).entries);
    });
  });

  it('counts as damaged as a whole without its index, until it is repaired', async (t) => {
    const { path, options, twin, damage } = await sealedLog(t, {
      epochOf: (n) => (n < 71 ? 1 : 2),
    });
    damage('"m70"');
    removeIndexes(path);
    await using(path, options, async ({ replica, storage }) => {
      const segment = storage.repairer.log.segments[1];
      assert.deepEqual(rangesOf(replica), [[segment?.firstSeq, segment?.lastSeq]]);
      assert.throws(() => replica.keys.find('any key'), DamagedError);
      await repairAll(storage.repairer, fetchFrom(twin));
      assert.equal(replica.keys.find(clientKey(70))?.seq, 70);
    });
    removeIndexes(path);
    const found = await using(path, options, ({ replica }) => plain(replica).entries);
    assert.deepEqual(found, plain(twin).entries);
  });

  it('has exact sizes once a read error has passed, even after a truncation', async (t) => {
    const { path, options, twin, faults } = await sealedLog(t, { tags: 't' });
    await using(path, options, async ({ replica, storage }) => {
      faults.read = [/^log-000001/, 'EMFILE'];
      assert.throws(() => replica.log.textAt(14), { isTransient: true, message: /EMFILE/ });
      assert.deepEqual(rangesOf(replica), []);
      faults.read = [/^log-000001/, 'EIO'];
      for (const it of [replica, twin]) assert.ok(it.truncate(14) && it.trim(3));
      assert.equal(rangesOf(replica).length, 1);
      delete faults.read;
      assert.equal(await repairAll(storage.repairer, noNode), 0);
      const sizesOf = ({ log }: Replica) => [log.bytes, log.sliceBytes(3, 14)];
      assert.deepEqual(sizesOf(replica), sizesOf(twin));
    });
  });

  const epochOf = (seq: number) =>
    seq < 70 ? 1 : seq === 70 ? 2 : seq < 80 ? 3 : seq < 90 ? 4 : 5;
  const fatal = {
    'its header': ['{"format"'],
    'a writer record': ['"from":80'],
    'a whole epoch': ['"from":70', '"m70"'],
  };
  for (const [what, texts] of Object.entries(fatal)) {
    it(`exits with 65 if it has lost its index and ${what}`, async (t) => {
      const { path, options, twin, files, damage } = await sealedLog(t, { epochOf });
      for (const text of texts) damage(text, files.slice(1));
      const indexes = indexPaths(path).map((file) => [file, fs.readFileSync(file)] as const);
      removeIndexes(path);
      const error = await openError(path, options);
      assert.equal(error.exitCode, EXIT_DAMAGED);
      assert.match(error.message, /log-000002/);
      for (const [file, bytes] of indexes) fs.writeFileSync(file, bytes);
      await using(path, options, async ({ replica, storage }) => {
        await repairAll(storage.repairer, fetchFrom(twin));
        assert.deepEqual(plain(replica).entries, plain(twin).entries);
      });
    });
  }

  it('exits with 65 if it is the open segment, or if its file and its index are missing', async (t) => {
    const { path, options, files, damage } = await sealedLog(t);
    const bytes = fs.readFileSync(files[1] as string);
    fs.rmSync(files[1] as string);
    removeIndexes(path);
    assert.equal((await openError(path, options)).exitCode, EXIT_DAMAGED);
    fs.writeFileSync(files[1] as string, bytes);
    damage(`"m${LENGTH - 1}"`);
    assert.equal((await openError(path, options)).exitCode, EXIT_DAMAGED);
  });
});

describe('a failed repair', () => {
  const cases = [
    ['the disk is full', { write: [/^repair/, 'ENOSPC'] }, /the disk is full/],
    ['the sync fails', { sync: [/^repair/, 'EIO'] }, /EIO/],
    ['the rename fails', { rename: [/^repair/, 'EIO'] }, /EIO/],
  ] as const;
  for (const [when, fault, message] of cases) {
    it(`changes nothing if ${when}`, async (t) => {
      const { path, options, twin, faults, damage } = await sealedLog(t);
      damage('"m14"');
      const before = filesIn(path);
      await using(path, options, async ({ replica, storage }) => {
        Object.assign(faults, fault);
        await assert.rejects(repairAll(storage.repairer, fetchFrom(twin)), message);
        assert.deepEqual([filesIn(path), rangesOf(replica).length], [before, 1]);
        for (const call of ['write', 'sync', 'rename'] as const) delete faults[call];
        assert.equal(await repairAll(storage.repairer, fetchFrom(twin)), 1);
      });
    });
  }

  it('changes nothing if entries are missing, or the log is truncated meanwhile', async (t) => {
    const { path, options, twin, damage } = await sealedLog(t);
    damage('"m14"');
    await using(path, options, async ({ replica, storage: { repairer } }) => {
      const short: FetchEntries = (from, to) => fetchFrom(twin)(from, to - 1);
      await assert.rejects(repairAll(repairer, short), /is missing/);
      const truncating: FetchEntries = (from, to) => {
        assert.ok(replica.truncate(30) && twin.truncate(30));
        return fetchFrom(twin)(from, to);
      };
      await assert.rejects(repairAll(repairer, truncating), /truncated meanwhile/);
      await repairAll(repairer, fetchFrom(twin));
      assert.deepEqual(plain(replica).entries, plain(twin).entries);
    });
  });

  it('does not replace missing entries at the end of a segment by empty ones', async (t) => {
    const { path, options, twin, files } = await sealedLog(t);
    flipBit(files[0] as string, fs.statSync(files[0] as string).size - 30);
    await using(path, options, async ({ storage }) => {
      const short: FetchEntries = (from, to) => fetchFrom(twin)(from, to - 1);
      await assert.rejects(repairAll(storage.repairer, short), /is missing/);
    });
  });
});

describe('an index that cannot be written', () => {
  it('is used from memory, and written when the disk has space again', async (t) => {
    const { path, options, twin, files, faults } = await sealedLog(t);
    removeIndexes(path);
    faults.write = [/^index/, 'ENOSPC'];
    await using(path, options, async ({ replica, storage }) => {
      await scrub(storage.repairer);
      assert.deepEqual([plain(replica).entries, indexPaths(path)], [plain(twin).entries, []]);
      assert.equal(replica.keys.find(clientKey(14))?.seq, 14);
      delete faults.write;
    });
    assert.equal(indexPaths(path).length, files.length - 1);
  });

  it('is left to the next start if its segment cannot be synced', async (t) => {
    const { path, options, files, faults, fill, logged } = await sealedLog(t);
    faults.sync = [/^log/, 'EIO'];
    await using(path, options, ({ replica }) => fill(replica, LENGTH + 1, LENGTH + 60));
    assert.equal(indexPaths(path).length, files.length - 1);
    await using(path, options, ({ replica }) => assert.equal(replica.log.length, LENGTH + 60));
    assert.ok(logged().includes('index-built'));
  });
});

describe('LruCache', () => {
  it('evicts the least recently used values, but never the newest', () => {
    const cache = new LruCache<string, number>(10);
    cache.set('a', 1, 4);
    cache.set('b', 2, 4);
    cache.get('a');
    cache.set('c', 3, 4);
    assert.deepEqual([cache.get('a'), cache.get('b'), cache.get('c')], [1, undefined, 3]);
    cache.set('d', 4, 11);
    assert.deepEqual([cache.get('a'), cache.get('c'), cache.get('d')], [undefined, undefined, 4]);
  });
});
