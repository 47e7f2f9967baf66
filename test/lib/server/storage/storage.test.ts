import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import {
  append,
  diskWith,
  FIRST,
  failing,
  filesIn,
  logFiles,
  logPath,
  open,
  openError,
  plain,
  readLines,
  SECOND,
  using,
} from '../../../../harness/server/storage/support.ts';
import { newDirectory } from '../../../../harness/support/directory.ts';
import { NO_BALLOT } from '../../../../src/lib/server/core/ballot.ts';
import { Log, UNTRIMMED_BASE } from '../../../../src/lib/server/core/log/log.ts';
import { packMessages } from '../../../../src/lib/server/core/log/messages.ts';
import {
  OPEN_TIME_INTERVAL_MS,
  type Replica,
} from '../../../../src/lib/server/core/log/replica.ts';

const ALWAYS = { fsync: 'always' } as const;

describe('entry age', () => {
  /** The ages of the first `count` entries, in sampling intervals. */
  const agesOf = ({ ages }: Replica, now: number, count: number) =>
    Array.from(
      { length: count },
      (_, i) => (now - ages.estimateTime(i + 1)) / OPEN_TIME_INTERVAL_MS,
    );

  it('survives a restart, and excludes the time during which the log was closed', async (t) => {
    const path = newDirectory(t);
    await using(path, ({ replica }) => {
      for (let minute = 1; minute <= 3; minute += 1) {
        append(replica, [`minute ${minute}`]);
        replica.recordAge(minute * OPEN_TIME_INTERVAL_MS);
      }
    });
    for (const now of [1_000_000, 5]) {
      await using(path, ({ replica }) => {
        replica.recordAge(now);
        assert.deepEqual(agesOf(replica, now, 3), [2, 1, 0]);
      });
    }
  });

  it('is not inherited from truncated entries with the same seq', async (t) => {
    const path = newDirectory(t);
    await using(path, ({ replica }) => {
      for (const [minute, texts] of [['a'], ['b', 'c'], ['d']].entries()) {
        if (minute === 2) replica.truncate(1);
        append(replica, texts);
        replica.recordAge(minute * OPEN_TIME_INTERVAL_MS);
      }
    });
    await using(path, ({ replica }) => {
      replica.recordAge(5);
      assert.deepEqual(agesOf(replica, 5, 2), [2, 0]);
    });
  });
});

describe('the data directory', () => {
  it('is created empty if it is missing', async (t) => {
    const path = join(newDirectory(t), 'a', 'b');
    for (let i = 0; i < 2; i += 1) {
      await using(path, ALWAYS, ({ storage }) => {
        assert.equal(storage.restored, null);
        assert.equal(storage.dropped, null);
        assert.equal(storage.journal.durableLength, 0);
      });
    }
    assert.deepEqual(filesIn(path), []);
  });

  it('fails with exit code 73 if it cannot be created or written', async (t) => {
    const path = newDirectory(t);
    fs.writeFileSync(join(path, 'file'), '');
    const error = await openError(join(path, 'file', 'below'));
    assert.equal(error.exitCode, 73);
    assert.match(error.message, /file\/below: cannot be used: ENOTDIR/);
    fs.mkdirSync(logPath(path));
    const second = await openError(path);
    assert.equal(second.exitCode, 73);
    assert.match(second.message, /ndjson\S*: cannot be used: EISDIR/);
  });

  it('names the user that lacks a permission', async (t) => {
    const path = newDirectory(t);
    await using(path, ({ replica }) => replica.begin('L'));
    for (const name of ['log-', 'consumers.json']) {
      const openSync = (file: fs.PathLike, flags: fs.OpenMode) =>
        `${file}`.includes(`/${name}`) ? failing('EACCES')() : fs.openSync(file, flags);
      const error = await openError(path, { disk: diskWith({ openSync }) });
      assert.equal(error.exitCode, 73);
      assert.match(error.message, /EACCES; user \d+ must be able to read and write DATA_DIR/);
      const ofBackup = await openError(path, { disk: diskWith({ openSync }), isBackup: true });
      assert.match(ofBackup.message, /must be able to read and write the directory and its files$/);
    }
  });

  it('fails with exit code 74 if a read or sync fails', async (t) => {
    const path = newDirectory(t);
    await using(path, ({ replica }) => replica.begin('L'));
    const fail = failing('EIO');
    fs.rmSync(join(path, 'checkpoint.json'));
    const unreadable = await openError(path, { disk: diskWith({ readSync: fail }) });
    assert.equal(unreadable.exitCode, 74);
    assert.match(unreadable.message, /ndjson\S*: byte 0: cannot be read: EIO/);
    const unsynced = await openError(path, { ...ALWAYS, disk: diskWith({ fdatasyncSync: fail }) });
    assert.equal(unsynced.exitCode, 74);
    assert.match(unsynced.message, /cannot be synced: EIO/);
    await using(path, ({ replica }) => assert.equal(replica.logId, 'L'));
  });
});

