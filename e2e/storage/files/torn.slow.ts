import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { describe, it } from 'node:test';
import {
  append,
  diskWith,
  logPath,
  type Plain,
  plain,
  replay,
  SECOND,
  sampleLog,
  using,
  withChecksum,
} from '../../../harness/server/storage/support.ts';
import { isInDepth } from '../../../harness/support/depth.ts';
import { newDirectory } from '../../../harness/support/directory.ts';
import type { StorageError } from '../../../src/lib/server/storage/disk.ts';
import { readLines } from '../../../src/lib/server/storage/startup/line-reader.ts';
import { RestoredLog } from '../../../src/lib/server/storage/startup/restored-log.ts';
import {
  type FileEnd,
  readSegment,
} from '../../../src/lib/server/storage/startup/segment-reader.ts';

interface Loaded extends FileEnd {
  readonly restored: RestoredLog;
}

/**
 * Reads `bytes` as a segment, by default through a buffer so small that lines cross chunk
 * boundaries.
 */
function read(bytes: Buffer, chunkBytes = 64, lineBytesMax = 1e9): Loaded {
  const readSync = (_fd: number, into: Uint8Array, offset: number, length: number, at: number) => {
    return bytes.copy(into, offset, at, at + length);
  };
  const disk = diskWith({ readSync: readSync as typeof fs.readSync });
  const lines = readLines(disk, 0, Buffer.alloc(chunkBytes), lineBytesMax);
  const restored = new RestoredLog();
  const end = readSegment(lines, 'FILE', restored);
  restored.applyTrims();
  return { restored, ...end };
}

/** The restored state, assuming that the machine has not rebooted. */
function loadedAs({ restored }: Loaded): Plain {
  const { logId, ballot, log, keys, complete } = restored;
  return plain({ logId, ballot, log, keys, isComplete: complete !== null });
}

/** The complete lines within the first `length` bytes. */
function wholeLines(bytes: Buffer, length: number): string {
  const prefix = bytes.subarray(0, length);
  return prefix.subarray(0, prefix.lastIndexOf(0x0a) + 1).toString();
}

function problemOf(bytes: Buffer | string, lineBytesMax?: number): StorageError {
  try {
    read(Buffer.from(bytes), 64, lineBytesMax);
  } catch (error) {
    return error as StorageError;
  }
  throw new Error('expected reading the segment to fail');
}

const HEADER = withChecksum('{"format":"replicated-log/1","logId":"L"}');
const WRITER = withChecksum('{"epoch":1,"writer":"w","from":1}');
const COMPLETE = withChecksum('{"complete":true,"machineRun":null}');
const entry = (seq: number, epoch = 1) =>
  withChecksum(`{"seq":${seq},"epoch":${epoch},"message":"a"}`);
const ENTRY = entry(1);
/** The first entry of a keyed multi-entry append. */
const UNFINISHED = withChecksum('{"seq":1,"epoch":1,"key":"k","more":true,"message":"a"}');
const PREAMBLE = HEADER + WRITER;

describe('a segment torn by a crash', () => {
  it('loads as a prefix wherever it ends, and accepts new writes', async (t) => {
    const whole = await sampleLog(newDirectory(t));
    const path = newDirectory(t);
    for (let length = 0; length <= whole.length; length += isInDepth ? 1 : 37) {
      // A crash tears only what the checkpoint does not cover yet.
      fs.rmSync(`${path}/checkpoint.json`, { force: true });
      fs.writeFileSync(logPath(path), whole.subarray(0, length));
      const expected = replay(wholeLines(whole, length));
      await using(path, ({ storage, replica }) => {
        assert.deepEqual(plain(replica), expected, `torn at byte ${length}`);
        const next = expected.start + expected.entries.length;
        assert.equal(storage.dropped?.fromSeq ?? next, replica.log.length + 1);
        if (replica.logId === null) replica.begin('again');
        append(replica, ['behind'], { epoch: 9, writer: 'ninth' }, 'last');
      });
      await using(path, ({ storage, replica }) => {
        assert.equal(storage.dropped, null);
        const { entries } = plain(replica);
        assert.deepEqual(entries.slice(0, -1), expected.entries);
        assert.deepEqual(entries.at(-1), { text: 'behind', key: 'last', epoch: 9 });
      });
    }
  });

  it('keeps the epoch start marker before a torn append', () => {
    const { restored } = read(Buffer.from(PREAMBLE + UNFINISHED), 64);
    assert.deepEqual(restored.log.epochs, [{ epoch: 1, writer: 'w', firstSeq: 1 }]);
  });

  it('reports the size and first seq of the dropped tail', async (t) => {
    const path = newDirectory(t);
    const whole = await sampleLog(path);
    fs.truncateSync(logPath(path), whole.length - 1);
    fs.rmSync(`${path}/checkpoint.json`);
    await using(path, ({ storage }) => {
      const { bytes, fromSeq } = storage.dropped ?? {};
      assert.equal(fromSeq, 11, 'the whole last keyed append is dropped');
      assert.equal(bytes, whole.length - 1 - whole.indexOf('{"seq":11,'));
    });
    assert.equal(fs.statSync(logPath(path)).size, whole.indexOf('{"seq":11,'));
  });

  it('drops any trailing garbage that contains no record', () => {
    const whole = Buffer.from(PREAMBLE + ENTRY);
    for (const tail of ['\0'.repeat(300), '\n', '\n\n\n', 'garbage\n\n{"seq":2', '{"{"{"\n{"x"']) {
      const loaded = read(Buffer.concat([whole, Buffer.from(tail)]));
      assert.deepEqual([loaded.droppedBytes, loaded.restored.nextSeq], [tail.length, 2]);
      assert.equal(loaded.end, whole.length);
    }
  });
});

