/** The Python client rejects what it would otherwise ignore or store by accident, before it writes anything. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { startPython } from '../../harness/python/evaluator.ts';
import { skip } from '../../harness/python/support.ts';
import { fakeNode } from '../../harness/sdk/client/support.ts';

const PRELUDE = `
def catch(call):
    try: call()
    except TypeError as error: return str(error)`;

const decide = (decision: string, terms = '') =>
  `log.decide(["a"], lambda _: ${decision}, ${terms})`;

const CALLS: Record<string, RegExp> = {
  'Log(*nodes, raise_on_timeout=True)': /unexpected keyword argument/,
  'log.read(filter=["a"])': /unexpected keyword argument/,
  'log.append("a", idempotencyKey="k")':
    /^append has no option 'idempotencyKey'; its options are key, timeout, w, expectedLength, tags, unless$/,
  'log.append(["a"], messages=["b"])': /^append has no option 'messages'/,
  'log.append("a", unless={"tags": ["a"], "since": 1})':
    /^unless has no .* are tags, after, allowTrimmed$/,
  'log.append("a", {"w": 1})': /^a key must be a string/,
  'log.append("a", ["tag"])': /^a key must be a string/,
  'log.append({"a", "b"})': /set is not JSON serializable/,
  'log.consume("jobs", print, order_by="k:")': /^consume has no option 'order_by'; .* orderBy,/,
  [decide('None', 'commandId="c"')]: /^decide has no option 'commandId'; .* allowTrimmed$/,
  [decide('{"message": "m"}', 'unless={"tags": ["b"]}')]: /^decide has no option 'unless'/,
  [decide('{"message": "m", "unless": {"tags": ["b"]}}')]: /^a decision has no option 'unless'/,
  [decide('{"message": "m", "tag": ["a"]}')]: /^a decision has no option 'tag'; .* tags,/,
  [decide('{"message": "m", "messages": ["n"]}')]: /exactly one of message and messages/,
  [decide('{}')]: /exactly one of message and messages/,
  [decide('"m"')]: /^a decider must return a dict or None/,
};

it('the Python client raises TypeError and writes nothing', { skip }, async (suite) => {
  const node = await fakeNode(suite, (res, { method }) => {
    res.writeHead(method === 'GET' ? 200 : 400, { 'log-position': '0' }).end();
  });
  const evaluate = startPython(suite, node, PRELUDE);
  for (const [call, error] of Object.entries(CALLS)) {
    await suite.test(`for ${call}`, async () => {
      node.seen.length = 0;
      assert.match(String(await evaluate(`catch(lambda: ${call})`)), error);
      assert(node.seen.every(({ method }) => method === 'GET'));
    });
  }
});
