/**
 * Every accepted append fits in a frame, in any configuration. This checks the inequality at
 * `frameLineBytesMax`.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import {
  appendBodyBytesMax,
  BATCH_MESSAGES_MAX,
  FRAME_LINE_BYTES_MAX,
  FRAME_MESSAGES_ACCEPTED_MAX,
  JSON_ESCAPE_FACTOR,
  MESSAGE_BYTES_CEILING,
  PEER_NAME_LENGTH_MAX,
} from '../../../../src/lib/protocol/limits.ts';
import { KeyIndex } from '../../../../src/lib/server/core/keys/idempotency.ts';
import { type EpochStart, WHOLE_LIST } from '../../../../src/lib/server/core/log/epochs.ts';
import { Log } from '../../../../src/lib/server/core/log/log.ts';
import { frameEnd } from '../../../../src/lib/server/core/replication/frame-end.ts';
import { FRAME_EPOCHS_MAX } from '../../../../src/lib/server/core/replication/outgoing-stream.ts';
import { BODIES_BYTES_MAX } from '../../../../src/lib/server/http/limits.ts';
import { FRAME_LINES_BYTES_MAX } from '../../../../src/lib/server/replication/limits.ts';
import { readAppend } from '../../../../src/lib/server/wire/append-body.ts';
import { encodeFrame, readFrame } from '../../../../src/lib/server/wire/frame.ts';

const LONGEST_KEY = '"'.repeat(255);
/**
 * Room in a frame for everything but messages and epochs: numbers, names, and the key and trace of
 * one append.
 */
const FRAME_OVERHEAD_BYTES = 16 * 1024;

/**
 * The maximum size of a frame line for this message size limit, in bytes. Every accepted append
 * must fit in a frame, so every valid configuration satisfies
 *
 *     frameLineBytesMax(MAX_MESSAGE_BYTES) <= FRAME_LINE_BYTES_MAX <= FRAME_LINES_BYTES_MAX
 *
 * An append that cannot be split (one message, or a batch with a key) may fill a frame by itself.
 * Its messages take no more bytes than in the request body, because the log stores JSON in its
 * shortest form. So do its tags, except that a seq precedes those of each message. Its key is
 * written once. The frame may also carry an epoch list with writer names of the maximum length.
 */
function frameLineBytesMax(messageBytesMax: number): number {
  const nameBytesMax = PEER_NAME_LENGTH_MAX * JSON_ESCAPE_FACTOR + '"",'.length;
  const epochBytesMax = '[281474976710656,9007199254740991],'.length + nameBytesMax;
  const tagSeqBytes = BATCH_MESSAGES_MAX * '"9007199254740991":'.length;
  const overhead = FRAME_OVERHEAD_BYTES + tagSeqBytes + FRAME_EPOCHS_MAX * epochBytesMax;
  return appendBodyBytesMax(messageBytesMax) + overhead;
}

const configured = fc.oneof(
  fc.constantFrom(1, 1024 * 1024, MESSAGE_BYTES_CEILING),
  fc.integer({ min: 1, max: MESSAGE_BYTES_CEILING }),
);

/** A list of `count` epochs, the last of which starts at `seq`. */
function epochsUpTo(seq: number, count: number, writer: string): EpochStart[] {
  return Array.from({ length: count }, (_, i) => {
    const epoch = 2 ** 48 - count + 1 + i;
    return { epoch, writer, firstSeq: i === 0 ? 1 : seq - count + 1 + i };
  });
}

/**
 * Appends this body with a key to an empty log, and encodes it as one frame with this epoch list.
 */
function frameOf(body: Uint8Array, messageBytesMax: number, name: string, epochs: EpochStart[]) {
  const { messages } = readAppend(body, messageBytesMax);
  const log = new Log();
  const keys = new KeyIndex();
  const texts = Buffer.from(messages.bytes).toString('latin1');
  log.append(messages, { epoch: 1, writer: name });
  const { length } = log;
  for (let seq = 1; seq <= length; seq += 1) keys.record(LONGEST_KEY, seq);
  assert.equal(frameEnd(log, keys, 1, length), length, 'a keyed append is one frame');
  const origin = { logId: name, epoch: 2 ** 48, writer: name };
  const frame = { ...origin, log, keys, from: 1, to: length, epochs, part: WHOLE_LIST };
  const line = Buffer.concat(encodeFrame(frame)).subarray(0, -1);
  return { texts, line, count: length };
}

describe('the largest append', () => {
  it('fits the frame limit and the memory budgets, for any MAX_MESSAGE_BYTES', async () => {
    await fc.assert(
      fc.property(configured, (messageBytesMax) => {
        assert(frameLineBytesMax(messageBytesMax) <= FRAME_LINE_BYTES_MAX);
        assert(appendBodyBytesMax(messageBytesMax) <= BODIES_BYTES_MAX);
        assert(appendBodyBytesMax(messageBytesMax) > 6 * messageBytesMax);
      }),
      { seed: 1 },
    );
    assert(FRAME_LINE_BYTES_MAX <= FRAME_LINES_BYTES_MAX);
    assert(BATCH_MESSAGES_MAX <= FRAME_MESSAGES_ACCEPTED_MAX);
  });

  const name = fc
    .string({ unit: 'binary', minLength: 1, maxLength: PEER_NAME_LENGTH_MAX })
    .map((text) => text.slice(0, PEER_NAME_LENGTH_MAX).toWellFormed());
  const text = fc.oneof(
    fc.string({ unit: 'binary' }).map((value) => JSON.stringify(value.toWellFormed())),
    fc.constantFrom('"\\u0041"', '"\\/"', '"\\u000a"', '"\\ud83d\\ude00"', '"\u007f"', '"\u2028"'),
    fc.integer({ min: 0, max: 300 }).map((length) => `"${'\\u0001'.repeat(length)}"`),
  );

  it('encodes to a line that exceeds its body by at most the reserved overhead', async () => {
    const overhead = frameLineBytesMax(1) - appendBodyBytesMax(1);
    await fc.assert(
      fc.property(
        fc.array(text, { minLength: 1, maxLength: 40 }),
        fc.constantFrom(',', ', ', ' ,\n'),
        name,
        fc.integer({ min: 0, max: FRAME_EPOCHS_MAX }),
        (texts, comma, names, count) => {
          const body = Buffer.from(`{"messages":[${texts.join(comma)}]}`);
          const bodyBytes = body.length;
          const epochs = epochsUpTo(count, count, names);
          const { line, texts: kept, count: length } = frameOf(body, 10_000, names, epochs);
          assert(line.length <= bodyBytes + overhead);
          const read = readFrame(line);
          assert.equal(Buffer.from(read.messages.bytes).toString('latin1'), kept);
          assert.deepEqual(read.epochs, count === 0 ? null : epochs);
          assert.equal(read.keys.length, length);
          assert(read.keys.every(([seq, key], i) => seq === i + 1 && key === LONGEST_KEY));
        },
      ),
      { numRuns: 200, seed: 1 },
    );
  });
});
