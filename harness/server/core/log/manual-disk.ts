/**
 * A fake journal controlled by the test. Writes become durable when the test calls `sync`, and fail
 * while `isFull` is set. Every write is recorded.
 */

import type { Ballot } from '../../../../src/lib/server/core/ballot.ts';
import type { EntryKeys } from '../../../../src/lib/server/core/keys/idempotency.ts';
import type { LogKeys } from '../../../../src/lib/server/core/keys/log-keys.ts';
import type { EpochStart } from '../../../../src/lib/server/core/log/epochs.ts';
import type { Journal } from '../../../../src/lib/server/core/log/journal.ts';
import type { Log, LogBase } from '../../../../src/lib/server/core/log/log.ts';
import type { PackedMessages } from '../../../../src/lib/server/core/log/messages.ts';
import { messagesOf } from '../../support.ts';

export class ManualDisk implements Journal {
  readonly isDurableAtOnce = false;
  durableLength: number;
  durableStart = 1;
  isFull = false;
  /** The number of writes that still succeed, unless `isFull` is set. */
  writesLeft = Number.POSITIVE_INFINITY;
  /**
   * The recorded writes, such as `begin L`, `begin M, promised 1/W`,
   * `append 1..2 under 1/W, from 2 under 2/X`, `cut to 1 of a,b`, `promise 1/W`, `epoch 1/W` and
   * `complete`.
   */
  readonly writes: string[] = [];
  #length: number;
  #start = 1;

  /** @param length the number of durable entries left by an earlier incarnation */
  constructor(length = 0) {
    this.#length = length;
    this.durableLength = length;
  }

  begin(logId: string, ballot: Ballot, { start }: LogBase): boolean {
    const promised = ballot.epoch === 0 ? '' : `, promised ${nameOf(ballot)}`;
    const from = start === 1 ? '' : `, from ${start}`;
    if (!this.#write(`begin ${logId}${promised}${from}`, start - 1)) return false;
    [this.durableStart, this.#start] = [start, start];
    return true;
  }

  trim(start: number): boolean {
    if (!this.#write(`trim to ${start}`, this.#length)) return false;
    this.#start = start;
    return true;
  }

  recordOpenTime(): void {}

  beginEpoch(ballot: Ballot): boolean {
    return this.#write(`epoch ${nameOf(ballot)}`, this.#length);
  }

  append(
    log: Log,
    { ends }: PackedMessages,
    ballot: Ballot,
    keys: EntryKeys,
    later: readonly EpochStart[],
  ): boolean {
    const firstSeq = log.length + 1;
    const last = log.length + ends.length;
    const keyed = keys.length === 0 ? '' : `, keys ${keys.flat().join()}`;
    const then = later.map((start) => `, from ${start.firstSeq} under ${nameOf(start)}`).join('');
    return this.#write(`append ${firstSeq}..${last} under ${nameOf(ballot)}${then}${keyed}`, last);
  }

  truncate(length: number, log: Log, keys: LogKeys): boolean {
    const keyed = keys.within(1, log.length).length;
    return this.#write(`cut to ${length} of ${messagesOf(log)}, ${keyed} keys`, length);
  }

  promise(ballot: Ballot): boolean {
    return this.#write(`promise ${nameOf(ballot)}`, this.#length);
  }

  markComplete(): boolean {
    return this.#write('complete', this.#length);
  }

  /** Makes the writes up to `length` durable. */
  sync(length = this.#length): void {
    this.durableLength = length;
    this.durableStart = this.#start;
  }

  #write(what: string, length: number): boolean {
    if (this.isFull || this.writesLeft === 0) return false;
    this.writesLeft -= 1;
    this.writes.push(what);
    this.#length = length;
    this.durableLength = Math.min(this.durableLength, length);
    return true;
  }
}

function nameOf({ epoch, writer }: Ballot): string {
  return `${epoch}/${writer}`;
}
