/** A decision must match its own filter, so that the next one sees it. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { clientOf } from '../../../../../harness/sdk/client/support.ts';
import { startRecovered } from '../../../../../harness/support/nodes/local.ts';
import { EventLog, event } from '../../../../../src/events.ts';

const OUTSIDE = /^TypeError: .*no message of the decision matches/;

for (const [name, tags] of [
  ['no tags', undefined],
  ['other tags', ['A', 'b']],
  ['a part of an alternative', ['a']],
  ['an alternative spread over two messages', [['a'], ['b']]],
] as const)
  it(`throws for a decision with ${name}, and appends nothing`, async (t) => {
    const log = clientOf([await startRecovered(t, [])]);
    const deciding = log.decide({ tags: [['a', 'b'], ['c']] }, () => ({
      messages: ['1', '2'],
      tags,
    }));
    await assert.rejects(deciding, OUTSIDE);
    assert.equal((await log.read()).length, 0);
  });

it('appends a batch in which one message matches one alternative', async (t) => {
  const log = clientOf([await startRecovered(t, [])]);
  const decision = { messages: ['1', '2'], tags: [[], ['c', 'd']] };
  assert.equal((await log.decide({ tags: [['a', 'b'], ['c']] }, () => decision))?.count, 2);
});

const DEFINITIONS = { priced: event(() => ['product:p']), ordered: event(() => ['product:p']) };
const order = () => ({ type: 'ordered' }) as const;

for (const filter of [
  { tags: ['product:P'] },
  { tags: ['product:P'], types: ['ordered'] },
] as const)
  it(`EventLog throws for an event outside its ${Object.keys(filter).join(' and ')}`, async (t) => {
    const events = new EventLog(clientOf([await startRecovered(t, [])]), DEFINITIONS);
    await assert.rejects(events.decide(filter, order), OUTSIDE);
  });

for (const filter of [{ types: ['priced'] }, { tags: ['product:p'], types: ['priced'] }] as const)
  it(`EventLog appends another type than those of ${JSON.stringify(filter)}`, async (t) => {
    const events = new EventLog(clientOf([await startRecovered(t, [])]), DEFINITIONS);
    assert.equal((await events.decide(filter, order))?.seq, 1);
  });