describe('a segment with one corrupted byte', () => {
  it('fails with exit code 65, or drops the last record, but never loads wrong data', async (t) => {
    const whole = await sampleLog(newDirectory(t));
    const lastLine = whole.lastIndexOf(0x0a, whole.length - 2) + 1;
    for (let at = 0; at < whole.length; at += isInDepth ? 1 : 11) {
      const byte = whole[at] as number;
      for (const other of [0x0a, 0x00, 0x20, byte ^ 1, byte ^ 0x20, byte ^ 0x80]) {
        if (other === byte) continue;
        const bytes = Buffer.from(whole);
        bytes[at] = other;
        const before = wholeLines(whole, at);
        if (at >= lastLine) {
          assert.deepEqual(loadedAs(read(bytes)), replay(before), `byte ${at} is ${other}`);
          continue;
        }
        const { exitCode, message } = problemOf(bytes);
        assert.equal(exitCode, 65);
        const place = `line ${before.split('\n').length}, byte ${Buffer.byteLength(before)}`;
        const { start, entries } = replay(before, true);
        const seq = start + entries.length;
        const problem = `FILE: damaged at ${place}, where seq ${seq} should follow: `;
        assert.equal(message.slice(0, problem.length), problem, `byte ${at} is ${other}`);
        assert.match(message, /Move the log\* files out of this directory and restart the node/);
      }
    }
  });
});

