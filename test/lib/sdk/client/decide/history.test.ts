/** What a decision reads when it starts over, and its warning after many conflicts. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  joinMessages,
  listReadStarts,
  recordWarnings,
  tags,
} from '../../../../../harness/sdk/client/decide/support.ts';
import { startWithLag } from '../../../../../harness/sdk/client/layouts.ts';
import { clientOf, disableHedging } from '../../../../../harness/sdk/client/support.ts';
import { startProxy } from '../../../../../harness/support/http/http-proxy.ts';
import { startElected, startRecovered } from '../../../../../harness/support/nodes/local.ts';
import { NEVER_MS } from '../../../../../harness/support/time.ts';
import type { Entry, ReplicatedLogClient } from '../../../../../src/client.ts';
import { continuesPosition } from '../../../../../src/lib/protocol/reads/event-id-format.ts';

/** Returns the history of each run of a decider, which calls `interfere` in its first. */
async function listRuns(
  client: ReplicatedLogClient,
  interfere: (entries: Entry[]) => unknown,
  decision: { message: string; tags: readonly string[] } | null = { message: 'decided', tags },
) {
  const seen: string[] = [];
  await client.decide({ tags, allowTrimmed: true }, async (entries) => {
    if (seen.push(joinMessages(entries)) === 1) await interfere(entries);
    return decision;
  });
  return seen;
}

describe('a decision that starts over', () => {
  it('reads only the new matches', async (t) => {
    const proxy = await startProxy(t, await startRecovered(t, []));
    const client = clientOf([proxy]);
    await client.append(['a', 'b'], { tags });
    assert.deepEqual(await listRuns(client, () => client.append('c', { tags })), ['a,b', 'a,b,c']);
    assert.deepEqual(listReadStarts(proxy), [0, 3]);
  });

  it('reads at the master', async (t) => {
    const { master, lagging } = await startWithLag(t, 'fixed', NEVER_MS);
    await clientOf([master]).append('a', { tags });
    const proxy = await startProxy(t, lagging);
    disableHedging(t);
    assert.deepEqual(await listRuns(clientOf([proxy, master]), () => {}), ['', 'a']);
    assert.deepEqual(listReadStarts(proxy), [0]);
  });

  it('is unaffected by changes that its decider has made to the entries', async (t) => {
    const client = clientOf([await startRecovered(t, [])]);
    await client.append(['a', 'b'], { tags });
    const seen: Entry[][] = [];
    await client.decide({ tags }, async (entries) => {
      if (seen.push(structuredClone(entries)) === 1) await client.append('c', { tags });
      for (const entry of entries.reverse())
        Object.assign(entry, { message: (entry.tags as string[]).pop() });
      return { message: 'decided', tags };
    });
    assert.deepEqual(seen[1]?.slice(0, 2), seen[0]);
  });

  for (const [before, retained] of [
    [2, 'b,c,d'],
    [4, 'd'],
  ] as const) {
    it(`gets the retained matches after a trim before seq ${before}`, async (t) => {
      const client = clientOf([await startRecovered(t, [])]);
      await client.append(['a', 'b'], { tags });
      const trim = () => client.append(['c', 'd'], { tags }).then(() => client.trim(before));
      assert.deepEqual(await listRuns(client, trim), ['a,b', retained]);
    });
  }

  for (const decision of [null, { message: 'decided', tags }]) {
    it(`drops the matches of a replaced log after ${JSON.stringify(decision)}`, async (t) => {
      const nodes = [await startRecovered(t, []), await startRecovered(t, [])];
      for (const [at, node] of nodes.entries())
        await clientOf([node]).append(`log ${at}`, { tags });
      const proxy = await startProxy(t, (path) => nodes[0]?.url + path);
      assert.deepEqual(await listRuns(clientOf([proxy]), () => nodes.shift(), decision), [
        'log 0',
        'log 1',
      ]);
    });
  }
});

it('a failover alone does not repeat a decider that returned null', async (t) => {
  const [members] = await startElected(t);
  const client = clientOf(members.nodes);
  await client.append('a', { tags });
  const failOver = () => members.changeMaster().then(() => client.append('other'));
  assert.deepEqual(await listRuns(client, failOver, null), ['a']);
});

it('a position is continued only by a later one of a log that has its entry', () => {
  const earlier = '5-AAAAAAAA.2.aaaaa.3.1.bbbbb';
  const cases = {
    [earlier]: true,
    '9-AAAAAAAA.2.aaaaa.3.1.bbbbb': true,
    '4-AAAAAAAA.2.aaaaa.3.1.bbbbb': false,
    '9-BBBBBBBB.2.aaaaa.3.1.bbbbb': false,
    '9-AAAAAAAA.2.ccccc.3.1.bbbbb': false,
    '9-AAAAAAAA.3.ccccc.6.2.aaaaa': true,
    '9-AAAAAAAA.3.ccccc.6.2.ddddd': false,
    '9-AAAAAAAA.3.ccccc.5.2.aaaaa': false,
  };
  for (const [later, expected] of Object.entries(cases))
    assert.equal(continuesPosition(later, earlier), expected, later);
  assert.equal(continuesPosition('9', '5'), false);
});

it('a decision warns once, at its tenth conflict', async (t) => {
  const warnings = recordWarnings(t);
  const client = clientOf([await startRecovered(t, [])], { backoffMaxMs: 5, onRetry() {} });
  await client.decide({ tags }, async (entries) => {
    if (entries.length < 12) await client.append('rival', { tags });
    return { message: 'decided', tags };
  });
  assert.equal(warnings.length, 1);
  assert.match(warnings.join(), /after 10 conflicts, the last with seq 10\./);
});
