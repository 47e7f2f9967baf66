import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Dice, seeds, textOf } from '../../../../harness/server/support.ts';
import { FRAME_JOINED_BYTES_MAX } from '../../../../src/lib/protocol/limits.ts';
import { keyGenerator } from '../../../../src/lib/sdk/client/append/idempotency-key.ts';
import { KeyIndex } from '../../../../src/lib/server/core/keys/idempotency.ts';
import { type EpochStart, WHOLE_LIST } from '../../../../src/lib/server/core/log/epochs.ts';
import { Log } from '../../../../src/lib/server/core/log/log.ts';
import { packMessages } from '../../../../src/lib/server/core/log/messages.ts';
import type { OutgoingFrame } from '../../../../src/lib/server/core/rpc.ts';
import { parseJson } from '../../../../src/lib/server/wire/fields.ts';
import { encodeFrame, parseFrame } from '../../../../src/lib/server/wire/frame.ts';

/** A minimal frame with the first message of a log of these messages. */
function frameOf(messages: readonly string[]) {
  const log = new Log();
  const keys = new KeyIndex();
  log.append(packMessages(messages), { epoch: 1, writer: '' });
  const origin = { logId: 'L', epoch: 1, writer: '' };
  return { ...origin, epochs: null, part: WHOLE_LIST, log, keys, from: 1, to: 1 };
}

describe('encodeFrame', () => {
  const usual = frameOf(['a', 'b"', 'c']);
  usual.keys.record('client-key', 3);
  const unnamed = { epoch: 1, writer: '', firstSeq: 1 };
  const named = { epoch: 3, writer: 'W', firstSeq: 60 };
  const header = { epoch: 3, writer: 'W', bootId: 'B', completeFrom: 0, committed: 7 };
  const part = { offset: 6, hasMore: true, start: 3 };
  const table: [what: string, frame: Partial<OutgoingFrame>, line: string][] = [
    ['only the required fields', {}, '"epoch":1,"from":1,"messages":["a"]'],
    [
      'all optional fields',
      { ...header, from: 2, to: 3, epochs: [unnamed, named] },
      '"epoch":3,"writer":"W","bootId":"B","completeFrom":0,"committed":7,"from":2,' +
        '"epochs":[[1,1],[3,60]],"writers":[null,"W"],"messages":["b\\"","c"],"keys":{"3":"client-key"}',
    ],
    [
      'a part of an epoch list as epochsPart',
      { to: 0, epochs: [named], part },
      '"epoch":1,"from":1,"epochsPart":[[3,60]],"writers":["W"],"epochsOffset":6,"epochsMore":true,"epochsStart":3,"messages":[]',
    ],
  ];
  for (const [what, frame, line] of table) {
    it(`writes ${what}`, () => {
      const written = Buffer.concat(encodeFrame({ ...usual, ...frame }));
      assert.equal(textOf(written), `{"logId":"L",${line}}\n`);
    });
  }

  it('copies a small frame into one chunk, but not the messages of a large frame', () => {
    const text = 'x'.repeat(FRAME_JOINED_BYTES_MAX / 2);
    const frame = frameOf(['a', text, text]);
    assert.equal(encodeFrame({ ...frame, to: 2 }).length, 1);
    const [, slice] = encodeFrame({ ...frame, from: 2, to: 3 });
    assert.equal(slice?.buffer, frame.log.slices(2, 3)[0]?.buffer);
  });

  it('writes no key in an empty frame when the log starts within a keyed append', () => {
    const frame = frameOf(['a', 'b', 'c']);
    for (const seq of [1, 2, 3]) frame.keys.record('k', seq);
    frame.log.trim(3);
    frame.keys.trim(3);
    const line = Buffer.concat(encodeFrame({ ...frame, from: 3, to: 2 }));
    assert.deepEqual(parseFrame(parseJson(line)).keys, []);
  });

  it('writes keys as JSON.stringify does: ranges of UUIDs, batches, escapes and large seqs', () => {
    for (const start of [1, 995, 2 ** 32 - 9, 2 ** 53 - 4000]) {
      const frame = frameOf(['a']);
      frame.log.restart({ start, epochs: [] });
      frame.log.append(packMessages(Array(3003).fill('a')), { epoch: 1, writer: '' });
      const newKey = keyGenerator(8);
      const members: string[] = [];
      let seq = start;
      for (; seq < start + 3000; seq += 1) {
        const key = seq % 50 === 0 ? `${seq}`.padEnd(255, '"\\') : newKey();
        frame.keys.record(key, seq);
        members.push(`"${seq}":${JSON.stringify(key)}`);
      }
      const batch = newKey();
      for (const offset of [0, 1, 2]) frame.keys.record(batch, seq + offset);
      members.push(`"${seq}-${seq + 2}":"${batch}"`);
      const line = textOf(Buffer.concat(encodeFrame({ ...frame, from: start + 3, to: seq + 2 })));
      assert.equal(line.slice(line.indexOf(']')), `],"keys":{${members.slice(3)}}}\n`);
    }
  });

  it('writes trimmedTime only together with the epoch list', () => {
    const frame = frameOf(['a']);
    frame.log.restart({ start: 3, epochs: [], trimmedTime: 9 });
    const read = (changes: Partial<OutgoingFrame>) => {
      const line = encodeFrame({ ...frame, ...changes, from: 3, to: 2 });
      return parseFrame(parseJson(Buffer.concat(line))).trimmedTime;
    };
    assert.deepEqual([read({}), read({ epochs: [unnamed] })], [undefined, 9]);
  });

  it('round-trips through parseFrame, for 200 random logs', () => {
    for (const seed of seeds(200)) {
      const dice = new Dice(seed);
      const messages = dice.list(dice.integer(1, 20), () => dice.text(8));
      const { log, keys } = frameOf(messages);
      for (const index of messages.keys()) {
        if (dice.chance(0.3)) keys.record(`key "${index}"`, index + 1);
      }
      const from = dice.integer(1, messages.length);
      const to = dice.integer(from, messages.length);
      const header = {
        logId: 'L',
        epoch: 9,
        writer: dice.pick(['', 'W']),
        ...dice.pick([{}, { bootId: 'B "1"' }, { bootId: 'B', completeFrom: dice.integer(0, 9) }]),
        ...dice.pick([{}, { committed: dice.integer(0, 9) }]),
        epochs: dice.pick([null, randomStarts(dice)]),
        from,
      };
      const line = Buffer.concat(encodeFrame({ ...header, part: WHOLE_LIST, log, keys, to }));
      assert.equal(line.indexOf(0x0a), line.length - 1, 'one line');
      const sent = packMessages(messages.slice(from - 1, to));
      const expected = { ...header, messages: sent, keys: keys.within(from, to) };
      assert.deepEqual(parseFrame(parseJson(line)), expected);
    }
  });
});

function randomStarts(dice: Dice): EpochStart[] {
  let start: EpochStart = { epoch: 1, writer: 'A', firstSeq: 1 };
  return dice.list(dice.integer(1, 5), () => {
    const before = start;
    const { epoch, writer } = before;
    const firstSeq = before.firstSeq + dice.integer(1, 9);
    // Sometimes one epoch has two writers, as when two masters chose the same epoch.
    start =
      writer === 'A' && dice.chance(0.3)
        ? { firstSeq, epoch, writer: 'B' }
        : { firstSeq, epoch: epoch + 1, writer: dice.pick(['', 'A', 'B']) };
    return before;
  });
}
