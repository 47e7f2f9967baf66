/** The effect of each option and default of `decide`, in the client and in `EventLog`. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { tags } from '../../../../../harness/sdk/client/decide/support.ts';
import { startWithLag } from '../../../../../harness/sdk/client/layouts.ts';
import { clientOf, disableHedging } from '../../../../../harness/sdk/client/support.ts';
import { setFaults } from '../../../../../harness/support/http/client.ts';
import { startCluster, startRecovered } from '../../../../../harness/support/nodes/local.ts';
import { NEVER_MS } from '../../../../../harness/support/time.ts';
import { DEADLINE_MS } from '../../../../../harness/support/wait.ts';
import type { DecideOptions, ReplicatedLogClient } from '../../../../../src/client.ts';
import { EventLog, event } from '../../../../../src/events.ts';

const PAID = { type: 'paid' } as const;
const message = JSON.stringify(PAID);

type Options = Omit<DecideOptions, 'tags'>;
/** Gets the number of matches. A truthy result appends a message. */
type Rule = (count: number) => unknown;

const CALLS = {
  client: (log: ReplicatedLogClient, options: Options, rule: Rule = () => true) =>
    log.decide({ tags, ...options }, async ({ length }) =>
      (await rule(length)) ? { message, tags } : null,
    ),
  EventLog: (log: ReplicatedLogClient, options: Options, rule: Rule = () => true) =>
    new EventLog(log, { paid: event(() => tags) }).decide(
      { tags, ...options },
      async ({ length }) => ((await rule(length)) ? PAID : null),
    ),
};

for (const [name, decide] of Object.entries(CALLS)) {
  async function listCounts(log: ReplicatedLogClient, options: Options) {
    const counts: number[] = [];
    await decide(log, options, (count) => void counts.push(count));
    return counts;
  }

  describe(`decide of the ${name}`, () => {
    for (const [readConcern, counts] of [
      [undefined, [0, 1]],
      ['majority', [0]],
      ['linearizable', [1]],
    ] as const) {
      it(`sees ${counts.join(', then ')} of 1 matches at a stale node with readConcern ${readConcern}`, async (t) => {
        const { master, nodes } = await startWithLag(t, 'fixed', NEVER_MS);
        await clientOf([master]).append([message, message], { tags: [tags, ['other']] });
        disableHedging(t);
        assert.deepEqual(await listCounts(clientOf(nodes), { readConcern }), counts);
      });
    }

    it("sees the client's own append in its first run", async (t) => {
      const { master, s1 } = await startCluster(t, { count: 1 });
      await setFaults(s1, { delayMs: 300 });
      const log = clientOf([master]);
      await log.append(message, { tags, w: 1 });
      assert.deepEqual(await listCounts(log, {}), [1]);
    });

    it('waits for w, by default for DEFAULT_W', async (t) => {
      const log = clientOf((await startWithLag(t, 'fixed', 50)).nodes);
      assert.equal((await decide(log, { w: 3 }))?.acked.length, 3);
      assert.equal((await decide(log, {}))?.w, 2);
    });

    it('returns a pending receipt after waitMs', async (t) => {
      const log = clientOf((await startWithLag(t, 'fixed', NEVER_MS)).nodes);
      const signal = AbortSignal.timeout(DEADLINE_MS);
      assert.equal((await decide(log, { w: 3, waitMs: 0, signal }))?.status, 'pending');
    });

    it('de-duplicates the append of a repeated key, but runs the decider again', async (t) => {
      const log = clientOf([await startRecovered(t, [])]);
      await decide(log, { key: 'k' });
      assert.equal((await decide(log, { key: 'k' }))?.isDuplicate, true);
      assert.equal(await decide(log, { key: 'k' }, (count) => count === 0), null);
    });

    it('throws the conflict of attempt maxAttempts', async (t) => {
      const log = clientOf([await startRecovered(t, [])]);
      const interfere: Rule = (count) => count > 2 || log.append(message, { tags });
      await assert.rejects(decide(log, { maxAttempts: 2 }, interfere), { reason: 'match', seq: 2 });
    });

    it('rejects when its signal aborts during the wait for w', async (t) => {
      const { master } = await startWithLag(t, 'fixed', NEVER_MS);
      const log = clientOf([master]);
      const end = new AbortController();
      const deciding = decide(log, { w: 3, waitMs: DEADLINE_MS, signal: end.signal });
      await log.read({ minSeq: 1, waitMs: DEADLINE_MS });
      end.abort(new Error('enough'));
      await assert.rejects(deciding, /enough/);
    });

    it('throws on a trimmed log before its decider runs, unless allowTrimmed', async (t) => {
      const log = clientOf([await startRecovered(t, [])]);
      await log.append([message, message], { tags });
      await log.trim(2);
      await assert.rejects(
        decide(log, {}, () => assert.fail()),
        {
          name: 'TrimmedError',
          start: 2,
          message: /trimmed before seq 2\b.*allowTrimmed/,
        },
      );
      assert.deepEqual(await listCounts(log, { allowTrimmed: true }), [1]);
    });

    for (const [outcome, appends] of [
      ['a null', false],
      ['a conflict', true],
    ] as const)
      for (const before of [2, 4])
        it(`throws if the log is trimmed before seq ${before} during ${outcome}`, async (t) => {
          const log = clientOf([await startRecovered(t, [])]);
          await log.append(message, { tags });
          const rule = t.mock.fn(async () => {
            await log.append([message, message], { tags });
            await log.trim(before);
            return appends;
          });
          await assert.rejects(decide(log, {}, rule), { start: before, message: /allowTrimmed/ });
          assert.equal(rule.mock.callCount(), 1);
        });
  });
}

it('a decision with an unknown field throws, and appends nothing', async (t) => {
  const log = clientOf([await startRecovered(t, [])]);
  await assert.rejects(
    log.decide({ tags }, () => ({ message, tag: tags })),
    /^TypeError: a decision has no field 'tag'; its fields are message, messages, tags/,
  );
  assert.equal((await log.read()).length, 0);
});
