/**
 * A log on disk returns the same as a log in memory from every read method, under random appends,
 * truncations, trims, restarts, lost indexes, damage and repairs.
 */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import {
  fetchFrom,
  flipBit,
  indexPaths,
  quickDisk,
  removeIndexes,
  repairAll,
  scrub,
  seedHashKeys,
  seqsOf,
} from '../../../harness/server/storage/sealed-support.ts';
import { logFiles, type Opened, open, using } from '../../../harness/server/storage/support.ts';
import { Dice, seeds, textOf } from '../../../harness/server/support.ts';
import { newDirectory } from '../../../harness/support/directory.ts';
import { TagFilter } from '../../../src/lib/protocol/tags/tags.ts';
import type { Ballot } from '../../../src/lib/server/core/ballot.ts';
import { DamagedError } from '../../../src/lib/server/core/log/cold-log.ts';
import type { EpochStart } from '../../../src/lib/server/core/log/epochs.ts';
import { packMessages, type TimeRun } from '../../../src/lib/server/core/log/messages.ts';
import { Replica } from '../../../src/lib/server/core/log/replica.ts';
import { indexFile, segmentFile } from '../../../src/lib/server/storage/directory.ts';
import { EXIT_DAMAGED, type StorageError } from '../../../src/lib/server/storage/disk.ts';
import { COLUMN } from '../../../src/lib/server/storage/sealed/segment-index.ts';
import type { StorageOptions } from '../../../src/lib/server/storage/storage.ts';

const STEPS = 150;
/** The number of random arguments with which each read method is compared after a step. */
const SAMPLES = 4;
const TAGS = ['a', 'b', 'größe:1', 'rare'];

type Read = (replica: Replica) => unknown;

class Comparison {
  readonly #dice: Dice;
  readonly #path: string;
  readonly #options: Partial<StorageOptions>;
  readonly #twin = new Replica();
  #opened!: Opened;
  #writer: Ballot = { epoch: 1, writer: 'a' };
  #now = 1000;
  #counter = 0;
  #logs = 0;
  /** The start after the last trim, which may not be durable yet. */
  #start = 1;
  /** All keys ever used, including those of trimmed and truncated entries. */
  readonly #keys = ['unused'];
  /** The first content seen of each index file. */
  readonly #oldIndexes = new Map<string, Buffer>();
  /** The content of each file that was damaged. */
  readonly #damagedFiles: Buffer[] = [];
  /** Whether there may be damage in retained entries. */
  #isDamaged = false;
  /** A trim or truncation within a damaged block rounds the newest timestamp up. */
  #hasRoundedTimes = false;
  readonly history: string[] = [];

  constructor(seed: number, path: string, fsync: 'always' | 'never') {
    const dice = new Dice(seed);
    this.#dice = dice;
    this.#path = path;
    const segmentBytes = dice.pick([600, 2500, 8000]);
    const blockBytes = dice.pick([1, 300, 900]);
    this.#options = { fsync, segmentBytes, blockBytes, disk: quickDisk() };
  }

  async run(): Promise<void> {
    this.#opened = await open(this.#path, this.#options);
    try {
      this.#begin();
      for (let step = 0; step < STEPS; step += 1) {
        await this.#step();
        this.#compare();
      }
      await this.#repair();
      await this.#restart(() => this.#hasDamagedFile() || removeIndexes(this.#path));
      this.#compareAll();
    } finally {
      await this.#opened.storage.close();
    }
  }

  async #step(): Promise<void> {
    const kind = this.#dice.integer(0, 99);
    if (kind < 55) this.#append();
    else if (kind < 59) this.#beginEpoch();
    else if (kind < 65) this.#truncate();
    else if (kind < 72) this.#trim();
    else if (kind < 73) this.#begin();
    else if (kind < 80) await this.#restart(() => this.#spoilIndexes());
    else if (kind < 84) await this.#damage();
    else if (kind < 93) await this.#repair();
    else await this.#prefetch();
    if (this.#dice.chance(0.3)) await setImmediate();
    this.#twin.trim(this.#opened.replica.log.start);
  }

