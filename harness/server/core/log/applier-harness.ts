/** A replica and its applier, driven by tests with frames and prepares. */
import assert from 'node:assert/strict';
import { Applier } from '../../../../src/lib/server/core/log/apply.ts';
import { Replica } from '../../../../src/lib/server/core/log/replica.ts';
import type { LogEvent } from '../../../../src/lib/server/core/rejection.ts';
import type { Frame } from '../../../../src/lib/server/core/rpc.ts';
import { messagesOf } from '../../support.ts';
import { type FrameOptions, frameOf, requestOf } from '../fixtures.ts';
import { ManualDisk } from './manual-disk.ts';

/**
 * Optional fields of a frame, such as the master's log start or which part of the epoch list
 * `epochs` is.
 */
export type ApplyOptions = FrameOptions & Partial<Pick<Frame, 'keys' | 'part' | 'start'>>;

/** A node in incarnation `B`. */
export class ApplierHarness {
  readonly disk: ManualDisk;
  readonly replica: Replica;
  readonly logEvents: LogEvent[] = [];
  readonly applier: Applier;

  constructor(disk = new ManualDisk()) {
    this.disk = disk;
    this.replica = new Replica(disk);
    this.applier = new Applier(this.replica, 'B', (event) => this.logEvents.push(event));
  }

  /**
   * Applies a frame with ballot `by`: `2B`, or `2` for a manual frame, which has no writer. Each
   * letter is one message. Returns `ok` or the rejection.
   */
  tryApply(
    by: string,
    from: number,
    texts: string | readonly string[],
    options: ApplyOptions = {},
  ): string {
    const rejection = this.applier.applyFrame(frameOf(by, from, [...texts], options));
    if (rejection === null) return 'ok';
    const { kind: _, problem, ...facts } = rejection;
    return `${problem} ${JSON.stringify(facts)}`;
  }

  /** Applies a frame and asserts that it is accepted. */
  apply(...frame: Parameters<ApplierHarness['tryApply']>): this {
    assert.equal(this.tryApply(...frame), 'ok');
    return this;
  }

  /** Asserts the log's contents and, if given, its epoch list. */
  expectLog(text: string, epochs = this.epochs()): this {
    assert.deepEqual([this.text(), this.epochs()], [text, epochs]);
    return this;
  }

  /** Handles a prepare with ballot `by`. */
  prepare(by: string, { start = 1, ...options }: ApplyOptions = {}): this {
    this.applier.applyHeartbeat({ ...requestOf(by, options), start });
    return this;
  }

  /** Makes the writes up to `length` durable. */
  sync(length?: number): this {
    this.disk.sync(length);
    this.applier.refresh();
    return this;
  }

  text(): string {
    return messagesOf(this.replica.log).join('');
  }

  /** The epoch list in the notation of `epochsOf`. */
  epochs(): string {
    const { epochs } = this.replica.log;
    return epochs.map(({ epoch, writer, firstSeq }) => `${epoch}${writer}@${firstSeq}`).join(' ');
  }

  state(): unknown[] {
    const { logId, ballot, durableBallot, isComplete, committed, discarded, keys } = this.replica;
    const buffered = [...this.applier.bufferedSeqs()].sort();
    const log = [this.text(), this.epochs(), keys.within(1, 99), logId, discarded, buffered];
    return [...log, ballot, durableBallot, isComplete, committed, this.disk.writes.length];
  }

  events(): string[] {
    return this.logEvents.map(({ event }) => event);
  }
}
