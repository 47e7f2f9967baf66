/** A replica and its applier, driven by tests with frames and prepares. */
import assert from 'node:assert/strict';
import { Applier } from '../../../../src/lib/core/log/apply.ts';
import { Replica } from '../../../../src/lib/core/log/replica.ts';
import type { Frame } from '../../../../src/lib/core/protocol.ts';
import type { LogEvent } from '../../../../src/lib/core/refusal.ts';
import { messagesOf } from '../../support.ts';
import { type Told as FrameTold, frameOf, requestOf } from '../frames.ts';
import { SlowDisk } from './slow-disk.ts';

/**
 * Optional fields of a frame, such as the master's log start or which part of the epoch list
 * `epochs` is.
 */
export type Told = FrameTold & Partial<Pick<Frame, 'keys' | 'part' | 'start'>>;

/** A node in incarnation `B`. */
export class Node {
  readonly disk = new SlowDisk();
  readonly replica = new Replica(this.disk);
  readonly logEvents: LogEvent[] = [];
  readonly applier = new Applier(this.replica, 'B', (event) => this.logEvents.push(event));

  /**
   * Applies a frame with ballot `by`: `2B`, or `2` for a manual frame, which has no writer. Each
   * letter is one message. Returns `ok` or the rejection.
   */
  take(by: string, from: number, texts: string | readonly string[], told: Told = {}): string {
    const refusal = this.applier.take(frameOf(by, from, [...texts], told));
    if (refusal === null) return 'ok';
    const { kind: _, problem, ...facts } = refusal;
    return `${problem} ${JSON.stringify(facts)}`;
  }

  /** Applies a frame and asserts that it is accepted. */
  takes(...frame: Parameters<Node['take']>): this {
    assert.equal(this.take(...frame), 'ok');
    return this;
  }

  /** Asserts the log's contents and, if given, its epoch list. */
  shows(text: string, epochs = this.epochs()): this {
    assert.deepEqual([this.shown(), this.epochs()], [text, epochs]);
    return this;
  }

  /** Handles a prepare with ballot `by`. */
  hear(by: string, { start = 1, ...told }: Told = {}): this {
    this.applier.hear({ ...requestOf(by, told), start });
    return this;
  }

  /** Makes the writes up to `length` durable. */
  sync(length?: number): this {
    this.disk.sync(length);
    this.applier.settle();
    return this;
  }

  shown(): string {
    return messagesOf(this.replica.log).join('');
  }

  /** The epoch list in the notation of `epochsOf`. */
  epochs(): string {
    const { epochs } = this.replica.log;
    return epochs.map(({ epoch, writer, firstSeq }) => `${epoch}${writer}@${firstSeq}`).join(' ');
  }

  state(): unknown[] {
    const { logId, ballot, durableBallot, isComplete, committed, discarded, keys } = this.replica;
    const held = [...this.applier.heldSeqs()].sort();
    const log = [this.shown(), this.epochs(), keys.within(1, 99), logId, discarded, held];
    return [...log, ballot, durableBallot, isComplete, committed, this.disk.told.length];
  }

  events(): string[] {
    return this.logEvents.map(({ event }) => event);
  }
}
