import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Log } from '../../../../src/lib/server/core/log/log.ts';
import {
  comparePosition,
  type LogPosition,
} from '../../../../src/lib/server/core/log/log-position.ts';
import { packMessages } from '../../../../src/lib/server/core/log/messages.ts';
import {
  buildEventId,
  ID_DIGESTS,
  parseEventId,
} from '../../../../src/lib/server/wire/event-id.ts';

/** A log with two entries from each writer, each in its own epoch. A writer's name may be empty. */
function logOf(...writers: string[]): Log {
  const log = new Log();
  for (const [index, writer] of writers.entries()) {
    log.append(packMessages(['a', 'b']), { epoch: index + 1, writer });
  }
  return log;
}

const textAt = (log: Log, seq: number, logId = 'L') =>
  `${seq}${buildEventId({ log, logId }, seq).rest}`;

describe('an event id', () => {
  it('encodes the seq, the log and the ballots, and parses back', () => {
    const log = logOf('one', '', 'two');
    const [one, two] = ['one', 'two'].map(ID_DIGESTS.writer);
    const origins = [
      { epoch: 1, writer: one, firstSeq: 1, previous: { epoch: 0, writer: '' } },
      { epoch: 2, writer: '', firstSeq: 3, previous: { epoch: 1, writer: one } },
      { epoch: 3, writer: two, firstSeq: 5, previous: { epoch: 2, writer: '' } },
    ];
    for (const seq of [1, 2, 3, 4, 5, 6]) {
      const text = textAt(log, seq, 'Löwe\n');
      assert.match(text, /^[\x21-\x7e]+$/, 'it is valid in a header and in an SSE line');
      const position = parseEventId(text) as LogPosition;
      const compared = {
        logId: 'Löwe\n',
        start: 1,
        starts: log.epochs,
        length: 6,
        visibleLength: 6,
      };
      assert.equal(comparePosition(compared, position, ID_DIGESTS), 'same');
      const origin = origins[Math.ceil(seq / 2) - 1];
      assert.deepEqual(position, { seq, log: ID_DIGESTS.log('Löwe\n'), ...origin });
    }
  });

  it('differs only in the seq among the entries of one ballot', () => {
    const log = logOf('one', 'two');
    const lasts = [1, 2, 3, 4].map((seq) => buildEventId({ log, logId: 'L' }, seq).last);
    assert.deepEqual(lasts, [2, 2, Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY]);
    assert.equal(
      buildEventId({ log, logId: 'L' }, 3).rest,
      buildEventId({ log, logId: 'L' }, 4).rest,
    );
  });

  it('is unique among 3000 logs and 3000 writers', () => {
    const ids = new Set<string>();
    for (let i = 0; i < 3000; i += 1) {
      ids.add(textAt(logOf('one'), 1, `log ${i}`)).add(textAt(logOf(`writer ${i}`), 1));
    }
    assert.equal(ids.size, 6000);
  });

  it('that is a bare seq resumes at the next seq', () => {
    assert.deepEqual(['0', '7', '0012'].map(parseEventId), [1, 8, 13]);
  });

  const good = textAt(logOf('one', 'two'), 3);
  const invalid = [
    ...['', 'x', '-1', '1.5', '9007199254740991', '3-', `${good} `, `${good}-`, `x${good}`],
    ...[good.slice(1), good.replace('3-', '2-'), good.replace('.3.', '.0.')],
    ...[good.replace('.3.', '..'), good.replace(/\.[^.]*$/, '')],
    good.replace(/\.[\w-]{5}\./, '.four.'),
  ];
  for (const text of invalid) {
    it(`is rejected if it is ${JSON.stringify(text)}`, () => {
      assert.throws(() => parseEventId(text), { problem: 'bad-range' });
    });
  }
});
