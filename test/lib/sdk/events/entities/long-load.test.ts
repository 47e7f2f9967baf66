/** A long load yields to the event loop. */
import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { clientOf } from '../../../../../harness/sdk/client/support.ts';
import { startRecovered } from '../../../../../harness/support/nodes/local.ts';
import { range } from '../../../../../harness/support/range.ts';
import { EventLog, event } from '../../../../../src/events.ts';

/** Fewer than a batch of a read, so no response arrives between two of them. */
const EVENTS = 900;
const SMALL = 1;
const LARGE = 50_000;

const counted = (id: string) => ({ type: 'counted', id }) as const;
const countAll = (count: number) => range(1, count).map(() => counted('a'));

/** The counter `a` has `EVENTS` events. `onEvent` gets the count before each of them. */
async function setUp(t: TestContext, onEvent: (count: number) => void, size = SMALL) {
  const log = clientOf([await startRecovered(t, [])], { signal: t.signal });
  const events = new EventLog(log, { counted: event<{ id: string }>(({ id }) => [id]) });
  await events.append(countAll(EVENTS));
  return events.entity({
    tags: (id) => [id],
    initial: () => ({ count: 0, items: range(1, size) }),
    evolve(state) {
      onEvent(state.count);
      state.count += 1;
      return state;
    },
    maxCached: 0,
  });
}

/** Counts the events in each turn of the event loop. */
function createTurnCounter() {
  const counts = [0];
  const onEvent = () => {
    if (counts[0] === 0) setImmediate(() => counts.unshift(0));
    counts[0] = (counts[0] as number) + 1;
  };
  return { counts, onEvent };
}

for (const [size, eventsMax] of [
  [SMALL, 400],
  [LARGE, 4],
] as const)
  it(`a load applies at most ${eventsMax} events in a turn to a state of size ${size}`, async (t) => {
    const { counts, onEvent } = createTurnCounter();
    const counters = await setUp(t, onEvent, size);
    assert.equal((await counters.load('a')).state.count, EVENTS);
    assert(Math.max(...counts) <= eventsMax, `${counts}`);
  });

it('a command of many events yields too', async (t) => {
  const { counts, onEvent } = createTurnCounter();
  const counters = await setUp(t, (count) => count >= EVENTS && onEvent());
  await counters.decide('a', () => countAll(EVENTS));
  assert(Math.max(...counts) <= 400, `${counts}`);
});

it('a load finishes under fake timers', async (t) => {
  const counters = await setUp(t, (count) => {
    if (count === 0) t.mock.timers.enable({ apis: ['setTimeout', 'setImmediate'] });
    if (count === EVENTS - 1) t.mock.timers.reset();
  });
  assert.equal((await counters.load('a')).state.count, EVENTS);
});

it('a command that arrives during a load gets the whole state, also if the load is aborted', async (t) => {
  const controller = new AbortController();
  let command: Promise<unknown> | undefined;
  const seen: number[] = [];
  const interrupt = () => {
    controller.abort();
    command = counters.decide('a', ({ count }, version) => {
      seen.push(count, version);
      return counted('a');
    });
  };
  const counters = await setUp(t, (count) => {
    if (count === 0 && !controller.signal.aborted) setImmediate(interrupt);
  });
  await assert.rejects(counters.load('a', { signal: controller.signal }), { name: 'AbortError' });
  await command;
  assert.deepEqual(seen, [EVENTS, EVENTS]);
  assert.equal((await counters.load('a')).state.count, EVENTS + 1);
});
