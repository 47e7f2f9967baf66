/** Where the calls that build state begin on a trimmed log. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { createEvents } from '../../../../../harness/sdk/client/options/support.ts';
import { clientOf, seqsOf } from '../../../../../harness/sdk/client/support.ts';
import { startRecovered } from '../../../../../harness/support/nodes/local.ts';
import type { Entry, ReplicatedLogClient } from '../../../../../src/client.ts';

type Batches = AsyncIterable<{ entries: Entry[] }>;

const tags = ['paid'];
const CALLS: [string, string, (log: ReplicatedLogClient, options: object) => Batches][] = [
  ['readCurrent', 'TrimmedError', (log, options) => log.readCurrent({ tags, ...options })],
  ['tailBatches', 'LogResetError', (log, options) => log.tailBatches(options)],
  [
    'events.tailBatches',
    'LogResetError',
    (log, options) => createEvents(log).tailBatches({ tags, ...options }),
  ],
];

async function startTrimmed(t: TestContext) {
  const log = clientOf([await startRecovered(t, [])]);
  await log.append(Array(3).fill('{"type":"paid"}'), { tags });
  await log.trim(2);
  return log;
}

async function readFirstSeqs(batches: Batches) {
  for await (const { entries } of batches) return seqsOf(entries);
  return [];
}

for (const [call, name, read] of CALLS)
  describe(`${call} on a trimmed log`, () => {
    it('throws without a start', async (t) => {
      const reading = readFirstSeqs(read(await startTrimmed(t), {}));
      await assert.rejects(reading, {
        name: 'TrimmedError',
        start: 2,
        message: /seq 2\b.*allowTrimmed/,
      });
    });

    it('throws for a trimmed from, even with allowTrimmed', async (t) => {
      const reading = readFirstSeqs(read(await startTrimmed(t), { from: 1, allowTrimmed: true }));
      await assert.rejects(reading, { name });
    });

    for (const options of [{ allowTrimmed: true }, { from: 2 }, { last: 5 }])
      it(`yields the retained entries with ${JSON.stringify(options)}`, async (t) => {
        assert.deepEqual(await readFirstSeqs(read(await startTrimmed(t), options)), [2, 3]);
      });
  });
