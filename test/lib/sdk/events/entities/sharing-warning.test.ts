/** Commands warn of an `evolve` that modifies its state and also stores an outside object. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { z } from 'zod';
import { clientOf } from '../../../../../harness/sdk/client/support.ts';
import { startRecovered } from '../../../../../harness/support/nodes/local.ts';
import { range } from '../../../../../harness/support/range.ts';
import { EventLog, event } from '../../../../../src/events.ts';

interface Review {
  notes: string[];
}
interface Board {
  count: number;
  task: { review?: Review };
  reviews: Map<string, Review>;
}
interface Parts {
  /** The constant of `initial`. */
  readonly empty: Board;
  readonly constant: Review;
  readonly fromDefault: Review;
  readonly fromTransform: Review;
}
/** The part of `evolve` for the event `opened`. */
type Open = (board: Board, parts: Parts) => Board;

const withReview = (board: Board, review: Review) => ({ ...board, task: { review } });

/** With the path of the warning. The event `counted` modifies the state. */
const HARMFUL: Record<string, [Open, string]> = {
  'a constant': [(board, { constant }) => withReview(board, constant), 'task.review'],
  'a spread constant': [
    (board, { constant }) => withReview(board, { ...constant }),
    'task.review.notes',
  ],
  'a spread initial state': [(_, { empty }) => ({ ...empty }), 'task'],
  "a transform's constant": [
    (board, { fromTransform }) => withReview(board, fromTransform),
    'task.review',
  ],
  'a constant in a Map': [
    (board, { constant }) => board.reviews.set('a', constant) && board,
    'reviews.*',
  ],
};

const HARMLESS: Record<string, Open> = {
  'a clone of a constant': (board, { constant }) => withReview(board, structuredClone(constant)),
  "a schema's default": (board, { fromDefault }) => withReview(board, fromDefault),
  'the constant of initial': (_, { empty }) => empty,
  'a new object in two places': (board) => {
    const review = { notes: [] };
    board.reviews.set('a', review);
    return withReview(board, review);
  },
};

/** Runs the commands, and returns the warnings. */
async function run(t: TestContext, open: Open, commands: string[][], { mutates = true } = {}) {
  const emitWarning = t.mock.method(process, 'emitWarning', () => {});
  const empty: Board = { count: 0, task: {}, reviews: new Map() };
  const constant: Review = { notes: [] };
  const schema = z.object({
    fromDefault: z.object({ notes: z.array(z.string()) }).default({ notes: [] }),
    fromTransform: z.string().transform(() => constant),
  });
  const definition = event(schema, () => ['board']);
  const log = clientOf([await startRecovered(t, [])]);
  const boards = new EventLog(log, { opened: definition, counted: definition }).entity({
    tags: () => ['board'],
    initial: () => empty,
    evolve(board, { type, ...fields }) {
      if (type === 'opened') return open(board, { empty, constant, ...fields });
      return Object.assign(mutates ? board : { ...board }, { count: board.count + 1 });
    },
  });
  const buildEvent = (type: string) => ({ type: type as 'opened', fromTransform: 'new' });
  await Promise.all(commands.map((types) => boards.decide('a', () => types.map(buildEvent))));
  return emitWarning.mock.calls.map((call) => String(call.arguments[0]));
}

const TYPES = ['counted', 'opened', 'opened', 'counted', 'opened'];
const SINGLES = TYPES.map((type) => [type]);

describe('an evolve that modifies its state', () => {
  for (const [name, [open, path]] of Object.entries(HARMFUL))
    it(`causes one warning with the type, the path and the remedy if it stores ${name}`, async (t) => {
      const [warning = '', ...more] = await run(t, open, SINGLES);
      assert.deepEqual(more, []);
      assert(warning.includes(`at ${path} for the event 'opened'`), warning);
      assert.match(warning, /store structuredClone\(object\)/);
    });

  for (const [name, open] of Object.entries(HARMLESS))
    it(`causes no warning if it stores ${name}`, async (t) => {
      assert.deepEqual(await run(t, open, [...SINGLES, TYPES]), []);
    });

  const storeConstant: Open = (board, { constant }) => withReview(board, constant);

  it('causes the warning within one command of many events', async (t) => {
    const types = [...Array(50).fill('counted'), ...TYPES];
    assert.match(
      (await run(t, storeConstant, [types])).join(),
      /task\.review for the event 'opened'/,
    );
  });

  it('is no longer checked after 1,000 events', async (t) => {
    const earlier = range(1, 1000).map(() => ['counted']);
    assert.deepEqual(await run(t, storeConstant, [...earlier, ...SINGLES]), []);
  });
});

describe('an evolve that does not modify its argument', () => {
  it('may store a constant', async (t) => {
    const open: Open = (board, { constant }) => withReview(board, constant);
    assert.deepEqual(await run(t, open, SINGLES, { mutates: false }), []);
  });

  it('causes the warning if it modifies the constant that it stores', async (t) => {
    const open: Open = (board, { fromTransform }) => {
      fromTransform.notes.push('new');
      return withReview(board, fromTransform);
    };
    assert.equal((await run(t, open, SINGLES, { mutates: false })).length, 1);
  });
});
