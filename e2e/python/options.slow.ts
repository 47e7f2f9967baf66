/** The options that only Python has: `timeout`, and the module's settings. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { startPython } from '../../harness/python/evaluator.ts';
import { python, skip } from '../../harness/python/support.ts';
import { accept, fakeNode, inTurn, rejectWith } from '../../harness/sdk/client/support.ts';
import { waitFor } from '../../harness/support/wait.ts';

/** Only a backoff advances the clock, by an hour. */
const HOURLY_CLOCK = `
import time
pauses = []
time.monotonic = lambda: 1 + 3600 * len(pauses)
time.sleep = pauses.append`;

const CALLS = {
  append: '"a"',
  read: '"readConcern=linearizable"',
  pause_consumer: '"jobs"',
  resume_consumer: '"jobs"',
  reset_consumer: '"jobs", from_=1',
  replay_consumer: '"jobs", from_=1',
  preview_consumer_reset: '"jobs", from_=1',
  preview_consumer_replay: '"jobs", from_=1',
  pending_messages: '"jobs"',
  message_status: '"jobs", 1',
  retry_messages: '"jobs"',
  discard_messages: '"jobs", [{"id": "c.1.1"}]',
  set_consumer_filter: '"jobs", None',
};

describe('the Python client', { skip }, () => {
  it('retries until timeout, and by default for hours', async (suite) => {
    let failuresLeft = 0;
    const node = await fakeNode(suite, (res) =>
      (failuresLeft-- > 0 ? rejectWith(503, 'no-master') : rejectWith(403, 'forbidden'))(res),
    );
    const evaluate = startPython(suite, node, HOURLY_CLOCK);
    const callInOutage = (expression: string) => {
      failuresLeft = 3;
      return evaluate(expression);
    };
    for (const [method, given] of Object.entries(CALLS))
      await suite.test(method, async () => {
        assert.equal(await callInOutage(`log.${method}(${given}, timeout=600)`), 'TimeoutError');
        assert.equal(await callInOutage(`log.${method}(${given})`), 'HTTPError');
      });
  });

  it('omits an option that is None', async (t) => {
    const node = await fakeNode(t, accept);
    await startPython(
      t,
      node,
    )('log.append("a", w=None, tags=None, unless=None, expectedLength=None)');
    assert.deepEqual(JSON.parse(node.seen.at(-1)?.body ?? ''), { message: 'a' });
  });

  it('has the documented defaults of its settings', async (t) => {
    const program = 'from replicated_log import *\nprint(WAIT_S, TAIL_IDLE_S, WRONG_NODE)';
    assert.equal(await python(t, [], program).succeeded(), '3 40 (405, 421)\n');
  });

  it('raises ValueError for a WAIT_S of 0', async (t) => {
    const { errors } = await python(t, [], 'import replicated_log\nreplicated_log.WAIT_S = 0')
      .ended;
    assert.match(errors, /ValueError: WAIT_S must be at least 0.001; got 0.* lower w/);
  });

  it('reconnects a tail after TAIL_IDLE_S without data', async (t) => {
    const node = await fakeNode(t, (res) => {
      res.writeHead(200, { 'content-type': 'text/event-stream' }).flushHeaders();
    });
    python(
      t,
      [node],
      'import replicated_log\nreplicated_log.TAIL_IDLE_S = 0.01\nnext(Log(*nodes).follow())',
    );
    // With the default, the third connection would come after the deadline.
    await waitFor('three connections', () => node.seen.length >= 3);
  });

  it('retries after a status in WRONG_NODE', async (t) => {
    const node = await fakeNode(t, inTurn(rejectWith(429, 'busy'), accept));
    const evaluate = startPython(
      t,
      node,
      'import replicated_log\nreplicated_log.WRONG_NODE = (429,)',
    );
    assert.equal(await evaluate('log.append("a")["seq"]'), 1);
  });
});