  #change(name: string, change: (replica: Replica) => boolean): void {
    this.history.push(name);
    assert.ok(change(this.#opened.replica) && change(this.#twin));
  }

  #begin(): void {
    const start = this.#dice.pick([1, this.#dice.integer(2, 50)]);
    const epochs = start === 1 ? [] : [{ ...this.#writer, firstSeq: 1 }];
    const trimmedTime = start === 1 ? 0 : this.#dice.pick([0, this.#now]);
    const logId = `log-${this.#logs++}`;
    this.#change(`begin at ${start}`, (it) => it.begin(logId, { start, epochs, trimmedTime }));
    [this.#start, this.#isDamaged, this.#hasRoundedTimes] = [start, false, false];
  }

  #nextWriter(): Ballot {
    this.#writer = { epoch: this.#writer.epoch + 1, writer: this.#dice.pick(['', 'a', 'b']) };
    return this.#writer;
  }

  #beginEpoch(): void {
    const writer = this.#nextWriter();
    this.#change('epoch', (replica) => replica.beginEpoch(writer));
  }

  /** Writes one or more appends at once, as a secondary does with a frame. */
  #append(): void {
    const dice = this.#dice;
    const first = this.#twin.log.length + 1;
    const writer = this.#writer;
    const texts: string[] = [];
    const times: TimeRun[] = [];
    const keys: [number, string][] = [];
    const later: EpochStart[] = [];
    const form = dice.integer(0, 5);
    for (let left = dice.pick([1, 1, 1, 3, 6, form < 2 ? 40 : 9]); left > 0; left -= 1) {
      this.#now += dice.pick([0, 0, 1, 7]);
      times.push([texts.length, dice.chance(0.4) ? 0 : this.#now]);
      const key = this.#key(dice.chance(0.9) ? form : dice.integer(0, 5), keys);
      for (let count = dice.pick([1, 1, 1, 2, 5]); count > 0; count -= 1) {
        if (key !== null) keys.push([first + texts.length, key]);
        texts.push(dice.text(12));
      }
      if (dice.chance(0.02)) later.push({ ...this.#nextWriter(), firstSeq: first + texts.length });
    }
    const tagsOf = () => TAGS.filter((_, index) => dice.chance(0.5 / 3 ** index)).join();
    const tags = dice.chance(0.3) ? dice.list(texts.length, tagsOf) : undefined;
    const messages = { ...packMessages(texts), times, tags };
    const name = `append ${first}..${first + texts.length - 1}`;
    this.#change(name, (replica) => replica.append(messages, writer, keys, later));
  }

  #key(form: number, unwritten: readonly [number, string][]): string | null {
    const dice = this.#dice;
    this.#counter += 1;
    const hex = this.#counter.toString(16).padStart(8, '0');
    const old = dice.pick(this.#keys);
    // The key of a trimmed or truncated entry may be used again.
    const isUsed = this.#twin.keys.find(old) || unwritten.some(([, key]) => key === old);
    const isFree = form === 4 && !isUsed;
    const key = [
      `01234567-89ab-4cde-8f01-2345${hex}`,
      `clientprefix${this.#counter.toString(36)}`,
      `${hex}-89ab-4cde-8f01-2345${dice.integer(2 ** 28, 2 ** 32 - 1).toString(16)}`,
      `${dice.pick(['"', '\\', '\\"', '","more":true', ' '])}${this.#counter}${dice.pick(['\\', '"'])}`,
      isFree ? old : null,
    ][form];
    if (!key) return null;
    if (isFree) this.#keys.splice(this.#keys.indexOf(old), 1, `unused-${hex}`);
    else this.#keys.push(key);
    return key;
  }

  /** Notes whether the newest timestamp at `seq` can only be estimated. */
  #noteRounding(seq: number): void {
    const { damage } = this.#opened.replica.log;
    this.#hasRoundedTimes ||= damage.some(({ from, to }) => from <= seq && seq < to);
  }

  #truncate(): void {
    const { length } = this.#twin.log;
    const kept = Math.max(this.#start - 1, length - this.#dice.pick([1, 3, 10, 30, 90]));
    this.#noteRounding(kept);
    this.#change(`truncate to ${kept}`, (replica) => replica.truncate(kept));
    this.#nextWriter();
  }

  #trim(): void {
    const end = this.#twin.log.length + 1;
    this.#start = Math.min(end, this.#start + this.#dice.pick([1, 2, 9, 25, 60, 150]));
    this.#noteRounding(this.#start - 1);
    this.history.push(`trim to ${this.#start}`);
    assert.ok(this.#opened.replica.trim(this.#start));
  }

  async #restart(whileClosed: () => void): Promise<void> {
    await this.#opened.storage.close();
    this.history.push('restart');
    whileClosed();
    await this.#reopen();
  }

  async #reopen(): Promise<void> {
    this.#opened = await open(this.#path, this.#options);
    this.#twin.trim(this.#start);
    const { repairer } = this.#opened.storage;
    await scrub(repairer);
    this.#noteRounding(this.#start - 1);
    this.#hasRoundedTimes ||= repairer.log.segments.some(
      ({ lastSeq, head, blocks, damagedBlocks }) =>
        lastSeq < head.lastSeq && damagedBlocks.has(blocks - 1),
    );
    if (!this.#hasDamagedFile()) assert.deepEqual(this.#opened.replica.log.damage, []);
    this.#compareAll();
  }

  /** Unlike `#isDamaged`, includes damage in trimmed and truncated entries, which is not repaired. */
  #hasDamagedFile(): boolean {
    const files = logFiles(this.#path).map((name) => fs.readFileSync(join(this.#path, name)));
    return files.some((file) => this.#damagedFiles.some((damaged) => damaged.equals(file)));
  }

  /** Spares the indexes while a file is damaged, because a start may then exit with 65. */
  #spoilIndexes(): void {
    const dice = this.#dice;
    const hasDamagedFile = this.#hasDamagedFile();
    for (const file of indexPaths(this.#path)) {
      const bytes = fs.readFileSync(file);
      if (!this.#oldIndexes.has(file)) this.#oldIndexes.set(file, bytes);
      if (hasDamagedFile || dice.chance(0.6)) continue;
      dice.pick([
        () => fs.rmSync(file),
        () => fs.truncateSync(file, Math.floor((bytes.length * dice.integer(0, 99)) / 100)),
        () => flipBit(file, Math.floor((bytes.length * dice.integer(0, 99)) / 100)),
        () => fs.writeFileSync(file, this.#oldIndexes.get(file) as Buffer),
        () => fs.writeFileSync(file, dice.pick([...this.#oldIndexes.values()])),
      ])();
    }
  }

  /** Damages a retained block, after a restart that has written all indexes. */
  async #damage(): Promise<void> {
    await this.#restart(() => {});
    const { repairer } = this.#opened.storage;
    const { log } = this.#opened.replica;
    if (log.coldLength < log.start) return;
    const seq = this.#dice.integer(log.start, log.coldLength);
    if (log.damage.some(({ from, to }) => from <= seq && seq <= to)) return;
    const segment = repairer.log.segments.find(({ lastSeq }) => lastSeq >= seq);
    assert.ok(segment !== undefined);
    const isOnlyDamage = !this.#hasDamagedFile();
    const block = segment.findBlock(seq);
    const offset = this.#dice.integer(
      segment.at(block, COLUMN.offset),
      segment.at(block, COLUMN.end) - 1,
    );
    this.history.push(`damage ${seq} at byte ${offset} of ${segmentFile(segment.name)}`);
    const file = join(this.#path, segmentFile(segment.name));
    // Without an index, damage in the last line looks like a torn tail.
    const isInLastLine = offset >= fs.readFileSync(file).lastIndexOf('\n', -2);
    flipBit(file, offset);
    this.#damagedFiles.push(fs.readFileSync(file));
    this.#isDamaged = true;
    await scrub(repairer);
    assert.throws(() => log.textAt(seq), DamagedError);
    this.#noteRounding(this.#start - 1);
    if (isOnlyDamage && !isInLastLine && this.#dice.chance(0.5))
      await this.#restartWithout(join(this.#path, indexFile(segment.name)));
  }

  /** Restarts without the index of a damaged segment, or with it if that exits with 65. */
  async #restartWithout(index: string): Promise<void> {
    const bytes = fs.readFileSync(index);
    await this.#opened.storage.close();
    this.history.push('remove its index');
    fs.rmSync(index);
    try {
      await using(this.#path, this.#options, () => {});
    } catch (error) {
      assert.equal((error as StorageError).exitCode, EXIT_DAMAGED);
      fs.writeFileSync(index, bytes);
    }
    await this.#reopen();
  }

  async #repair(): Promise<void> {
    this.history.push('repair');
    await repairAll(this.#opened.storage.repairer, fetchFrom(this.#twin));
    this.#isDamaged = false;
    this.#twin.trim(this.#opened.replica.log.start);
  }

  async #prefetch(): Promise<void> {
    const { cold, start, coldLength } = this.#opened.replica.log;
    if (coldLength < start) return;
    const from = this.#dice.integer(start, coldLength);
    const to = this.#dice.integer(from, coldLength);
    const last = await new Promise<number>((resolve) => cold?.prefetch(from, to, 1000, resolve));
    assert.ok(from <= last && last <= to);
  }

  /** While there is damage, a read may throw instead. It never returns something else. */
  #same(name: string, read: Read): void {
    let found: unknown;
    try {
      found = read(this.#opened.replica);
    } catch (error) {
      if (this.#isDamaged && error instanceof DamagedError) return;
      throw error;
    }
    assert.deepEqual({ [name]: found }, { [name]: read(this.#twin) });
  }

  #compareEntry(seq: number): void {
    this.#same(`entry ${seq}`, ({ log, keys }) => ({
      text: textOf(log.textAt(seq)),
      time: log.timeAt(seq),
      tags: log.tagsAt(seq),
      epoch: log.epochAt(seq),
      run: [Math.max(log.start, keys.runStart(seq)), keys.runEnd(seq)],
    }));
    if (this.#isDamaged || this.#hasRoundedTimes) return;
    this.#same(`newestTimeAt ${seq}`, ({ log }) => log.newestTimeAt(seq));
  }

  #compareAll(): void {
    const { start, length } = this.#twin.log;
    for (const seq of seqsOf(start, length)) this.#compareEntry(seq);
    for (const [, key] of this.#twin.keys.within(start, length))
      this.#same(`find ${key}`, ({ keys }) => keys.find(key));
    this.#compare();
  }

  #compare(): void {
    const dice = this.#dice;
    const { start, length, bytes } = this.#twin.log;
    this.#same('extent', ({ logId, log }) => [logId, log.start, log.length, log.epochs]);
    const hasExactTimes = !this.#isDamaged && !this.#hasRoundedTimes;
    if (!this.#isDamaged) this.#same('bytes', ({ log }) => log.bytes);
    if (hasExactTimes) this.#same('times', ({ log }) => [log.trimmedTime, log.newestTime]);
    for (let sample = 0; sample < SAMPLES; sample += 1) {
      const key = dice.pick(this.#keys);
      const other = `clientprefix${dice.integer(0, 999)}`;
      this.#same(`find ${key}`, ({ keys }) => keys.find(key));
      this.#same(`areNew ${key} ${other}`, ({ keys }) => keys.areNew([other, key]));
      const time = dice.integer(995, this.#now + 2);
      const size = dice.integer(0, bytes + 9);
      if (hasExactTimes) this.#same(`firstSince ${time}`, ({ log }) => log.firstSince(time));
      if (!this.#isDamaged) this.#same(`startKeeping ${size}`, ({ log }) => log.startKeeping(size));
      if (length >= start) this.#compareRange(dice.integer(start, length), size);
    }
  }

  #compareRange(from: number, size: number): void {
    const to = this.#dice.integer(from, this.#twin.log.length);
    this.#compareEntry(from);
    if (!this.#isDamaged)
      this.#same(`countBytesFrom ${from}`, ({ log }) => log.countBytesFrom(from));
    const alternative = () =>
      this.#dice.list(this.#dice.integer(1, 2), () => this.#dice.pick(TAGS));
    const alternatives = this.#dice.list(this.#dice.integer(1, 2), alternative);
    this.#same(`tags ${alternatives.join(' or ')} at ${from}..${to}`, (replica) =>
      matchesIn(replica, from, to, new TagFilter(alternatives)),
    );
    this.#same(`range ${from}..${to}`, ({ log, keys }) => {
      log.requireReadable(from, to);
      const sameTime = seqsOf(from, log.sameTimeEnd(from, to)).map((seq) => log.timeAt(seq));
      return {
        texts: log.slices(from, to).map(textOf).join(''),
        bytes: log.sliceBytes(from, to),
        pageEnd: log.pageEnd(from, to, size),
        times: new Set(sameTime),
        keys: keys.within(from, to),
      };
    });
  }
}

/** The seqs that match, found as a search does: it skips the spans that cannot match. */
function matchesIn({ log }: Replica, from: number, to: number, filter: TagFilter): number[] {
  const seqs: number[] = [];
  for (let seq = from; seq <= to;) {
    const span = log.findTagSpan(seq, filter);
    assert.ok(span.from <= seq && seq <= span.to);
    if (span.mayMatch) seqs.push(...seqsOf(seq, Math.min(to, span.to)));
    seq = span.to + 1;
  }
  return seqs.filter((seq) => filter.matches(log.tagsAt(seq)));
}

describe('a log on disk', () => {
  for (const seed of seeds(24)) {
    const fsync = seed % 2 === 0 ? 'always' : 'never';
    it(`reads like a log in memory, with FSYNC=${fsync} and seed ${seed}`, async (t) => {
      seedHashKeys(t);
      const comparison = new Comparison(seed, newDirectory(t), fsync);
      await comparison.run().catch((error) => {
        t.diagnostic(`the last steps: ${comparison.history.slice(-25).join('; ')}`);
        throw error;
      });
    });
  }
});
