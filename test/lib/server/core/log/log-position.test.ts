import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { epochsOf } from '../../../../../harness/server/core/fixtures.ts';
import { Dice } from '../../../../../harness/server/support.ts';
import { range } from '../../../../../harness/support/range.ts';
import type { EpochStart } from '../../../../../src/lib/server/core/log/epochs.ts';
import {
  type ComparedLog,
  comparePosition,
  type LogPosition,
  type NameDigests,
} from '../../../../../src/lib/server/core/log/log-position.ts';

const DIGESTS: NameDigests = { log: (name) => `#${name}`, writer: (name) => name && `#${name}` };

/** A log of this length, fully visible. */
function logOf(starts: string, length: number, logId: string | null = 'L'): ComparedLog {
  return {
    logId,
    start: 1,
    starts: starts === '' ? [] : epochsOf(starts),
    length,
    visibleLength: length,
  };
}

/** The position that a node reports for the entry at `seq`. */
function positionOf(starts: readonly EpochStart[], seq: number): LogPosition {
  const at = (seq: number) => starts.findLast(({ firstSeq }) => firstSeq <= seq);
  const { epoch, writer, firstSeq } = at(seq) as EpochStart;
  const before = at(firstSeq - 1) ?? { epoch: 0, writer: '' };
  const previous = { epoch: before.epoch, writer: DIGESTS.writer(before.writer) };
  return { seq, log: '#L', epoch, writer: DIGESTS.writer(writer), firstSeq, previous };
}

const truncatedFrom = (from: number) => ({ from, reason: 'cut' });
const OTHER = { from: 1, reason: 'other-log' };

describe('comparePosition: a position', () => {
  const table: [what: string, log: ComparedLog, theirs: string, seq: number, expected: unknown][] =
    [
      ['on a node without a log', logOf('', 0, null), '1a@1', 3, 'behind'],
      ['on a node that has only a log id', logOf('', 0, 'M'), '1a@1', 3, 'behind'],
      ['in a different log', logOf('1a@1', 9, 'M'), '1a@1', 3, OTHER],
      ['in a different, empty log', logOf('1a@1', 0, 'M'), '1a@1', 3, OTHER],
      ['whose entry is present', logOf('1a@1 2b@4', 5), '1a@1', 3, 'same'],
      ['whose writer is named only in the log', logOf('1a@1', 5), '1@1', 4, 'same'],
      ['whose writer is named only in the position', logOf('1@1', 5), '1a@1', 4, 'same'],
      ['beyond the end of a shorter log', logOf('1a@1', 3), '1a@1', 5, 'behind'],
      ['two ballots ahead of the log', logOf('1a@1', 3), '1a@1 2b@4 3c@5', 5, 'behind'],
      ['truncated by another ballot', logOf('1a@1 2b@3', 5), '1a@1', 5, truncatedFrom(3)],
      ['truncated, with nothing written since', logOf('1a@1 2b@3', 2), '1a@1', 5, truncatedFrom(3)],
      [
        'whose ballot started after the divergence',
        logOf('1a@1 3c@3', 5),
        '1a@1 2b@5',
        6,
        truncatedFrom(3),
      ],
      [
        'whose ballot started before the divergence',
        logOf('1a@1 3c@9', 9),
        '1a@1 2b@5',
        6,
        truncatedFrom(5),
      ],
      ['after two unknown ballots', logOf('1a@1 4d@3', 5), '1a@1 2b@4 3c@5', 5, truncatedFrom(1)],
      [
        'on another branch, where this branch is shorter',
        logOf('1a@1 2c@3', 3),
        '1a@1 2b@3',
        4,
        truncatedFrom(3),
      ],
      [
        'on another branch, where this branch is empty',
        logOf('1a@1 2c@3', 2),
        '1a@1 2b@3',
        4,
        'behind',
      ],
      [
        'where an older ballot starts earlier',
        logOf('1a@1 4b@3', 5),
        '1a@1 5c@4',
        9,
        truncatedFrom(3),
      ],
      [
        'where an older ballot starts later',
        logOf('1a@1 4b@6', 7),
        '1a@1 5c@4',
        9,
        truncatedFrom(4),
      ],
      ['whose first ballot differs', logOf('1a@1', 2), '2b@1', 3, truncatedFrom(1)],
      [
        'that this log has trimmed',
        { ...logOf('1a@1', 9), start: 6 },
        '1a@1',
        3,
        { from: 6, reason: 'trimmed' },
      ],
      [
        'of entries that are not visible yet',
        { ...logOf('1a@1', 5), visibleLength: 3 },
        '1a@1 2b@3',
        4,
        'behind',
      ],
    ];
  for (const [what, log, theirs, seq, expected] of table) {
    it(`${what}: ${JSON.stringify(expected)}`, () => {
      assert.deepEqual(comparePosition(log, positionOf(epochsOf(theirs), seq), DIGESTS), expected);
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
  it('match only within the shared prefix, and reset no later than the divergence', () => {
    const counts = { same: 0, behind: 0, cut: 0 };
    for (const seed of range(1, 2000)) {
      const logs = new Logs(new Dice(seed));
      for (const theirs of [0, 1, 2]) {
        for (const ours of [0, 1, 2]) {
          const [theirLog, ourLog] = [logs.lists[theirs], logs.lists[ours]] as [object[], object[]];
          const differs = theirLog.findIndex((entry, i) => entry !== ourLog[i]);
          const shared = differs === -1 ? theirLog.length : differs;
          const starts = logs.starts[ours] as EpochStart[];
          const log = {
            logId: 'L',
            start: 1,
            starts,
            length: ourLog.length,
            visibleLength: ourLog.length,
          };
          for (let seq = 1; seq <= theirLog.length; seq += 1) {
            const position = positionOf(logs.starts[theirs] as EpochStart[], seq);
            const found = comparePosition(log, position, DIGESTS);
            if (found === 'same') assert(seq <= shared);
            else if (found === 'behind') assert(seq > ourLog.length);
            else assert(shared < seq && found.from <= shared + 1 && found.reason === 'cut');
            counts[typeof found === 'string' ? found : 'cut'] += 1;
          }
        }
      }
    }
    assert(Math.min(counts.same, counts.behind, counts.cut) > 1000, JSON.stringify(counts));
  });
});
