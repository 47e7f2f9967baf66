/** Python programs that override `append`, for example to encrypt their messages. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { python, skip } from '../../harness/python/support.ts';
import { clientOf } from '../../harness/sdk/client/support.ts';
import { startRecovered } from '../../harness/support/nodes/local.ts';

const PRELUDE = `
append, stop = Log.append, threading.Event()
def encode(self, message, key=None, **terms): return append(self, message.upper(), key, **terms)
class Encoding(Log): append = encode
def consume(log, value, **options):
    log.consume("jobs", lambda _: stop.set() or value, tags=["job"], maxAttempts=1, stop=stop, **options)
log = Log(*nodes)
`;
const RESULT = '{"message": "secret", "tags": []}';
/** Like the wrappers of the library wrapt, it compares equal to the method that it wraps. */
const PROXY = `
class Proxy:
    def __init__(self, method): self.method = method
    def __eq__(self, other): return self.method == other
log.append = Proxy(log.append)`;

/** Runs the program at a master with one job. */
async function run(t: TestContext, program: string) {
  const master = await startRecovered(t, []);
  const client = clientOf([master]);
  await client.append('job', { tags: ['job'] });
  const { errors } = await python(t, [master], PRELUDE + program).ended;
  return { client, errors, messages: (await client.read()).messages };
}

describe('an override of append in Python', { skip, concurrency: 2 }, () => {
  for (const [where, program] of Object.entries({
    'in a subclass': `consume(Encoding(*nodes), ${RESULT})`,
    'with concurrency': `consume(Encoding(*nodes), ${RESULT}, concurrency=2)`,
    'on the class': `Log.append = encode\nconsume(log, ${RESULT})`,
    'on the instance': `log.append = encode.__get__(log)\nconsume(log, ${RESULT})`,
    "by another client's method": `log.append = Log(*nodes).append\nconsume(log, ${RESULT})`,
    'by a proxy': `${PROXY}\nconsume(log, ${RESULT})`,
  })) {
    it(`${where} ends a worker at its first result, and costs no attempt`, async (t) => {
      const { client, errors, messages } = await run(t, program);
      assert.match(errors, /\nTypeError: .* overrides append.* in the handler.*\n$/);
      const { state, attempt } = await client.messageStatus('jobs', 1);
      assert.deepEqual([messages, state, attempt], [['job'], 'ready', 0]);
    });
  }

  for (const value of ['None', '{"messages": [], "tags": []}']) {
    it(`does not affect a worker whose handler returns ${value}`, async (t) => {
      const { client, errors } = await run(t, `consume(Encoding(*nodes), ${value})`);
      assert.deepEqual([errors, (await client.consumer('jobs')).acked], ['', 1]);
    });
  }

  it('is not assumed in a subclass that only adds methods', async (t) => {
    const program = `class Own(Log): send = encode\nconsume(Own(*nodes), ${RESULT})`;
    assert.deepEqual((await run(t, program)).messages, ['job', 'secret']);
  });

  it('gets the message of a decision', async (t) => {
    const program = `Encoding(*nodes).decide(["seat"], lambda _: {"message": "secret", "tags": ["seat"]})`;
    assert.deepEqual((await run(t, program)).messages, ['job', 'SECRET']);
  });
});
