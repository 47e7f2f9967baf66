/** Which appends wake an idle filtered reader, and how far it has scanned by then. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { SealingDisk } from '../../../../../harness/server/core/log/sealing-disk.ts';
import { filterOf, tagged, WRITER } from '../../../../../harness/server/core/tags/support.ts';
import { TailCursor } from '../../../../../src/lib/server/core/concerns/tail-cursor.ts';
import { DamagedError } from '../../../../../src/lib/server/core/log/cold-log.ts';
import { Log } from '../../../../../src/lib/server/core/log/log.ts';
import { Replica } from '../../../../../src/lib/server/core/log/replica.ts';
import { TagWatch, WATCHED_BLOCKS_MAX } from '../../../../../src/lib/server/core/tags/tag-watch.ts';

class Watched {
  readonly log = new Log();
  /** How many entries at the end are not visible. */
  hidden = 0;
  readonly watch = new TagWatch(this.log, () => this.log.length - this.hidden);
  readonly #woken: string[] = [];

  add(...alternatives: string[]) {
    const watcher = this.watch.watch(filterOf(...alternatives), () => {
      this.#woken.push(`${alternatives.join('|')} after ${watcher.scannedTo}`);
    });
    return watcher;
  }

  append(...tags: string[]): this {
    this.log.append(tagged(tags), WRITER);
    return this;
  }

  wakes(...expected: string[]): this {
    this.watch.update();
    assert.deepEqual(this.#woken.splice(0), expected);
    return this;
  }
}

describe('a watcher', () => {
  it(`is woken to search for itself after ${WATCHED_BLOCKS_MAX} cold blocks`, () => {
    const replica = new Replica(new SealingDisk(2, 2));
    const watch = new TagWatch(replica.log, () => replica.log.length);
    const wakes: number[] = [];
    const watcher = watch.watch(filterOf('a'), () => wakes.push(watcher.scannedTo));
    for (let i = 0; i < 30; i += 1) replica.append(tagged(['x']), WRITER, []);
    watch.update();
    assert.deepEqual(wakes, [2 * WATCHED_BLOCKS_MAX]);
  });

  it('is woken once, by its first new match', () => {
    const watched = new Watched().append('a', 'c').wakes();
    for (const filter of [['a'], ['a,b'], ['c', 'd', 'c,e']]) watched.add(...filter);
    watched.append('', 'x', 'b').wakes();
    watched.append('x', 'a', 'a').wakes('a after 6');
    watched.append('d,c,e', 'b,a').wakes('c|d|c,e after 8', 'a,b after 9');
    watched.append('a,b,c,d').wakes();
  });

  it('is woken only when its match becomes visible', () => {
    const watched = new Watched();
    watched.add('a');
    watched.hidden = 1;
    watched.append('x', 'a').wakes().hidden = 0;
    watched.wakes('a after 1');
  });

  it('does not miss a match that arrives just before another watcher', () => {
    const watched = new Watched();
    watched.add('a');
    watched.append('a').add('b');
    watched.wakes('a after 0');
  });

  it('keeps the position at which it was cancelled, and is not woken afterwards', () => {
    const watched = new Watched();
    const [watcher] = [watched.add('a'), watched.add('b')];
    watched.append('x', 'x').wakes().watch.cancel(watcher);
    watched.append('a').wakes().watch.cancel(watcher);
    assert.equal(watcher.scannedTo, 2);
  });

  it('is not woken when entries that it has scanned are trimmed', () => {
    const watched = new Watched();
    watched.add('a');
    watched.append('x', 'x').wakes().log.trim(3);
    watched.wakes().append('a').wakes('a after 2');
  });

  const changes: Record<string, (watched: Watched) => unknown> = {
    'a truncation': (watched) => {
      watched.log.truncate(1);
      watched.append('x', 'x');
    },
    'a trim of entries that it has not scanned': (watched) => watched.append('x').log.trim(4),
    'a visible length that shrinks': (watched) => Object.assign(watched, { hidden: 1 }),
    'more than 20,000 new entries': (watched) => watched.append(...Array(20_001).fill('')),
    'a damaged entry': (watched) => {
      watched.append('x').log.tagsAt = () => {
        throw Object.create(DamagedError.prototype);
      };
    },
  };
  for (const [name, change] of Object.entries(changes)) {
    it(`is woken to search for itself after ${name}`, () => {
      const watched = new Watched().append('x', 'x');
      watched.add('a');
      change(watched);
      watched.wakes('a after 2');
    });
  }
});

describe('the cursor of a filtered tail', () => {
  it('is in the log only while its entries are verified, visible and not trimmed', () => {
    const { log } = new Watched().append('a', 'b', 'c');
    const digests = { log: String, writer: String };
    const cursorAt = (start: ConstructorParameters<typeof TailCursor>[2]) =>
      new TailCursor({ log, logId: 'L' }, () => log.length, start, digests);
    const stateOf = ({ isInLog, isAtEnd }: TailCursor) => [isInLog, isAtEnd].map(Number).join('');
    const previous = { epoch: 0, writer: '' };
    const resumed = cursorAt({ seq: 3, log: 'L', ...WRITER, firstSeq: 1, previous });
    const cursors = [cursorAt(1), cursorAt(4), cursorAt(5), resumed];
    assert.deepEqual(cursors.map(stateOf), ['10', '11', '00', '00']);
    resumed.checkReset();
    log.trim(2);
    assert.deepEqual(cursors.map(stateOf), ['00', '11', '00', '11']);
    log.truncate(2);
    log.append(tagged(['d']), WRITER);
    assert.deepEqual(cursors.map(stateOf), ['00', '00', '00', '00']);
  });
});
