/** The options and defaults of an append, on each path from `EventLog` to the client, and in Python. */
import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import * as openTelemetry from '@opentelemetry/api';
import { z } from 'zod';
import { startPython } from '../../../harness/python/evaluator.ts';
import { skip } from '../../../harness/python/support.ts';
import { createEvents, DEADLINE } from '../../../harness/sdk/client/options/support.ts';
import { clientOf } from '../../../harness/sdk/client/support.ts';
import { DEFINITIONS, PAID } from '../../../harness/sdk/events/support.ts';
import { startDegraded } from '../../../harness/support/nodes/local.ts';
import type { AppendOptions, Receipt, ReplicatedLogClient } from '../../../src/client.ts';
import { EventLog, event } from '../../../src/events.ts';

type Append = (options?: AppendOptions) => Promise<Receipt>;

const ASYNC = { paid: event(z.object({ order: z.string().refine(async () => true) })) };

const APPENDS: Record<string, (log: ReplicatedLogClient) => Append> = {
  append: (log) => (options) => log.append('a', options),
  'append of a batch': (log) => (options) => log.append(['a', 'b'], options),
  'events.append': (log) => (options) => createEvents(log).append(PAID, options),
  'events.append with an async schema': (log) => (options) =>
    new EventLog(log, ASYNC).append(PAID, options),
  'events.append with traces': (log) => (options) =>
    new EventLog(log, DEFINITIONS, { openTelemetry }).append(PAID, options),
};

const EFFECTS: Record<string, (append: Append, log: ReplicatedLogClient) => Promise<void>> = {
  async "waits for w, and by default for the master's DEFAULT_W"(append) {
    assert.deepEqual([(await append({ w: 'majority' })).w, (await append()).w], [2, 1]);
  },
  async 'is pending after waitMs'(append) {
    assert.equal((await append({ w: 'all', waitMs: 0 })).status, 'pending');
  },
  async 'is a duplicate only with the key of an earlier append'(append) {
    const { seq, key } = await append();
    assert.equal((await append({ key })).seq, seq);
    assert.notEqual((await append()).seq, seq);
  },
  async 'stores its tags'(append, log) {
    const { seq } = await append({ tags: ['extra'] });
    assert.equal((await log.get(seq)).tags?.at(-1), 'extra');
  },
  async 'conflicts only with a match of unless.tags after unless.after'(append, log) {
    const tags = ['taken'];
    const { seq } = await log.append(['a', 'b'], { tags: [tags, ['other']] });
    await assert.rejects(append({ unless: { tags, after: 0 } }), { name: 'ConflictError', seq });
    await append({ unless: { tags, after: seq } });
  },
  async 'is stored only at expectedLength'(append, log) {
    const expectedLength = (await log.read()).length;
    await append({ expectedLength });
    await assert.rejects(append({ expectedLength }), { problem: 'length-differs' });
  },
  async 'calls onSent'(append) {
    let isSent = false;
    const onSent = () => {
      isSent = true;
    };
    await append({ onSent });
    assert(isSent);
  },
  async 'stops waiting for w when its signal aborts'(append) {
    await assert.rejects(append({ w: 'all', signal: AbortSignal.timeout(10) }), {
      name: 'TimeoutError',
    });
  },
};

/** One of three nodes is down, so `w: 'all'` is never met. */
async function start(t: TestContext) {
  const { master } = await startDegraded(t, { DEFAULT_W: 1 });
  return { master, log: clientOf([master], { signal: t.signal }) };
}

for (const [name, bind] of Object.entries(APPENDS))
  it(name, async (suite) => {
    const { log } = await start(suite);
    for (const [effect, verify] of Object.entries(EFFECTS))
      await suite.test(effect, DEADLINE, () => verify(bind(log), log));
  });

it('get with w is pending after waitMs', DEADLINE, async (t) => {
  const { log } = await start(t);
  await log.append('a');
  assert.equal((await log.get(1, { w: 'all', waitMs: 0 })).status, 'pending');
});

it("Python's append waits for the master's DEFAULT_W by default", { skip }, async (t) => {
  const evaluate = startPython(t, (await start(t)).master);
  assert.equal(await evaluate('log.append("a")["w"]'), 1);
});
