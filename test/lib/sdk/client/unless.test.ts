/** Which messages an `unless` covers, before and after a trim. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { createEvents } from '../../../../harness/sdk/client/options/support.ts';
import { clientOf } from '../../../../harness/sdk/client/support.ts';
import { PAID } from '../../../../harness/sdk/events/support.ts';
import { startRecovered } from '../../../../harness/support/nodes/local.ts';
import { waitFor } from '../../../../harness/support/wait.ts';
import type { ReplicatedLogClient, Unless } from '../../../../src/client.ts';

const tags = ['name:ann'];
const CALLS = {
  client: (log: ReplicatedLogClient, unless: Unless) => log.append('ann', { tags, unless }),
  EventLog: (log: ReplicatedLogClient, unless: Unless) =>
    createEvents(log).append(PAID, { tags, unless }),
};

/** A log whose only match is trimmed. */
async function startTrimmed(t: TestContext) {
  const log = clientOf([await startRecovered(t, [])]);
  await log.append(['ann', 'other', 'job'], { tags: [tags, [], ['job']] });
  await log.trim(3);
  return log;
}

for (const [name, append] of Object.entries(CALLS))
  describe(`unless in the ${name}`, () => {
    for (const fields of [{}, { allowTrimmed: false }, { after: 0, allowTrimmed: true }])
      it(`throws a TypeError before any trim for ${JSON.stringify(fields)}`, async (t) => {
        const log = clientOf([await startRecovered(t, [])]);
        await assert.rejects(append(log, { tags, ...fields }), /^TypeError: unless needs exactly/);
        assert.equal((await log.read()).length, 0);
      });

    it('throws a TrimmedError for after: 0 on a trimmed log', async (t) => {
      const appending = append(await startTrimmed(t), { tags, after: 0 });
      await assert.rejects(appending, { name: 'TrimmedError', start: 3, message: /allowTrimmed/ });
    });

    it('throws a ConflictError for a trimmed position, which a new read replaces', async (t) => {
      const log = await startTrimmed(t);
      for (const after of [1, '0'])
        await assert.rejects(append(log, { tags, after }), {
          name: 'ConflictError',
          reason: 'trimmed',
        });
    });

    it('checks the retained messages with allowTrimmed', async (t) => {
      const log = await startTrimmed(t);
      await append(log, { tags, allowTrimmed: true });
      await assert.rejects(append(log, { tags, allowTrimmed: true }), { reason: 'match', seq: 4 });
    });
  });

for (const [fields, error] of [
  [{}, /unless needs exactly/],
  [{ after: 0 }, /trimmed before seq 3/],
] as const)
  it(`a result fails on a trimmed log if its unless has ${JSON.stringify(fields)}`, async (t) => {
    const log = await startTrimmed(t);
    const stop = new AbortController();
    const options = { tags: ['job'], maxAttempts: 1, signal: stop.signal, onError() {} };
    await log.createConsumer('c', { tags: ['job'] });
    const working = log.consume('c', options, () => ({
      message: 'ann',
      tags,
      unless: { tags, ...fields },
    }));
    await waitFor('a dead letter', async () => (await log.consumer('c')).dead === 1);
    stop.abort();
    await working;
    assert.match((await log.deadLetters('c'))[0]?.error ?? '', error);
    assert.equal((await log.read()).length, 3);
  });
