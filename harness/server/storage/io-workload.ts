/**
 * A member's storage on an in-memory disk, and a workload that uses all of it: appends, seals,
 * trims, truncations, a repair, consumers, the member list and restarts.
 */

import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import { TagFilter } from '../../../src/lib/protocol/tags/tags.ts';
import { ConsumerReplica } from '../../../src/lib/server/consumers/table/replica.ts';
import type { Ballot } from '../../../src/lib/server/core/ballot.ts';
import { DamagedError } from '../../../src/lib/server/core/log/cold-log.ts';
import { packMessages } from '../../../src/lib/server/core/log/messages.ts';
import { TagSearch } from '../../../src/lib/server/core/tags/tag-search.ts';
import { Directory, segmentFile } from '../../../src/lib/server/storage/directory.ts';
import type { StorageError } from '../../../src/lib/server/storage/disk.ts';
import { COLUMN } from '../../../src/lib/server/storage/sealed/segment-index.ts';
import { openLocked, type Storage } from '../../../src/lib/server/storage/storage.ts';
import { TABLE } from '../consumers/consumer-table.ts';
import { Dice } from '../support.ts';
import { CrashDisk } from './crash-disk.ts';
import { type Fault, FaultInjector } from './faulty-disk.ts';
import { fetchFrom, scrub } from './sealed-support.ts';
import { FIRST, plain, SECOND } from './support.ts';

export type Fsync = 'always' | 'never';

/** A step that needs more turns of the event loop than this counts as hung. */
const TURNS_MAX = 200;
const MEMBERS = [{ id: 'a', url: 'http://a:1', disk: null }];

export class TestNode {
  readonly files: CrashDisk;
  readonly injector: FaultInjector;
  /** The same log without a disk: the other node, from which a repair fetches. */
  peer = new ConsumerReplica();
  readonly fsync: Fsync;
  storage!: Storage;
  replica!: ConsumerReplica;
  /** The error with which the process has exited; null while it runs. */
  exit: (Error & Partial<StorageError>) | null = null;
  readonly events: string[] = [];

  constructor(fsync: Fsync, files = new CrashDisk(new Dice(1)), fault: Fault | null = null) {
    this.files = files;
    this.fsync = fsync;
    this.injector = new FaultInjector(fault);
  }

  /** Starts a process. Returns false, and sets `exit`, if it exits at once. */
  start(): boolean {
    const disk = this.injector.wrap(this.files.disk);
    const directory = new Directory('/data', this.fsync === 'always', disk);
    let isAlive = true;
    const onFailed = (error: Error) => {
      if (!isAlive) return;
      isAlive = false;
      this.exit = error;
      this.files.crash(true);
    };
    this.exit = null;
    this.kill = () => onFailed(new Error('killed'));
    try {
      this.storage = openLocked(directory, null, {
        fsync: this.fsync,
        members: 'a=http://a:1',
        machineRun: 'boot',
        segmentBytes: 900,
        blockBytes: 400,
        chunkBytes: 4096,
        logEvent: ({ event }) => this.events.push(event),
        onSynced: () => this.replica.settleTrim(),
        onFailed,
      });
    } catch (error) {
      onFailed(error as Error);
      return false;
    }
    this.replica = new ConsumerReplica(this.storage.journal, this.storage.restored);
    return true;
  }

  /** Ends the process at once. */
  kill = (): void => {};

  /** Stops the process gracefully. */
  async stop(): Promise<void> {
    await this.finish(this.storage.close());
    if (this.exit !== null) return;
    this.kill();
    this.exit = null;
  }

  /** Waits until `isDone`, or until the process has exited. Fails if neither happens. */
  async until(what: string, isDone: () => boolean): Promise<void> {
    for (let turn = 0; this.exit === null && !isDone(); turn += 1) {
      assert.ok(turn < TURNS_MAX, `the node hangs: it still waits for ${what}`);
      await setImmediate();
    }
  }

  /** Waits for background work, which never ends if the process exits. */
  async finish(work: Promise<unknown>): Promise<void> {
    let isSettled = false;
    const settle = () => {
      isSettled = true;
    };
    work.then(settle, settle);
    await this.until('background work', () => isSettled);
    if (isSettled) await work;
  }

  /** Waits until everything written may be acknowledged. */
  untilDurable(): Promise<void> {
    const { replica } = this;
    return this.until('a sync', () => {
      const { length, start } = replica.log;
      return replica.durableLength === length && start === replica.trimmedStart;
    });
  }

  /** Scrubs the log, and repairs what is damaged. Returns false if a repair fails. */
  async repair(): Promise<boolean> {
    const { repairer } = this.storage;
    await this.finish(scrub(repairer));
    for (const segment of repairer.log.damagedSegments()) {
      await this.finish(repairer.repair(segment, fetchFrom(this.peer)).catch(() => {}));
    }
    return repairer.log.damagedSegments().length === 0;
  }

