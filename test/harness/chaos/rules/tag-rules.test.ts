/** Handcrafted histories with tags, each with the violations that the checker must report. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  type Append,
  emptyHistory,
  type FilteredRead,
  type History,
  type TaggedEntry,
} from '../../../../harness/chaos/history.ts';
import { check } from '../../../../harness/chaos/rules/checker.ts';

const A1 = { seq: 1, text: 'a1', tags: ['a'] };
const B = { seq: 2, text: 'b', tags: ['b'] };
const AB = { seq: 3, text: 'ab', tags: ['a', 'b'] };
const LOG = [A1, B, AB];

/** A history whose log has these entries, each acknowledged at 100 ms. */
function historyOf(entries: readonly (TaggedEntry & Pick<Append, 'unless'>)[]): History {
  const history = emptyHistory('disk', ['m'], 'm');
  for (const { seq, text, tags, ...unless } of entries) {
    const by = { epoch: 1, acked: ['m'], pending: [], node: 'm', incarnation: 1 };
    const receipts = [{ status: 201, seq, count: 1, at: 100, ...by }];
    const request = { key: text, texts: [text], tags: [tags], w: 1, ...unless };
    history.appends.push({ ...request, firstSentAt: 0, receipts, outcome: 'acknowledged' });
  }
  history.final.set(
    'm',
    entries.map(({ text }) => text),
  );
  return history;
}

const namesOf = (history: History) => check(history).map(({ name }) => name);

describe('the rule for filtered reads', () => {
  const WRONG = ['wrong filtered read'];
  const cases: [string, Partial<FilteredRead>, string[]][] = [
    ['accepts all matches', {}, []],
    ['accepts all tags of an alternative', { filter: [['a', 'b']], found: [AB] }, []],
    ['accepts any alternative', { filter: [['a'], ['b']], found: LOG }, []],
    ['accepts the newest match for last=1', { isLast: true, count: 1, found: [AB] }, []],
    ['rejects a missing match', { found: [AB] }, WRONG],
    ['rejects an entry that does not match', { found: LOG }, WRONG],
    ['rejects matches out of order', { found: [AB, A1] }, WRONG],
    ['rejects a match at another seq', { found: [A1, { ...AB, seq: 2 }] }, WRONG],
    ['rejects an older match for last=1', { isLast: true, count: 1, found: [A1] }, WRONG],
    ['rejects more matches than the limit', { count: 1 }, WRONG],
    ['rejects a position after a match that was left out', { count: 1, found: [A1] }, WRONG],
    [
      'rejects an entry that has lost its tags',
      { found: [], all: [{ ...A1, tags: [] }] },
      ['changed tags'],
    ],
  ];
  for (const [name, changes, expected] of cases) {
    it(name, () => {
      const history = historyOf(LOG);
      const query = { node: 'm', filter: [['a']], isLast: false, count: 10 };
      history.filteredReads.push({ ...query, found: [A1, AB], all: LOG, ...changes });
      assert.deepEqual(namesOf(history), expected);
    });
  }
});

describe('the rule for conditional appends', () => {
  const VIOLATED = ['violated condition'];
  const tags = [['a']];
  const cases: [string, NonNullable<Append['unless']>, string[], trimmedAt?: number][] = [
    ['accepts a match up to a seq', { tags, after: 1 }, []],
    ['accepts a match up to a position', { tags, after: '1.log', seen: A1 }, []],
    ['accepts a filter that only the append itself matches', { tags: [['a', 'b']] }, []],
    ['accepts a name that may have been trimmed', { tags }, [], 50],
    ['rejects a match after a seq', { tags, after: 0 }, VIOLATED],
    ['rejects a match after a position', { tags: [['c'], ['b']], after: '1.log' }, VIOLATED],
    ['rejects a trimmed match after a seq', { tags, after: 0 }, VIOLATED, 50],
    ['rejects a name that is taken', { tags }, VIOLATED],
    ['rejects a name that was trimmed only later', { tags }, VIOLATED, 150],
    [
      'rejects a position in a log that was replaced',
      { tags, after: '1.log', seen: { ...A1, text: 'lost' } },
      VIOLATED,
    ],
  ];
  for (const [name, unless, expected, trimmedAt] of cases) {
    it(name, () => {
      const history = historyOf([A1, B, { ...AB, unless }]);
      if (trimmedAt) history.trims.push({ sentAt: trimmedAt, before: 2, isDone: true });
      assert.deepEqual(namesOf(history), expected);
    });
  }

  it('counts an append that got a conflict as finished', () => {
    const history = historyOf(LOG);
    const request = { key: 'k', texts: ['late'], w: 1, unless: { tags } };
    history.appends.push({ ...request, firstSentAt: 0, receipts: [], outcome: 'conflict' });
    assert.deepEqual(namesOf(history), []);
  });
});
