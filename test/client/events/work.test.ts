/** `events.work`: dispatch by type, results, the signal, and invalid arguments. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { drain, listEvents, MAILED, PAID, PLACED, setUp } from './support.ts';

test('calls the handler of each type', async (t) => {
  const { log, events } = await setUp(t);
  await events.append([PLACED, PAID]);
  await drain(log, (signal) =>
    events.work(
      'jobs',
      { tags: ['order:o1'], signal },
      { placed: ({ emit }) => emit(MAILED), paid: () => {} },
    ),
  );
  assert.deepEqual(await listEvents(events.readAll()), [PLACED, PAID, MAILED]);
});