  /** Everything that the node has stored, except the id of its disk. */
  get state(): object {
    const { log, table: consumers, members, durableBallot } = this.replica;
    return this.injector.without(() => ({
      ...plain(this.replica),
      ballot: { ...durableBallot },
      epochs: log.epochs.map((start) => ({ ...start })),
      textBytes: log.length < log.start ? 0 : log.sliceBytes(log.start, log.length),
      consumers: consumers.head?.definedAt,
      list: members?.list?.version,
    }));
  }
}

export interface Step {
  readonly name: string;
  /** Returns false if the node rejects the step. Running a step again has no further effect. */
  readonly run: (node: TestNode) => boolean | Promise<boolean>;
  /** The change to the replica, if the step is one. */
  readonly apply?: (replica: ConsumerReplica) => boolean;
}

function change(name: string, apply: (replica: ConsumerReplica) => boolean): Step {
  return { name, run: ({ replica }) => apply(replica), apply };
}

/** A node without a disk that has taken these steps. */
export function buildPeer(steps: readonly Step[]): ConsumerReplica {
  const peer = new ConsumerReplica();
  for (const { apply } of steps) apply?.(peer);
  return peer;
}

/** Keyed, and so atomic, appends of two messages each, at the seqs `from..to`. */
function appends(from: number, to: number, ballot = FIRST): Step[] {
  return Array.from({ length: (to + 1 - from) / 2 }, (_, index) => {
    const seq = from + 2 * index;
    const key = `key ${ballot.epoch} ${seq}.`;
    const texts = [seq, seq + 1].map((at) => `${at} of epoch ${ballot.epoch}`.padEnd(60, '.'));
    const messages = { ...packMessages(texts), tags: ['odd', 'even'] };
    const keys = [seq, seq + 1].map((at) => [at, key] as const);
    return change(`append ${seq}`, (replica) => {
      return replica.log.length > seq || replica.append(messages, ballot, keys);
    });
  });
}

/** Looks up a key and a tag, and reads all entries. */
function read({ replica: { log, keys }, peer }: TestNode): boolean {
  try {
    assert.equal(keys.find('key 1 9.')?.seq, 9);
    const search = new TagSearch(log, new TagFilter([['odd']]), log.start, log.length);
    const odd: number[] = [];
    while (search.from <= search.to) odd.push(...search.step(100));
    assert.equal(odd.length, Math.floor((log.length + 2 - log.start) / 2));
    for (let seq = log.start; seq <= log.length; seq += 1)
      assert.deepEqual([...log.textAt(seq)], [...peer.log.textAt(seq)]);
    return true;
  } catch (error) {
    if (error instanceof DamagedError) return false;
    throw error;
  }
}

/** Overwrites a byte of the oldest retained block. */
function damage({ storage, files, replica }: TestNode): boolean {
  const [segment] = storage.repairer.log.segments;
  assert.ok(segment !== undefined);
  const name = segmentFile(segment.name);
  const at = segment.at(segment.findBlock(replica.log.start), COLUMN.end) - 30;
  files.overwrite(name, Buffer.from(files.contentOf(name)).fill('#', at, at + 1));
  return true;
}

function saveList({ replica }: TestNode): boolean {
  return replica.members?.save({ logId: 'L', ...FIRST, version: 1, members: MEMBERS }) === true;
}

/** The node is started before each phase, and stopped after it. */
export const PHASES: readonly (readonly Step[])[] = [
  [
    change('begin', (replica) => replica.logId !== null || replica.begin('L')),
    change('promise', (replica) => promise(replica, FIRST)),
    change('first epoch', (replica) => replica.beginEpoch(FIRST)),
    change('complete', (replica) => replica.becomeComplete()),
    { name: 'member list', run: saveList },
    ...appends(1, 18),
    change('create a consumer', (replica) => replica.table.replace(TABLE)),
  ],
  [
    change('trim', (replica) => replica.trim(7)),
    change('truncate into a sealed segment', (replica) => replica.truncate(14)),
    change('promise', (replica) => promise(replica, SECOND)),
    change('second epoch', (replica) => replica.beginEpoch(SECOND)),
    ...appends(15, 20, SECOND),
  ],
  [
    { name: 'read', run: read },
    { name: 'damage and repair', run: (node) => damage(node) && node.repair() },
    change('delete the consumer', (replica) => {
      return replica.table.replace({ ...TABLE, count: 2, definedAt: 'later', consumers: [] });
    }),
    change('progress', ({ table: consumers }) =>
      consumers.apply({ base: 2, count: 3, changes: [] }, FIRST),
    ),
    change('trim within a block', (replica) => replica.trim(9)),
  ],
];

function promise(replica: ConsumerReplica, ballot: Ballot): boolean {
  replica.promise(ballot);
  return replica.durableBallot.epoch === ballot.epoch;
}
