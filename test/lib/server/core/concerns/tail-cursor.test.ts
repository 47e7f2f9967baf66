import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ReadConcern } from '../../../../../src/lib/protocol/reads/read-concern.ts';
import { TailCursor } from '../../../../../src/lib/server/core/concerns/tail-cursor.ts';
import { Log } from '../../../../../src/lib/server/core/log/log.ts';
import type { LogPosition } from '../../../../../src/lib/server/core/log/log-position.ts';
import { packMessages } from '../../../../../src/lib/server/core/log/messages.ts';

const DIGESTS = { log: (name: string) => name, writer: (name: string) => name };

/** A node whose log the test writes and truncates directly. */
class Node {
  readonly log = new Log();
  logId: string | null = null;
  #epoch = 0;

  constructor(...texts: string[]) {
    if (texts.length > 0) this.write('L', ...texts);
  }

  /** Appends under a new ballot. */
  write(logId: string, ...texts: string[]): void {
    this.logId = logId;
    this.#epoch += 1;
    const ballot = { epoch: this.#epoch, writer: 'w' };
    this.log.beginEpoch(ballot);
    this.log.append(packMessages(texts), ballot);
  }

  /** The position of the last entry, as the node would report it. */
  position(): LogPosition {
    const { firstSeq } = this.log.epochs.at(-1) ?? { firstSeq: 1 };
    const previous = { epoch: this.#epoch - 1, writer: this.#epoch === 1 ? '' : 'w' };
    const ballot = { epoch: this.#epoch, writer: 'w', firstSeq, previous };
    return { seq: this.log.length, log: this.logId as string, ...ballot };
  }

  follow(start: number | LogPosition, shown = () => this.log.length, concern?: ReadConcern) {
    return new TailCursor(this, shown, start, DIGESTS, concern);
  }
}

describe('a tail cursor', () => {
  it('waits on an emptied log and resets only once the new log has an epoch', () => {
    const node = new Node('a', 'b');
    const cursor = node.follow(1);
    cursor.checkReset();
    cursor.advanceTo(2);
    node.log.truncate(0);
    node.logId = 'M';
    assert.deepEqual([cursor.checkReset(), cursor.next, cursor.last], [null, 3, 0]);
    node.write('N');
    assert.deepEqual(cursor.checkReset(), { from: 1, reason: 'other-log' });
    node.write('N', 'x');
    assert.deepEqual([cursor.checkReset(), cursor.next, cursor.last], [null, 1, 1]);
  });

  it('detects a truncation from a bare seq only within the entries that were visible', () => {
    const node = new Node('a', 'b', 'c', 'd');
    const cursor = node.follow(7);
    assert.deepEqual([cursor.checkReset(), cursor.awaitedSeq, cursor.last], [null, 7, 4]);
    node.log.truncate(3);
    assert.deepEqual(cursor.checkReset(), { from: 4, reason: 'cut' });
    const longer = node.follow(7, () => 2);
    assert.equal(longer.checkReset(), null, 'only 2 entries are visible');
    node.log.truncate(2);
    assert.equal(longer.checkReset(), null);
    node.log.truncate(1);
    assert.deepEqual(longer.checkReset(), { from: 2, reason: 'cut' });
  });

  it('resets to the start of a trimmed log', () => {
    const node = new Node('a', 'b', 'c');
    node.log.trim(3);
    assert.deepEqual(node.follow(1).checkReset(), { from: 3, reason: 'trimmed' });
  });

  it('at majority does not reset for entries that only a deposed master wrote', () => {
    const node = new Node('x');
    node.write('L', 'y', 'z');
    const tail = (concern: ReadConcern) =>
      node.follow(new Node('x', 'y').position(), () => 1, concern);
    assert.equal(tail('majority').checkReset(), null);
    assert.deepEqual(tail('local').checkReset(), { from: 2, reason: 'cut' });
    assert.deepEqual([tail('majority').awaitedSeq, tail('local').awaitedSeq], [2, 2]);
  });

  it('at majority detects a different log at the next committed entry', () => {
    const node = new Node();
    const position = new Node('a', 'b', 'c').position();
    const tail = node.follow(position, () => node.log.length, 'majority');
    assert.deepEqual([tail.checkReset(), tail.awaitedSeq], [null, 1]);
    node.write('M', 'x');
    assert.deepEqual(tail.checkReset(), { from: 1, reason: 'other-log' });
  });
});

describe('a resumed tail cursor', () => {
  it('may send nothing until its position is verified', () => {
    const cursor = new Node('a', 'b', 'c').follow(new Node('a').position());
    assert.equal(cursor.last, 0);
  });
});