describe('an edited segment with valid checksums', () => {
  const FUTURE = withChecksum('{"format":"replicated-log/2","logId":"L"}');
  const NAMELESS = withChecksum('{"format":"replicated-log/1","logId":null}');
  const LATE = withChecksum('{"epoch":281474976710657,"writer":null,"from":1}');
  const LATE_PROMISE = withChecksum('{"ballot":{"epoch":9007199254740991,"writer":"w"}}');
  const ELSEWHERE = withChecksum('{"epoch":1,"writer":"w","from":2}');
  const UNKNOWN_RECORD = /no version of this program writes such a record/;
  const INCOMPLETE_APPEND = /the preceding append with key "k" is incomplete/;
  const cut = (length: number) => withChecksum(`{"cut":${length}}`);
  const rejected: [what: string, lines: string, problem: RegExp][] = [
    ['with the wrong format', FUTURE, /the format is "replicated-log\/2", not/],
    ['without a header', WRITER + ENTRY, /does not start with a header/],
    ['with unrelated content', 'hello\nworld\n', /line 1, byte 0/],
    ['with one line of unrelated content', 'hello', /does not end with a checksum/],
    ['with two headers', HEADER + HEADER, /has a second header/],
    [
      'without a log id',
      NAMELESS + WRITER + ENTRY,
      /line 1, .* no version of this program writes such a record/,
    ],
    ['when it starts with an entry', ENTRY, /does not start with a header/],
    [
      'with an epoch above the maximum',
      HEADER + LATE,
      /epoch 281474976710657 exceeds the maximum of 281474976710656/,
    ],
    ['with a promise above the maximum epoch', HEADER + LATE_PROMISE, /exceeds the maximum of/],
    ['without a writer record', HEADER + ENTRY, /no writer record for epoch 1/],
    ['with a gap', PREAMBLE + entry(2), /seq 1 should follow: the entry has seq 2/],
    [
      'with a duplicate entry',
      PREAMBLE + ENTRY + ENTRY,
      /line 4.*seq 2 should follow: the entry has seq 1/,
    ],
    ['with an entry of another epoch', PREAMBLE + entry(1, 2), /no writer record for epoch 2/],
    [
      'with a writer record at the wrong seq',
      HEADER + ELSEWHERE,
      /the writer record starts at seq 2/,
    ],
    ['with a complete record before the header', COMPLETE + HEADER, /does not start with a header/],
    [
      'with a truncation beyond its end',
      PREAMBLE + ENTRY + cut(2),
      /the log spans seq 1 to 1, but the record requires it to end at 2/,
    ],
    [
      'with a complete record in the middle of an append',
      PREAMBLE + UNFINISHED + COMPLETE,
      INCOMPLETE_APPEND,
    ],
    [
      'with a truncation in the middle of an append',
      PREAMBLE + UNFINISHED + cut(0),
      INCOMPLETE_APPEND,
    ],
    [
      'with an append that continues without its key',
      PREAMBLE + UNFINISHED + entry(2),
      INCOMPLETE_APPEND,
    ],
    ...[
      '{"seq":0,"epoch":1,"message":"a"}',
      '{"seq":01,"epoch":1,"message":"a"}',
      '{"seq":,"epoch":1,"message":"a"}',
      '{"seq":9007199254740993,"epoch":1,"message":"a"}',
      '{"seq":1,"epoch":-1,"message":"a"}',
      '{"seq":1,"message":"a"}',
      '{"seq":1,"epoch":1}',
      '{"seq":1,"epoch":1,"message":7}',
      '{"seq":1,"epoch":1,"message":"}',
      '{"seq":1,"epoch":1,"message":"a","more":true}',
      '{"seq":1,"epoch":1,"message":"\t"}',
      '{"seq":1,"epoch":1,"message":"a"b"}',
      '{"seq":1,"epoch":1,"message":"\\u0041"}',
      '{"seq":1,"epoch":1,"message":"\\ud800"}',
      '{"seq":1,"epoch":1,"message":"\\x"}',
      '{"seq":1,"epoch":1,"more":true,"message":"a"}',
      '{"seq":1,"epoch":1,"key":"\\u0041","message":"a"}',
      '{"seq":1,"epoch":1,"key":"\\q","message":"a"}',
      '{"seq":1,"epoch":1,"key":"k}',
      '{"seq":1,"epoch":1,"key":7,"message":"a"}',
      '{"seq":1,"epoch":1,"key":"","message":"a"}',
      '{"seq":1,"epoch":1,"key":"ä","message":"a"}',
      `{"seq":1,"epoch":1,"key":"${'k'.repeat(256)}","message":"a"}`,
      '{"format":"replicated-log/1","logId":7}',
      '{"ballot":{"epoch":1}}',
      '{"ballot":{"epoch":"1","writer":null}}',
      '{"ballot":null}',
      '{"ballot":{"epoch":1,"writer":""}}',
      '{"complete":false,"machineRun":null}',
      '{"complete":null,"machineRun":null}',
      '{"complete":true}',
      '{"machineRun":null,"complete":true}',
      '{"cut":-1}',
      '{"cut": 0}',
      '{"cut":0.5}',
      '{}',
      '[1]',
      'null',
      '{"cut"}',
    ].map((body): [string, string, RegExp] => [
      `with ${body}`,
      PREAMBLE + withChecksum(body),
      UNKNOWN_RECORD,
    ]),
  ];
  for (const [what, lines, problem] of rejected) {
    it(`is rejected ${what}`, () => {
      const { exitCode, message } = problemOf(lines);
      assert.equal(exitCode, 65);
      assert.match(message, problem);
    });
  }

  it('is rejected with invalid UTF-8', () => {
    for (const body of [
      '{"seq":1,"epoch":1,"message":"\xff"}',
      '{"seq":1,"epoch":1,"message":"\\n\xff"}',
      '{"ballot":{"epoch":1,"writer":"\xff"}}',
    ]) {
      assert.match(
        problemOf(Buffer.from(PREAMBLE + withChecksum(body, 'latin1'), 'latin1')).message,
        UNKNOWN_RECORD,
      );
    }
  });

  it('is rejected if an intact record follows a corrupt one, on the same line or later', () => {
    const broken = ENTRY.replace('"a"', '"b"').replace('\n', ' ');
    const cutAll = cut(0);
    assert.match(problemOf(PREAMBLE + broken + cutAll).message, /checksum is wrong|not end/);
    const onLine3 = `${PREAMBLE}${broken}\n${'#'.repeat(200)}\n${cutAll}`;
    assert.match(problemOf(onLine3).message, /line 3/);
  });
});

describe('a large log', () => {
  it('is rejected with exit code 65 if a line is longer than any record', () => {
    const { exitCode, message } = problemOf(HEADER + '#'.repeat(1000), 500);
    assert.equal(exitCode, 65);
    assert.match(message, /^FILE: byte \d+: the line starting here is longer than any record/);
  });

  it('rethrows a program bug instead of reporting a disk error', () => {
    const readSync = () => {
      throw new TypeError('a fault');
    };
    const lines = readLines(diskWith({ readSync }), 0, Buffer.alloc(64));
    assert.throws(() => readSegment(lines, 'FILE', new RestoredLog()), TypeError);
  });

  it('loads correctly for any line length and chunk size', async (t) => {
    const path = newDirectory(t);
    const texts = Array.from({ length: 300 }, (_, i) => 'y'.repeat((i * 37) % 700) + i);
    texts.push('z'.repeat(2_500_000));
    await using(path, ({ replica }) => {
      append(replica, texts, SECOND);
      append(replica, Array(20_000).fill('w'), SECOND, 'k');
    });
    const bytes = fs.readFileSync(logPath(path));
    for (const chunkBytes of [1, 100, 4096, 1_000_000]) {
      const loaded = loadedAs(read(bytes, chunkBytes)).entries.map(({ text }) => text);
      assert.deepEqual(loaded, [...texts, ...Array(20_000).fill('w')]);
    }
    const torn = read(bytes.subarray(0, -1), 100_000);
    assert.equal(torn.restored.log.length, texts.length);
    assert.equal(torn.restored.keys.find('k'), undefined);
  });
});
