/** Every way to write a typed event rejects a dropped field and a lost value, and appends nothing. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { drain, PAID, PLACED, setUp } from '../../../../harness/sdk/events/support.ts';

type Events = Awaited<ReturnType<typeof setUp>>['events'];

const createOrders = (events: Events) =>
  events.entity({ tags: (id) => [`order:${id}`], initial: () => 0, evolve: (count) => count + 1 });

const WRITES: Record<string, (events: Events, bad: typeof PLACED) => Promise<unknown>> = {
  append: (events, bad) => events.append(bad),
  'a batch': (events, bad) => events.append([PAID, bad]),
  'encode, as for an outbox': (events, bad) => events.encode(bad),
  decide: (events, bad) => events.decide({ types: ['placed'] }, () => bad),
  'an entity': (events, bad) => createOrders(events).decide('o1', () => bad),
  'several entities': (events, bad) => createOrders(events).decideAcross(['o1', 'o2'], () => [bad]),
  'a schedule': (events, bad) =>
    events.schedule('ticks', { everyMs: 1000, since: new Date(0) }, () => bad),
};

for (const [fault, note, message] of [
  ['a field that its schema drops', 'text', /its schema drops.*: note/],
  ['a Set', new Set([1]), /has a Set.*: note/],
] as const) {
  const bad = { ...PLACED, note };

  describe(`an event with ${fault}`, () => {
    for (const [name, write] of Object.entries(WRITES)) {
      it(`is rejected by ${name}`, async (t) => {
        const { log, events } = await setUp(t);
        await assert.rejects(write(events, bad), { name: 'InvalidEventError', message });
        assert.equal((await log.read()).length, 0);
      });
    }

    for (const place of ['a handler', 'onFinalFailure']) {
      it(`makes a dead letter if ${place} emits it`, async (t) => {
        const { log, events } = await setUp(t);
        await events.append(PAID);
        const emitBad = ({ emit }: { emit(event: typeof PLACED): void }) => emit(bad);
        const isFinal = place === 'onFinalFailure';
        const options = { maxAttempts: 1, onWarning() {}, onError() {} };
        const onFinalFailure = isFinal ? emitBad : undefined;
        const paid = isFinal ? () => assert.fail('failed') : emitBad;
        await drain(log, (signal) =>
          events.work('jobs', { ...options, types: ['paid'], onFinalFailure, signal }, { paid }),
        );
        const [letter] = await log.deadLetters('jobs');
        assert.match(String(letter?.error), message);
        assert.equal((await log.read()).length, 1);
      });
    }
  });
}
