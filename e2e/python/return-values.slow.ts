/** What a Python worker does with the value that a handler returns. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { python, skip } from '../../harness/python/support.ts';
import { clientOf } from '../../harness/sdk/client/support.ts';
import { startRecovered } from '../../harness/support/nodes/local.ts';

const SECRET = 'ann@example.org';
const FUTURE = /wait for its result.*, and return None$/;
const AWAITABLE = /asyncio\.gather, and return None$/;
const ITERATOR = /loop over it, and return None$/;
const KEYS = /return only \{"message": \.\.\., "tags": \[\.\.\.\]\}, or None$/;
const TAGS = /needs tags, which may be \[\]; return /;

/** Python expressions, with the advice of their dead letters. */
const MISTAKES = Object.entries({
  '{"id": "m1", "message": secret}': KEYS,
  '{secret: 1, "messages": [secret]}': KEYS,
  '{"id": 7, "message": None}': KEYS,
  '{**entry, "tags": ["done"]}': KEYS,
  '[None, {"message": secret}]': /return \{"messages": \[\.\.\.\], "tags"/,
  '{"message": secret}': TAGS,
  '{"messages": [secret], "tags": None}': TAGS,
  '{"message": secret, "tags": [], "unless": {"tags": ["a"]}}': /unless needs exactly one of after/,
  '[{"mail": Future()} for _ in range(5000)]': FUTURE,
  '[0] * 999 + [Future()]': FUTURE,
  '{"rows": [0] * 5000, "mail": Future()}': FUTURE,
  'Future()': FUTURE,
  '[[Future()]]': FUTURE,
  '{Future()}': FUTURE,
  '{Future(): secret}': FUTURE,
  '{secret: Future()}.values()': FUTURE,
  'deque([Future()])': FUTURE,
  'ThreadPool(1).apply_async(int)': FUTURE,
  'other_loop.create_future()': FUTURE,
  '[asyncio.sleep(0)]': AWAITABLE,
  '{"messages": (asyncio.sleep(0),)}': AWAITABLE,
  '(item for item in secret)': ITERATOR,
  'generate()': ITERATOR,
  'map(print, secret)': ITERATOR,
  'itertools.starmap(print, [secret])': ITERATOR,
  '[filter(print, secret)]': ITERATOR,
});

const IGNORED = [
  'secret',
  '{"id": 7}',
  '[{"id": 7, "message": secret}]',
  'cycle',
  'io.StringIO(secret)',
  'ThreadPoolExecutor().map(str, secret)',
  '{"messages": [], "tags": []}',
  // Each of these fails if the worker reads more than 1,000 items.
  'Bounded(range(5000))',
  '{"rows": Bounded(range(5000))}',
];

const HANDLERS = [
  ['a synchronous handler', 'def', 'None'],
  ['an async handler', 'async def', 'None'],
  ['an async handler in the shared event loop', 'async def', '1'],
] as const;

/** Runs a worker whose handler returns the value of each expression. */
async function run(
  t: TestContext,
  expressions: string[],
  keyword: string,
  concurrency: string,
  maxAttempts = 5,
) {
  const master = await startRecovered(t, []);
  const client = clientOf([master]);
  await client.append(expressions, { tags: ['job'] });
  const program = `
import asyncio, io, itertools
from collections import deque
from concurrent.futures import Future, ThreadPoolExecutor
from multiprocessing.pool import ThreadPool
secret, stop, cycle, other_loop = "${SECRET}", threading.Event(), [], asyncio.new_event_loop()
cycle.append(cycle)
threading.Thread(target=other_loop.run_forever, daemon=True).start()
asyncio.run_coroutine_threadsafe(asyncio.sleep(0), other_loop).result()
async def generate(): yield
class Bounded(list):
    def __iter__(self):
        yield from range(1000)
        raise AssertionError("the check has no bound")
${keyword} handle(entry):
    if entry["seq"] == ${expressions.length}: stop.set()
    return eval(entry["message"])
Log(*nodes).consume("jobs", handle, tags=["job"], stop=stop, concurrency=${concurrency}, maxAttempts=${maxAttempts})`;
  await python(t, [master], program).succeeded();
  const { messages } = await client.read({ from: expressions.length + 1 });
  const { acked } = await client.consumer('jobs');
  return { appended: messages, acked, dead: await client.deadLetters('jobs') };
}

for (const [subject, keyword, concurrency] of HANDLERS) {
  describe(`the return value of ${subject}`, { skip, concurrency: 2 }, () => {
    it('makes a dead letter at once if it is a row, a response or unfinished work', async (t) => {
      const expressions = MISTAKES.map(([expression]) => expression);
      const { appended, dead } = await run(t, expressions, keyword, concurrency);
      assert.deepEqual(appended, []);
      assert.deepEqual(
        dead.map(({ message, attempt }) => [message, attempt]),
        expressions.map((expression) => [expression, 1]),
      );
      for (const [index, [expression, advice]] of MISTAKES.entries())
        assert.match(dead[index]?.error ?? '', advice, expression);
      assert.ok(!JSON.stringify(dead).includes(SECRET));
    });

    it('counts as raised if it is an exception', async (t) => {
      const { acked, dead } = await run(t, ['ValueError("declined")'], keyword, concurrency, 1);
      assert.deepEqual([acked, dead.map(({ error }) => error)], [0, ['ValueError: declined']]);
    });

    it('is appended if it has only the keys of a result, and otherwise ignored', async (t) => {
      const expressions = [
        ...IGNORED,
        '{"message": "a", "tags": [], "unless": {"tags": ["none"], "after": 0}, "w": 1}',
      ];
      assert.deepEqual(await run(t, expressions, keyword, concurrency), {
        appended: ['a'],
        acked: expressions.length,
        dead: [],
      });
    });
  });
}