describe('a log on disk', () => {
  it('is stored as human-readable JSON lines', async (t) => {
    const path = newDirectory(t);
    await using(path, ({ replica }) => {
      append(replica, ['Msg1', 'Msg2'], FIRST, 'k');
      replica.promise({ epoch: 2, writer: 'w' });
      replica.truncate(1);
      append(replica, ['Msg2'], { epoch: 3, writer: '' });
    });
    const lines = logFiles(path).flatMap((name) => readLines(join(path, name)));
    assert.deepEqual(
      lines.map((line) => line.replace(/"[0-9a-f]{8}"}$/, '*')),
      [
        '{"format":"replicated-log/2","logId":"L","firstSeq":1,"start":1,"epochs":[],"ballot":{"epoch":0,"writer":null},"complete":false,"machineRun":null,"isCut":false,"crc":*',
        '{"epoch":1,"writer":"first","from":1,"crc":*',
        '{"seq":1,"epoch":1,"key":"k","more":true,"message":"Msg1","crc":*',
        '{"seq":2,"epoch":1,"key":"k","message":"Msg2","crc":*',
        '{"ballot":{"epoch":2,"writer":"w"},"crc":*',
        '{"format":"replicated-log/2","logId":"L","firstSeq":2,"start":1,"epochs":[{"epoch":1,"firstSeq":1,"writer":"first"}],"ballot":{"epoch":2,"writer":"w"},"complete":false,"machineRun":null,"isCut":true,"crc":*',
        '{"epoch":3,"writer":null,"from":2,"crc":*',
        '{"seq":2,"epoch":3,"message":"Msg2","crc":*',
      ],
    );
  });

  it('keeps the latest timestamp of the trimmed entries that it starts after', async (t) => {
    const path = newDirectory(t);
    await using(path, ({ replica }) => {
      replica.begin('L', { start: 51, epochs: [], trimmedTime: 9 });
    });
    await using(path, ({ replica }) => {
      const { start, length, newestTime } = replica.log;
      assert.deepEqual([start, length, newestTime], [51, 50, 9]);
    });
  });

  it('keeps the latest remaining timestamp after a truncation, even once earlier segments are removed', async (t) => {
    const path = newDirectory(t);
    await using(path, ({ replica }) => {
      replica.begin('L');
      for (const time of [9, 12]) {
        replica.append({ ...packMessages(['a']), times: [[0, time]] }, FIRST, []);
      }
      replica.truncate(1);
      replica.trim(2);
    });
    assert.deepEqual(
      filesIn(path).filter((name) => name.includes('from-1')),
      [],
    );
    await using(path, ({ replica }) => assert.equal(replica.log.newestTime, 9));
  });

  it('is archived when another log replaces it, and the promise is kept', async (t) => {
    const path = newDirectory(t);
    await using(path, ALWAYS, ({ storage, replica }) => {
      replica.begin('../old');
      replica.promise(SECOND);
      append(replica, ['a', 'b'], SECOND);
      for (const logId of ['newer', 'newer', 'newest'])
        assert.ok(storage.journal.begin(logId, SECOND, UNTRIMMED_BASE));
      assert.equal(storage.journal.durableLength, 0);
    });
    // Empty logs are not archived.
    assert.deepEqual(filesIn(path), ['discarded-.._old-1.ndjson', 'log-000004-from-1.ndjson']);
    assert.match(fs.readFileSync(join(path, 'discarded-.._old-1.ndjson'), 'utf8'), /"message":"b"/);
    await using(path, ({ replica }) => {
      const { logId, ballot, entries } = plain(replica);
      assert.deepEqual([logId, ballot, entries], ['newest', SECOND, []]);
    });
  });

  it('throws on writes before it is created, and on entries out of sequence', async (t) => {
    const { storage, replica } = await open(newDirectory(t));
    const { journal } = storage;
    const tooEarly = () => replica.append(packMessages(['a']), FIRST, []);
    assert.throws(tooEarly, /the log has not been created yet/);
    for (const early of [
      () => journal.promise(FIRST),
      () => journal.beginEpoch(FIRST),
      () => journal.markComplete(),
    ]) {
      assert.throws(early, RangeError);
    }
    append(replica, ['a']);
    const message = { bytes: Buffer.from('"b",'), ends: [4] };
    const log = new Log();
    log.restart({ start: 3, epochs: [] });
    assert.throws(() => storage.journal.append(log, message, FIRST, [], []), RangeError);
    assert.ok(append(replica, ['b']));
    await storage.close();
  });
});

describe('truncation', () => {
  it('saves the removed entries to discarded-<n>.ndjson', async (t) => {
    const path = newDirectory(t);
    const large = 'x'.repeat(300_000);
    await using(path, ({ replica }) => {
      append(replica, ['one']);
      append(replica, ['two', 'three'], FIRST, 'k');
      append(replica, Array(2500).fill('many'), SECOND);
      append(replica, Array(5).fill(large), SECOND);
      assert.ok(replica.truncate(2));
      assert.ok(append(replica, ['drei'], SECOND));
      assert.ok(replica.truncate(2));
    });
    const side = readLines(join(path, 'discarded-1.ndjson'));
    const header = /"logId":"L","firstSeq":3,"start":3,"epochs":\[\],"ballot":{"epoch":0,/;
    assert.match(side[0] as string, header);
    const records = side.slice(1, 4).map((line) => line.replace(/,"crc".*/, ''));
    assert.deepEqual(records, [
      '{"epoch":1,"writer":"first","from":3',
      '{"seq":3,"epoch":1,"key":"k","message":"three"',
      '{"epoch":2,"writer":"second","from":4',
    ]);
    const entries = side.map((line) => JSON.parse(line)).filter(({ seq }) => seq !== undefined);
    const seqs = Array.from({ length: 2506 }, (_, i) => i + 3);
    assert.deepEqual(
      Array.from(entries, ({ seq }) => seq),
      seqs,
    );
    assert.equal(entries.at(-1).message, large);
    assert.match(fs.readFileSync(join(path, 'discarded-2.ndjson'), 'utf8'), /"message":"drei"/);
  });

  it('is a no-op if there is no log', async (t) => {
    await using(newDirectory(t), ({ replica }) => {
      assert.ok(replica.truncate(0));
      assert.deepEqual(replica.ballot, NO_BALLOT);
    });
  });
});
