/**
 * Crash recovery: after a crash at any system call, or a failed sync, the log has every durable
 * entry and nothing that was never written. That also holds if indexes are missing, stale or torn,
 * and if the crash interrupts the repair of a damaged segment.
 */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { CrashDisk } from '../../../harness/server/storage/crash-disk.ts';
import {
  fetchFrom,
  repairAll,
  seedHashKeys,
} from '../../../harness/server/storage/sealed-support.ts';
import { append } from '../../../harness/server/storage/support.ts';
import { Dice, messagesOf } from '../../../harness/server/support.ts';
import { isInDepth } from '../../../harness/support/depth.ts';
import { ConsumerReplica } from '../../../src/lib/server/consumers/table/replica.ts';
import { type Ballot, compareBallots } from '../../../src/lib/server/core/ballot.ts';
import { type EpochStart, findEpochStart } from '../../../src/lib/server/core/log/epochs.ts';
import { packMessages } from '../../../src/lib/server/core/log/messages.ts';
import { OPEN_TIME_INTERVAL_MS } from '../../../src/lib/server/core/log/replica.ts';
import { Directory, segmentFile } from '../../../src/lib/server/storage/directory.ts';
import { EXIT_IO, type StorageError } from '../../../src/lib/server/storage/disk.ts';
import { DiskJournal } from '../../../src/lib/server/storage/disk-journal.ts';
import { type FetchEntries, Repairer } from '../../../src/lib/server/storage/sealed/repair.ts';
import { COLUMN } from '../../../src/lib/server/storage/sealed/segment-index.ts';
import { openLog } from '../../../src/lib/server/storage/startup/open-log.ts';
import { verifyFiles } from '../../../src/lib/server/storage/verify/verify.ts';

const CRASHES = isInDepth ? 300 : 25;
const STEPS_MAX = 60;
/** Most steps run with unlimited free space. */
const PLENTY = Array<number>(8).fill(Number.POSITIVE_INFINITY);

/** The reference model: everything written to the current log, including trimmed entries. */
interface Written {
  readonly logId: string | null;
  readonly start: number;
  /** Indexed by seq; index 0 is unused. */
  readonly entries: readonly (string | undefined)[];
}

interface Running {
  readonly replica: ConsumerReplica;
  readonly repairer: Repairer;
  readonly hasFailed: () => boolean;
}

const NOTHING: Written = { logId: null, start: 1, entries: [undefined] };

class CrashSimulation {
  readonly #dice: Dice;
  readonly #crashDisk: CrashDisk;
  readonly #isSynced: boolean;
  #written = NOTHING;
  #writer: Ballot = { epoch: 1, writer: 'a' };
  #now = 0;
  #texts = 0;
  readonly stats = { files: 0, trimmed: 0, dropped: 0, rejected: 0, spoiled: 0, damaged: 0 };
  /** The first content seen of each index file. */
  readonly #oldIndexes = new Map<string, Buffer>();

  constructor(seed: number, isSynced: boolean) {
    this.#dice = new Dice(seed);
    this.#crashDisk = new CrashDisk(this.#dice);
    this.#isSynced = isSynced;
    if (isSynced) this.#crashDisk.failureRate = 0.01;
  }

