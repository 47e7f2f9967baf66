import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { EpochStart } from '../../../../src/lib/core/log/epochs.ts';
import {
  type ComparedLog,
  comparePosition,
  type LogPosition,
  type NameDigests,
} from '../../../../src/lib/core/log/log-position.ts';
import { Dice, seeds } from '../../support.ts';
import { epochsOf } from '../frames.ts';

const DIGESTS: NameDigests = { log: (name) => `#${name}`, writer: (name) => name && `#${name}` };

/** A log of this length, fully visible. */
function logOf(starts: string, length: number, logId: string | null = 'L'): ComparedLog {
  return { logId, start: 1, starts: starts === '' ? [] : epochsOf(starts), length, shown: length };
}

/** The position that a node reports for the entry at `seq`. */
function toldOf(starts: readonly EpochStart[], seq: number): LogPosition {
  const at = (seq: number) => starts.findLast(({ firstSeq }) => firstSeq <= seq);
  const { epoch, writer, firstSeq } = at(seq) as EpochStart;
  const before = at(firstSeq - 1) ?? { epoch: 0, writer: '' };
  const previous = { epoch: before.epoch, writer: DIGESTS.writer(before.writer) };
  return { seq, log: '#L', epoch, writer: DIGESTS.writer(writer), firstSeq, previous };
}

const cutFrom = (from: number) => ({ from, reason: 'cut' });
const OTHER = { from: 1, reason: 'other-log' };

describe('a position', () => {
  const table: [what: string, log: ComparedLog, theirs: string, seq: number, expected: unknown][] =
    [
      ['where there is no log yet', logOf('', 0, null), '1a@1', 3, 'behind'],
      ['where it has only a name', logOf('', 0, 'M'), '1a@1', 3, 'behind'],
      ['in another log', logOf('1a@1', 9, 'M'), '1a@1', 3, OTHER],
      ['in another log that is empty', logOf('1a@1', 0, 'M'), '1a@1', 3, OTHER],
      ['whose entry is here', logOf('1a@1 2b@4', 5), '1a@1', 3, 'same'],
      ['of one named here alone', logOf('1a@1', 5), '1@1', 4, 'same'],
      ['of one named there alone', logOf('1@1', 5), '1a@1', 4, 'same'],
      ['that a shorter log will have', logOf('1a@1', 3), '1a@1', 5, 'behind'],
      ['of two ballots to come', logOf('1a@1', 3), '1a@1 2b@4 3c@5', 5, 'behind'],
      ['that another ballot has cut off', logOf('1a@1 2b@3', 5), '1a@1', 5, cutFrom(3)],
      ['cut off, and nothing written since', logOf('1a@1 2b@3', 2), '1a@1', 5, cutFrom(3)],
      ['of a ballot that began later', logOf('1a@1 3c@3', 5), '1a@1 2b@5', 6, cutFrom(3)],
      ['of a ballot that began earlier', logOf('1a@1 3c@9', 9), '1a@1 2b@5', 6, cutFrom(5)],
      ['of two unknown ballots', logOf('1a@1 4d@3', 5), '1a@1 2b@4 3c@5', 5, cutFrom(1)],
      ['of a branch, this one shorter', logOf('1a@1 2c@3', 3), '1a@1 2b@3', 4, cutFrom(3)],
      ['of a branch, this one empty', logOf('1a@1 2c@3', 2), '1a@1 2b@3', 4, 'behind'],
      ['where an older ballot goes on', logOf('1a@1 4b@3', 5), '1a@1 5c@4', 9, cutFrom(3)],
      ['where one goes on later', logOf('1a@1 4b@6', 7), '1a@1 5c@4', 9, cutFrom(4)],
      ['of the first ballot of another', logOf('1a@1', 2), '2b@1', 3, cutFrom(1)],
      [
        'trimmed here',
        { ...logOf('1a@1', 9), start: 6 },
        '1a@1',
        3,
        { from: 6, reason: 'trimmed' },
      ],
      ['of entries not shown yet', { ...logOf('1a@1', 5), shown: 3 }, '1a@1 2b@3', 4, 'behind'],
    ];
  for (const [what, log, theirs, seq, expected] of table) {
    it(`${what}: ${JSON.stringify(expected)}`, () => {
      assert.deepEqual(comparePosition(log, toldOf(epochsOf(theirs), seq), DIGESTS), expected);
    });
  }
});

/**
 * Three logs as a sequence of masters leaves them: each master continues a prefix of one node's
 * log.
 */
class Logs {
  readonly lists: { ballot: string }[][] = [[], [], []];
  readonly starts: EpochStart[][] = [[], [], []];

  constructor(dice: Dice) {
    for (let epoch = 1; epoch <= 6; epoch += 1) {
      const from = dice.integer(0, 2);
      const kept = (this.lists[from] as { ballot: string }[]).slice();
      kept.length = dice.integer(Math.floor(kept.length / 2), kept.length);
      const starts = (this.starts[from] as EpochStart[]).filter(
        ({ firstSeq }) => firstSeq <= kept.length,
      );
      starts.push({ epoch, writer: dice.pick(['a', 'b']), firstSeq: kept.length + 1 });
      const list = [...kept, ...dice.list(dice.integer(0, 4), () => ({ ballot: `${epoch}` }))];
      // Some nodes receive a prefix, possibly without any entry of this ballot.
      for (const node of [0, 1, 2].filter(() => dice.chance(0.5))) {
        const length = dice.integer(kept.length, list.length);
        this.lists[node] = list.slice(0, length);
        this.starts[node] = starts.slice();
      }
    }
  }
}

describe('positions of random logs', () => {
  it('are found where they are, and part where they may', () => {
    const counts = { same: 0, behind: 0, cut: 0 };
    for (const seed of seeds(2000)) {
      const logs = new Logs(new Dice(seed));
      for (const theirs of [0, 1, 2]) {
        for (const ours of [0, 1, 2]) {
          const [told, has] = [logs.lists[theirs], logs.lists[ours]] as [object[], object[]];
          const differs = told.findIndex((entry, i) => entry !== has[i]);
          const shared = differs === -1 ? told.length : differs;
          const starts = logs.starts[ours] as EpochStart[];
          const log = { logId: 'L', start: 1, starts, length: has.length, shown: has.length };
          for (let seq = 1; seq <= told.length; seq += 1) {
            const position = toldOf(logs.starts[theirs] as EpochStart[], seq);
            const found = comparePosition(log, position, DIGESTS);
            if (found === 'same') assert(seq <= shared);
            else if (found === 'behind') assert(seq > has.length);
            else assert(shared < seq && found.from <= shared + 1 && found.reason === 'cut');
            counts[typeof found === 'string' ? found : 'cut'] += 1;
          }
        }
      }
    }
    assert(Math.min(counts.same, counts.behind, counts.cut) > 1000, JSON.stringify(counts));
  });
});
