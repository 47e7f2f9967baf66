/** A decision that appends nothing is confirmed, because its node may lag. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import {
  interceptConfirmations,
  joinMessages,
  recordWarnings,
  tags,
} from '../../../../../harness/sdk/client/decide/support.ts';
import { MASTER_KINDS, startWithLag } from '../../../../../harness/sdk/client/layouts.ts';
import { clientOf, disableHedging, rejectWith } from '../../../../../harness/sdk/client/support.ts';
import { startRecovered } from '../../../../../harness/support/nodes/local.ts';
import { holdTimers, NEVER_MS } from '../../../../../harness/support/time.ts';
import { DEADLINE_MS } from '../../../../../harness/support/wait.ts';

const NO_FUNDS = new Error('no funds');
const REJECTIONS = {
  null: () => null,
  throw: () => {
    throw NO_FUNDS;
  },
  'rejected promise': () => Promise.reject(NO_FUNDS),
};

for (const kind of MASTER_KINDS) {
  for (const [name, reject] of Object.entries(REJECTIONS)) {
    it(`decides again after a ${name} on a stale history, with the ${kind} master`, async (t) => {
      const { master, nodes } = await startWithLag(t, kind, NEVER_MS);
      await clientOf([master]).append('top-up', { tags });
      const receipt = await clientOf(nodes).decide({ tags }, (entries) =>
        entries.length > 0 ? { message: 'charge', tags } : reject(),
      );
      assert.equal(receipt?.seq, 2);
    });
  }
}

describe('the confirmation of a decision', () => {
  for (const [tag, expected] of [
    ['other', ['first']],
    ['wallet:1', ['first', 'first,next']],
  ] as const) {
    it(`makes ${expected.length} runs of a decider while messages tagged ${tag} keep arriving`, async (t) => {
      const client = clientOf([await startRecovered(t, [])]);
      await client.append('first', { tags });
      const seen: string[] = [];
      await client.decide({ tags, maxAttempts: 1 }, async (entries) => {
        seen.push(joinMessages(entries));
        await client.append('next', { tags: [tag] });
        return null;
      });
      assert.deepEqual(seen, expected);
    });
  }

  it("does not wait at a lagging member, even before the client's first append", async (t) => {
    const { master, lagging, inSync } = await startWithLag(t, 'elected', NEVER_MS);
    const respond = t.mock.fn(rejectWith(503, 'not-linearizable'));
    const proxy = await interceptConfirmations(t, lagging, respond);
    holdTimers(t, 200); // The limit of the search for the master.
    await clientOf([proxy, master, inSync]).decide({ tags }, () => null);
    assert.equal(respond.mock.callCount(), 0);
  });

  it('leaves later reads at the preferred secondary', async (t) => {
    const { master, nodes } = await startWithLag(t, 'fixed', NEVER_MS);
    await clientOf([master]).append('top-up', { tags });
    disableHedging(t);
    const client = clientOf(nodes);
    await client.decide({ tags }, () => null);
    assert.equal((await client.read()).length, 0);
  });
});

describe('a decision that no node confirms', () => {
  async function startHanging(t: TestContext, onConfirmation: () => void) {
    const proxy = await interceptConfirmations(t, await startRecovered(t, []), onConfirmation);
    return clientOf([proxy], { timeoutMs: NEVER_MS });
  }

  it('returns its null after 5 s, with a warning', async (t) => {
    const warnings = recordWarnings(t);
    const client = await startHanging(t, () => expire());
    const expire = holdTimers(t, 5000);
    assert.equal(await client.decide({ tags }, () => null), null);
    assert.match(warnings.join(), /could not confirm .* timed out after 5000 ms/);
  });

  it('returns its null after 5 s if the response stalls after its headers', async (t) => {
    const master = await startRecovered(t, []);
    await clientOf([master]).append('a', { tags });
    const proxy = await interceptConfirmations(t, master, (res) => {
      res.writeHead(200, { 'log-length': 2, 'log-epoch': 1, 'log-position': 2 }).flushHeaders();
      setTimeout(expire, 200);
    });
    const expire = holdTimers(t, 5000);
    const warnings = recordWarnings(t);
    const signal = AbortSignal.timeout(DEADLINE_MS);
    await clientOf([proxy], { timeoutMs: NEVER_MS }).decide({ tags, signal }, () => null);
    assert.match(warnings.join(), /timed out after 5000 ms/);
  });

  it("throws the decider's error when the time limit of its signal passes", async (t) => {
    const warnings = recordWarnings(t);
    const end = new AbortController();
    const client = await startHanging(t, () => end.abort(new DOMException('late', 'TimeoutError')));
    await assert.rejects(client.decide({ tags, signal: end.signal }, REJECTIONS.throw), NO_FUNDS);
    assert.equal(warnings.length, 1);
  });

  it('rejects with the reason of any other abort', async (t) => {
    const end = new AbortController();
    const client = await startHanging(t, () => end.abort(new Error('stopping')));
    await assert.rejects(
      client.decide({ tags, signal: end.signal }, () => null),
      /stopping/,
    );
  });

  it('returns its null although onRetry throws, and warns once for each outage', async (t) => {
    const warnings = recordWarnings(t);
    const master = await startRecovered(t, []);
    const proxy = await interceptConfirmations(t, master, rejectWith(503, 'not-linearizable'));
    const client = clientOf([proxy], { onRetry: REJECTIONS.throw });
    const counts: number[] = [];
    for (proxy.isActive of [true, true, false, true]) {
      assert.equal(await client.decide({ tags }, () => null), null);
      counts.push(warnings.length);
    }
    assert.deepEqual(counts, [1, 1, 1, 2]);
  });

  it("returns its null with a warning if nodes has only a fixed master's secondary", async (t) => {
    const warnings = recordWarnings(t);
    const { inSync } = await startWithLag(t, 'fixed', 0);
    assert.equal(await clientOf([inSync]).decide({ tags }, () => null), null);
    assert.match(warnings.join(), /send this read to the master/);
  });
});