  /**
   * Opens the log, runs random operations until the power fails, and checks the recovered state.
   */
  async runUntilCrash(): Promise<void> {
    const dice = this.#dice;
    const { replica, hasFailed } = this.#open();
    const steps = dice.integer(0, STEPS_MAX);
    if (dice.chance(0.6)) this.#crashDisk.callsLeft = dice.integer(0, 4 * STEPS_MAX);
    let possible = [this.#written];
    for (let step = 0; step < steps && !hasFailed(); step += 1) {
      this.#crashDisk.freeBytes = dice.pick([0, dice.integer(1, 400), ...PLENTY]);
      this.#crashDisk.canTruncate = dice.chance(0.8);
      const discardedBefore = this.#discardedFiles;
      const next = this.#step(replica);
      if (!next.isDone) {
        this.stats.rejected += 1;
        if (!hasFailed())
          assert.equal(
            this.#discardedFiles,
            discardedBefore,
            'a rejected operation must leave no discarded file',
          );
        // Force a write, which truncates the partial record. After a crash before that write, the
        // record would still be there.
        if (!this.#crashDisk.canTruncate && replica.logId !== null) this.#promise(replica);
      }
      const result = next.isDone ? next.written : this.#written;
      // An operation interrupted by a failure may or may not have taken effect.
      possible = hasFailed() ? [this.#written, next.written] : [result];
      this.#written = result;
      if (dice.chance(0.25)) await new Promise((resolve) => setImmediate(resolve));
    }
    const { durableBallot, isComplete, durableLength } = replica;
    const { start, epochs } = replica.log;
    const isProcessOnly = !this.#isSynced || dice.chance(0.3);
    this.stats.files = Math.max(this.stats.files, this.#crashDisk.files.length);
    const isDuringStep = hasFailed();
    this.#crashDisk.crash(isProcessOnly);
    this.#spoilIndexes();

    const running = this.#open();
    const found = running.replica;
    const problems = possible.map((written) => problemOf(found, written));
    const state = possible[problems.indexOf(null)];
    assert.ok(state !== undefined, problems.join('; or: '));
    const { length } = found.log;
    if (!isDuringStep) {
      assert.ok(
        found.log.start >= start,
        `the start moved back from ${start} to ${found.log.start}`,
      );
      assert.ok(
        length >= durableLength,
        `${durableLength} entries were durable, but only ${length} were restored`,
      );
      assert.equal(found.isComplete, isComplete);
      if (length < state.entries.length - 1) this.stats.dropped += 1;
      else if (isProcessOnly)
        assert.deepEqual(found.newestEpochStart, epochs.at(-1) ?? found.newestEpochStart);
    }
    assert.ok(compareBallots(found.ballot, durableBallot) >= 0, 'a durable promise was lost');
    if (found.log.start > 1) this.stats.trimmed += 1;
    this.#written = { ...state, entries: state.entries.slice(0, length + 1) };
    if (dice.chance(0.5)) await this.#damageAndRepair(running);
  }

  /** Removes, tears or swaps some indexes while the node is down. */
  #spoilIndexes(): void {
    const dice = this.#dice;
    const disk = this.#crashDisk;
    for (const name of disk.files.filter((file) => file.startsWith('index'))) {
      const bytes = disk.contentOf(name);
      if (!this.#oldIndexes.has(name)) this.#oldIndexes.set(name, bytes);
      if (dice.chance(0.7)) continue;
      this.stats.spoiled += 1;
      const half = bytes.subarray(0, dice.pick([0, 30, bytes.length >> 1]));
      dice.pick([
        () => disk.remove(name),
        () => disk.overwrite(name, half),
        // A crash may already have shortened the file. `verify` takes 64 zeros for a hole, and fewer for damage.
        () => disk.overwrite(name, Buffer.concat([half], Math.max(bytes.length, 128))),
        () => disk.overwrite(name, this.#oldIndexes.get(name) as Buffer),
      ])();
    }
  }

  /** Damages a block, and repairs it until no crash interrupts the repair. */
  async #damageAndRepair({ replica, repairer }: Running): Promise<void> {
    const dice = this.#dice;
    const disk = this.#crashDisk;
    const { start, length, coldLength } = replica.log;
    if (coldLength < start) return;
    const seq = dice.integer(start, coldLength);
    const segment = repairer.log.segments.find(({ lastSeq }) => lastSeq >= seq);
    assert.ok(segment !== undefined);
    // Only a segment whose index is on disk is sure to be repairable.
    if (segment.index !== null) return;
    disk.flush();
    const copy = new ConsumerReplica();
    copy.begin('copy', { start, epochs: [] });
    for (const { messages, keys } of await fetchFrom(replica)(start, length))
      copy.append(messages, this.#writer, keys);
    const name = segmentFile(segment.name);
    const block = segment.findBlock(seq);
    const bytes = Buffer.from(disk.contentOf(name));
    const at = dice.integer(segment.at(block, COLUMN.offset), segment.at(block, COLUMN.end) - 1);
    disk.overwrite(name, bytes.fill(0, at, at + 1));
    this.stats.damaged += 1;
    const { failureRate } = disk;
    disk.failureRate = 0;
    const fetch: FetchEntries = (from, to) => {
      if (dice.chance(0.7)) disk.callsLeft = dice.integer(0, 40);
      return fetchFrom(copy)(from, to);
    };
    for (let isRepaired = false; !isRepaired;) {
      disk.crash(true);
      const running = this.#openOnce();
      await repairAll(running.repairer, fetch).catch((error) => {
        if (!running.hasFailed()) throw error;
      });
      isRepaired = !running.hasFailed();
      disk.crash(!this.#isSynced);
    }
    assertVerifies(disk);
    const found = this.#openOnce().replica;
    assert.equal(problemOf(found, this.#written), null);
    assert.equal(found.log.length, length);
    disk.failureRate = failureRate;
  }

  /** The number of `discarded-*` files. */
  get #discardedFiles(): number {
    return this.#crashDisk.files.filter((name) => name.startsWith('discarded')).length;
  }

  /** Opens the log as a node does. Sometimes the power fails again during recovery. */
  #open(): Running {
    for (;;) {
      const verified = assertVerifies(this.#crashDisk);
      if (this.#dice.chance(0.2)) this.#crashDisk.callsLeft = this.#dice.integer(0, 30);
      try {
        const running = this.#openOnce();
        const { logId, log } = running.replica;
        assert.deepEqual(verified, [logId, log.start, log.length]);
        return running;
      } catch (error) {
        const isSyncFailure = (error as StorageError).exitCode === EXIT_IO;
        if (this.#crashDisk.callsLeft > 0 && !isSyncFailure) throw error;
        this.#crashDisk.crash(!this.#isSynced);
      }
    }
  }

  #openOnce(): Running {
    const directory = new Directory('/data', this.#isSynced, this.#crashDisk.disk);
    directory.recordOwnership();
    const opened = openLog(directory, { blockBytes: 200 });
    this.#crashDisk.callsLeft = Number.POSITIVE_INFINITY;
    let failed = false;
    const onFailed = () => {
      failed = true;
    };
    const { logId, ballot, log, keys, complete } = opened.restored;
    const isComplete = complete !== null;
    const options = { segmentBytes: 500, onSynced: () => replica.settleTrim(), onFailed };
    const journal = new DiskJournal(directory, options, opened, isComplete, null);
    const replica = new ConsumerReplica(journal, { logId, ballot, log, keys, isComplete });
    const repairer = new Repairer(directory, opened.sealed, opened.indexes);
    return { replica, repairer, hasFailed: () => failed || this.#crashDisk.callsLeft <= 0 };
  }

  /** Runs one random operation. Returns whether it succeeded, and the model's state if it did. */
  #step(replica: ConsumerReplica): { isDone: boolean; written: Written } {
    const dice = this.#dice;
    const { logId, start, entries } = this.#written;
    const end = entries.length;
    if (dice.chance(0.25)) {
      this.#now += OPEN_TIME_INTERVAL_MS;
      replica.recordAge(this.#now);
    }
    const then = (isDone: boolean, next: Partial<Written> = {}) => {
      return { isDone, written: { ...this.#written, ...next } };
    };
    const kind = logId === null ? 0 : dice.integer(0, 99);
    if (kind < 2) {
      const name = `log-${dice.integer(1, 3)}`;
      // The same log is restarted only at the master's start, which is beyond this log's end.
      const at = name === logId ? end + dice.integer(1, 50) : dice.pick([1, dice.integer(1, 100)]);
      const isDone = replica.begin(name, { start: at, epochs: [] });
      return then(isDone, { logId: name, start: at, entries: Array(at).fill(undefined) });
    }
    if (kind < 70) return then(...this.#append(replica, end));
    if (kind < 80) {
      const at = dice.integer(start, end);
      return then(replica.trim(at), { start: at });
    }
    if (kind < 88) {
      const length = dice.integer(start - 1, end - 1);
      return then(replica.truncate(length), { entries: entries.slice(0, length + 1) });
    }
    if (kind < 92) return then(replica.becomeComplete());
    if (kind < 96) {
      this.#writer = this.#nextWriter();
      return then(replica.beginEpoch(this.#writer));
    }
    this.#promise(replica);
    return then(true);
  }

  /** Frees disk space and promises the next ballot. */
  #promise(replica: ConsumerReplica): void {
    this.#crashDisk.freeBytes = Number.POSITIVE_INFINITY;
    this.#crashDisk.canTruncate = true;
    this.#writer = this.#nextWriter();
    replica.promise(this.#writer);
  }

  /**
   * Appends a batch. Sometimes a new epoch starts in the middle of the batch, or right after its
   * last entry.
   */
  #append(replica: ConsumerReplica, first: number): [isDone: boolean, next: Partial<Written>] {
    const dice = this.#dice;
    const texts = dice.list(dice.integer(1, 5), () => this.#text());
    const writers = texts.map(() => this.#writer);
    const later: EpochStart[] = [];
    const from = dice.integer(1, texts.length);
    if (dice.chance(0.1)) {
      this.#writer = this.#nextWriter();
      later.push({ ...this.#writer, firstSeq: first + from });
      writers.fill(this.#writer, from);
    }
    const key = dice.chance(0.3) ? `"key" ${this.#texts}` : '';
    const keyed = key === '' ? 0 : from;
    const keys = texts.slice(0, keyed).map((_, i) => [first + i, key] as const);
    const isDone = replica.append(packMessages(texts), writers[0] as Ballot, keys, later);
    const added = texts.map((text, i) => entryOf(writers[i] as Ballot, i < keyed ? key : '', text));
    return [isDone, { entries: [...this.#written.entries, ...added] }];
  }

  #nextWriter(): Ballot {
    return { epoch: this.#writer.epoch + 1, writer: this.#dice.pick(['', 'a', 'b']) };
  }

  #text(): string {
    this.#texts += 1;
    return `${this.#texts}${this.#dice.text(40)}`;
  }
}

/** Asserts that `verify` finds no damage. Returns the log id, start and length that it reports. */
function assertVerifies({ disk }: CrashDisk): unknown[] {
  const verified = verifyFiles('/data', { disk });
  assert.deepEqual(verified?.damaged ?? [], []);
  return [verified?.logId ?? null, verified?.start ?? 1, verified?.length ?? 0];
}

const entryOf = ({ epoch, writer }: Ballot, key: string, text: string) =>
  `${epoch} ${writer} ${key} ${text}`;

/**
 * Describes the first difference between the recovered log and the model; null if the log is a
 * valid prefix.
 */
function problemOf({ logId, log, keys }: ConsumerReplica, written: Written): string | null {
  const label = `${logId} from ${log.start} to ${log.length}`;
  if (logId !== written.logId) return `${label} is not ${written.logId}`;
  if (log.start > written.start) return `${label} starts after ${written.start}`;
  const keyOf = new Map(keys.within(log.start, log.length));
  for (let seq = log.start; seq <= log.length; seq += 1) {
    const text = JSON.parse(Buffer.from(log.textAt(seq)).toString());
    const entry = entryOf(
      findEpochStart(log.epochs, seq) as EpochStart,
      keyOf.get(seq) ?? '',
      text,
    );
    if (entry === written.entries[seq]) continue;
    return `${label} has "${entry}" at ${seq}, where "${written.entries[seq]}" was written`;
  }
  return null;
}

describe('crash recovery', () => {
  for (const isSynced of [true, false]) {
    const what = isSynced ? 'the machine' : 'the process with FSYNC=never';
    it(`restores all durable entries after ${CRASHES} crashes of ${what}`, async (t) => {
      seedHashKeys(t);
      const simulation = new CrashSimulation(7, isSynced);
      for (let crash = 0; crash < CRASHES; crash += 1) await simulation.runUntilCrash();
      const { files, trimmed, dropped, rejected, spoiled, damaged } = simulation.stats;
      const isEnough = files > 3 && trimmed > CRASHES / 10 && rejected > CRASHES;
      assert.ok(isEnough && spoiled > 10 && damaged > 5, JSON.stringify(simulation.stats));
      assert.equal(dropped > 0, isSynced, 'only machine crashes must produce torn tails');
    });
  }

  it('never trusts an index whose segment was lost by a power failure with FSYNC=never', async (t) => {
    seedHashKeys(t);
    const dice = new Dice(7);
    const disk = new CrashDisk(dice);
    let written: string[] = [];
    let losses = 0;
    for (let crash = 0; crash < 40; crash += 1) {
      const directory = new Directory('/data', false, disk.disk);
      const opened = openLog(directory, { blockBytes: 200 });
      const options = { segmentBytes: 600, onSynced: () => {}, onFailed: () => {} };
      const journal = new DiskJournal(directory, options, opened, false, null);
      const { logId, ballot, log, keys } = opened.restored;
      const replica = new ConsumerReplica(journal, { logId, ballot, log, keys, isComplete: false });
      if (log.length < written.length) losses += 1;
      written = written.slice(0, log.length);
      assert.deepEqual(messagesOf(log), written);
      for (let left = dice.integer(1, 30); left > 0; left -= 1) {
        // Equal sizes make the names and sizes of lost segments recur.
        written.push(`${dice.integer(1000, 9999)}`);
        assert.ok(append(replica, written.slice(-1)));
        if (dice.chance(0.1)) await new Promise((resolve) => setImmediate(resolve));
      }
      disk.crash(false);
    }
    assert.ok(losses > 10 && disk.files.some((name) => name.startsWith('index')));
  });
});
