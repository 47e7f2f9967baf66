/** A call of `EventLog` throws for an option that it would ignore, before any request. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { createEvents } from '../../../../harness/sdk/client/options/support.ts';
import { fakeNode, rejectWith } from '../../../../harness/sdk/client/support.ts';
import { HOURLY } from '../../../../harness/sdk/events/schedule-support.ts';
import { drain, PAID, setUp } from '../../../../harness/sdk/events/support.ts';

const types = ['paid'];
const pay = () => PAID;
const TRAILING = /takes no options after its last argument/;

for (const [name, method, args, message] of [
  ['idempotencyKey', 'append', [PAID, { idempotencyKey: 'k' }], /its options are .*key/],
  ['an option of reads', 'append', [PAID, { types }], /no option 'types'/],
  ['a function as a value', 'append', [PAID, { expectedLength: () => 0 }], /got a function/],
  ['tags', 'encode', [PAID, { tags: ['a'] }], TRAILING],
  ['commandId', 'decide', [{ types, commandId: 'c' }, pay], /'commandId'; its options .*types/],
  ['commandId after its decider', 'decide', [{ types }, pay, { commandId: 'c' }], TRAILING],
  ['onInvalid', 'decide', [{ types, onInvalid() {} }, pay], /no option 'onInvalid'/],
  ['filter', 'readAll', [{ filter: ['a'] }], /'filter'; its options are .*onInvalid.*types/],
  ['an inherited filter', 'readAll', [Object.create({ filter: ['a'] })], /no option 'filter'/],
  ['type', 'tail', [{ type: 'paid' }], /'type'; its options are .*types/],
  ['limit', 'tailBatches', [{ limit: 5 }], /'limit'; its options are .*max/],
  ['retries', 'work', ['jobs', { types, retries: 1 }, {}], /its options are .*onFinalFailure/],
  ['a function as a value', 'work', ['jobs', { types, orderBy: pay }, {}], /got a function/],
  ['options after its handlers', 'work', ['jobs', { types }, {}, { maxAttempts: 1 }], TRAILING],
  ['an inherited cron', 'schedule', ['s', Object.create({ cron: '*' }), pay], /no option 'cron'/],
  ['options after build', 'schedule', ['s', HOURLY, pay, { missed: 'all' }], TRAILING],
] as const)
  it(`${method} throws for ${name}`, async (t) => {
    const { client, seen } = await fakeNode(t, rejectWith(400, 'bad-request'));
    const events = createEvents(client);
    const result = Reflect.apply(events[method], events, args);
    await assert.rejects(result.next?.() ?? result, { name: 'TypeError', message });
    assert.equal(seen.length, 0);
  });

it('emit throws for options, but not for the index of forEach', async (t) => {
  const { log, events } = await setUp(t);
  await events.append(PAID);
  let error: unknown;
  await drain(log, (signal) =>
    events.work(
      'jobs',
      { types: ['paid'], signal },
      {
        paid({ emit }) {
          [[], []].forEach(emit);
          try {
            Reflect.apply(emit, undefined, [[], { delayMs: 5 }]);
          } catch (thrown) {
            error = thrown;
          }
        },
      },
    ),
  );
  assert.match(String(error), TRAILING);
});
