/** Pauses, resets and snoozes in the Python client, beyond the scenarios that all workers share. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { python, skip } from '../../harness/python/support.ts';
import { deliver, scriptedNode } from '../../harness/sdk/client/consume/fake-node.ts';
import { startLossyProxy } from '../../harness/sdk/client/lossy-proxy.ts';
import { clientOf, fakeNode, rejectWith, seqsOf } from '../../harness/sdk/client/support.ts';
import { startRecovered } from '../../harness/support/nodes/local.ts';

const PRELUDE = `
from datetime import datetime, timedelta, timezone
from urllib.error import HTTPError
from replicated_log import PermanentError, Snooze
log = Log(*nodes)
`;

/** A master with three messages, and the consumer `jobs`. */
async function start(t: TestContext) {
  const master = await startRecovered(t, []);
  const client = clientOf([master]);
  await client.append(['a', 'b', 'c']);
  await client.createConsumer('jobs', {});
  return { master, client };
}

describe('the consumer controls of the Python client', { skip, concurrency: 4 }, () => {
  it('pauses, previews, resets and resumes', async (t) => {
    const { master } = await start(t);
    const program = `
print(log.pause_consumer("jobs")["paused"])
print(log.preview_consumer_reset("jobs", from_="end"))
print([log.reset_consumer("jobs", from_=3)[name] for name in ("backlog", "paused")])
east = timezone(timedelta(hours=5))
for since in "1h", timedelta(hours=1), datetime.now() - timedelta(hours=1), datetime.now(east) + timedelta(hours=1):
    print(log.preview_consumer_reset("jobs", since=since)["from"], log.reset_consumer("jobs", since=since)["backlog"])
print(log.resume_consumer("jobs")["paused"])`;
    // A datetime without a zone would be in the future if it were taken for UTC.
    const output = await python(t, [master], PRELUDE + program, { TZ: 'XXX-9' }).succeeded();
    assert.deepEqual(output.trim().split('\n'), [
      'True',
      "{'from': 4, 'replayed': 0, 'dropped': 3}",
      '[1, True]',
      '1 3',
      '1 3',
      '1 3',
      '4 0',
      'False',
    ]);
  });

  it('resets once if the response is lost, and again in the next call', async (t) => {
    const { master, client } = await start(t);
    const proxy = await startLossyProxy(t, {
      target: () => master.url,
      fault: () => (proxy.requests.length === 1 ? 'lose-response' : null),
    });
    // Another reset takes effect during the backoff, and the retry must not undo it.
    const program = `
import time
sleep = time.sleep
def interfere(_):
    time.sleep = sleep
    Log("${master.url}").reset_consumer("jobs", from_="end")
time.sleep = interfere
for _ in range(2): print(log.reset_consumer("jobs", from_=2, newKeys=True)["backlog"])`;
    assert.equal(await python(t, [proxy], PRELUDE + program).succeeded(), '0\n2\n');
    assert.equal((await client.consumer('jobs')).backlog, 2);
  });

  it('rejects an invalid position or an unknown argument, and raises HTTPError for a rejection', async (t) => {
    const { master, client } = await start(t);
    await client.trim(2);
    const program = `
for call in log.reset_consumer, log.preview_consumer_reset:
    for target in {}, {"from_": 1, "since": "1h"}, {"from_": 0}, {"from_": True}, {"from_": "2"}, {"since": 5}, {"since": -timedelta(1)}, {"from_": 2, "dry_run": True}:
        try: call("jobs", **target)
        except (TypeError, ValueError): print("invalid", end=" ")
    for name, target in ("jobs", {"from_": 1}), ("jobs", {"since": "soon"}), ("other", {"from_": 2}):
        try: call(name, **target)
        except HTTPError as error: print(error.code, json.load(error).get("start"), end=" ")`;
    assert.equal(
      await python(t, [master], PRELUDE + program).succeeded(),
      `${'invalid '.repeat(8)}410 2 400 None 404 None `.repeat(2),
    );
  });

  it('reports that a reset may have taken effect if it times out', async (t) => {
    const node = await fakeNode(t, rejectWith(503, 'not-replicated'));
    const program = 'log.reset_consumer("jobs", from_=1, timeout=0.1)';
    const { errors } = await python(t, [node], PRELUDE + program).ended;
    assert.match(errors, /TimeoutError: .*; the reset may have taken effect\n$/);
  });

  it('rounds a snooze up, limits it to 0 to 366 days, and rejects other values', async (t) => {
    const program = `
from datetime import timedelta
from replicated_log import Snooze
print([Snooze(wait).ms for wait in (1.2, -5, timedelta(minutes=1), timedelta(days=-1), float("inf"))])
for wait in "5", None, float("nan"), 1798501552000:
    try: Snooze(wait)
    except Exception as error: print(type(error).__name__, end=" ")`;
    assert.equal(
      await python(t, [], program).succeeded(),
      '[2, 0, 60000, 0, 31622400000]\nTypeError TypeError TypeError ValueError ',
    );
  });

  it('snoozes or fails permanently from an async handler, a timed one, and while it stops', async (t) => {
    const { master, client } = await start(t);
    const program = `
class NoSuchUser(PermanentError): pass
for name, error in ("snooze", Snooze(timedelta(hours=1))), ("fail", NoSuchUser("ann")):
    for options in {}, {"handlerTimeoutMs": 600000}:
        stop = threading.Event()
        async def handle(entry):
            stop.set()
            raise error
        log.consume(name, handle, stop=stop, from_=2, **options)`;
    await python(t, [master], PRELUDE + program).succeeded();
    const { from, delayed, dead } = await client.consumer('snooze');
    assert.deepEqual({ from, delayed, dead }, { from: 2, delayed: 2, dead: 0 });
    const errors = (await client.deadLetters('fail')).map(({ error }) => error.split(';')[0]);
    assert.deepEqual(errors, ['NoSuchUser: ann', 'NoSuchUser: ann']);
  });

  it('finds a snooze that is returned or wrapped, but not one that another error interrupts', async (t) => {
    const { master, client } = await start(t);
    await client.append(['d', 'e', 'f']);
    const program = `
stop = threading.Event()
def handle(entry):
    seq, snooze = entry["seq"], Snooze(3600000)
    if seq == 1: return snooze
    if seq == 2: raise KeyError("wrapper") from snooze
    if seq == 3: raise ExceptionGroup("tasks", [snooze]) if sys.version_info >= (3, 11) else snooze
    if seq == 4: raise PermanentError("outermost") from snooze
    if seq == 5:
        try: raise snooze
        finally: raise KeyError("cleanup")
    stop.set()
    cycle = KeyError("cycle")
    raise cycle from cycle
log.consume("jobs", handle, stop=stop, maxAttempts=1)`;
    await python(t, [master], PRELUDE + program).succeeded();
    assert.equal((await client.consumer('jobs')).delayed, 3);
    assert.deepEqual(seqsOf(await client.deadLetters('jobs')), [4, 5, 6]);
  });

  it('accepts a timedelta for every setting in ms, and fails if a handler returns the class Snooze', async (t) => {
    const { master, client } = await start(t);
    const program = `
stop = threading.Event()
def handle(entry):
    if entry["seq"] == 1: return Snooze
    stop.set()
    return PermanentError
hour = timedelta(hours=1)
log.consume("jobs", handle, stop=stop, delayMs=timedelta(microseconds=1), retryMs=hour, handlerTimeoutMs=hour)`;
    const run = python(t, [master], PRELUDE + program);
    await run.succeeded();
    assert.match(run.errors, /returned the class Snooze.*returned the class PermanentError/s);
    const { delayMs, retryMs, acked } = await client.consumer('jobs');
    assert.deepEqual([delayMs, retryMs, acked], [1, 3_600_000, 0]);
  });

  it('accepts a timedelta as the retryMs of an exception', async (t) => {
    const node = await scriptedNode(t, { fetches: [deliver([1])] });
    const program = `
class Busy(Exception): retryMs = timedelta(hours=2)
stop = threading.Event()
def handle(entry):
    stop.set()
    raise Busy
log.consume("jobs", handle, stop=stop)`;
    await python(t, [node], PRELUDE + program).succeeded();
    const nacks = node.seen.flatMap(({ body }) => JSON.parse(body || '{}').nack ?? []);
    assert.equal(nacks[0]?.retryMs, 7_200_000);
  });

  it('omits settings that are None, because null would reset them', async (t) => {
    const node = await fakeNode(t, rejectWith(403, 'forbidden'));
    const program = 'log.consume("jobs", print, delayMs=0, retryMs=None, maxPerMinute=None)';
    await python(t, [node], PRELUDE + program).ended;
    assert.equal(node.seen[0]?.body, '{"delayMs": 0}');
  });
});
