/** Replays, pending messages and new filters in the Python client. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { python, skip } from '../../harness/python/support.ts';
import { startLossyProxy } from '../../harness/sdk/client/lossy-proxy.ts';
import { startRecovered } from '../../harness/support/nodes/local.ts';

const PRELUDE = `
import logging
from datetime import timedelta
from urllib.error import HTTPError
from replicated_log import PermanentError, Snooze
log = Log(nodes[0])
def print_warnings(): logging.basicConfig(stream=sys.stdout, format="%(message)s")
def work(count, handler, **settings):
    stop, seqs = threading.Event(), []
    def handle(entry):
        seqs.append(entry["seq"])
        if len(seqs) == count: stop.set()
        return handler(entry)
    log.consume("jobs", handle, stop=stop, **settings)
    return seqs
def show(**query): print(*(f"{one['seq']}:{one['state']}" for one in log.pending_messages("jobs", **query)))
def fail(call, *args, **options):
    try: call("jobs", *args, **options)
    except HTTPError as error: print(error.code, json.load(error)["type"])
    except ValueError: print("invalid")
`;

/** 1 is snoozed, 2 retrying, 3 to 6 are dead, 7 waits behind 1, and 8 is finished. */
const BUSY = `
log.append(list("abcdefgh"), tags=[[f"k:+{key}"] for key in "12345618"])
def settle(entry):
    if entry["seq"] < 8: raise {1: Snooze(3600000), 2: OSError("busy")}.get(entry["seq"], PermanentError("bad"))
work(7, settle, orderBy="k:", retryMs=3600000)
`;

async function run(t: TestContext, program: string, nodes?: readonly { url: string }[]) {
  const output = await python(
    t,
    nodes ?? [await startRecovered(t, [])],
    PRELUDE + program,
  ).succeeded();
  return output.trim().split('\n');
}

describe('the repairs of the Python client', { skip, concurrency: 4 }, () => {
  it('lists by state, key, tags and page, and discards unless a message is blocked or stale', async (t) => {
    const program = `${BUSY}
print_warnings()
fail(log.discard_messages, log.pending_messages("jobs", key="k:+1"))
fail(log.discard_messages, 3)
show(key="k:+1")
show(state="dead", tags=[["k:+2"], ["k:+4"]])
show(from_=2, limit=2)
first, *others, last = log.pending_messages("jobs")
log.discard_messages("jobs", first)
log.discard_messages("jobs", iter(others))
show()
log.discard_messages("jobs", log.pending_messages("jobs", state="ready"))
log.replay_consumer("jobs", from_=8)
log.discard_messages("jobs", last)
show()`;
    assert.deepEqual(await run(t, program), [
      'invalid',
      'invalid',
      '1:snoozed 7:blocked',
      '4:dead',
      '2:retrying 3:dead',
      '6:dead 7:ready',
      'consumer jobs: 1 of the messages are not discarded, because they were listed before a retry, a replay or a reset; list them again',
      '6:dead',
    ]);
  });

  it('does not discard a dead letter that was retried after it was listed', async (t) => {
    const program = `${BUSY}
dead = log.pending_messages("jobs", state="dead", limit=2)
log.retry_messages("jobs", dead[0])
print(log.discard_messages("jobs", dead))
show(from_=3, limit=1)`;
    assert.deepEqual(await run(t, program), ['1', '3:ready']);
  });

  it('retries only the named messages, also of more than 10,000 seqs', async (t) => {
    const program = `${BUSY}
for seqs in 0, True, "", {}, [3, None]: fail(log.retry_messages, seqs)
fail(log.retry_messages, tags=[])
dead = log.pending_messages("jobs", state="dead")
print([log.retry_messages("jobs", seqs) for seqs in ([], 3, dead[1], [*range(9, 10009), dead[2]], None)])
print(log.retry_messages("jobs", tags=["k:+2"], delayed=True))
show(limit=2)`;
    assert.deepEqual(await run(t, program), [
      ...new Array(5).fill('invalid'),
      '400 /problems/bad-tag',
      '[0, 1, 1, 1, 1]',
      '1',
      '1:snoozed 2:ready',
    ]);
  });

  it('previews, and replays once if the response is lost', async (t) => {
    const master = await startRecovered(t, []);
    const proxy = await startLossyProxy(t, {
      target: () => master.url,
      fault: () => (proxy.requests.length === 1 ? 'lose-response' : null),
    });
    // The replayed message is finished during the backoff, and the retry must not open it again.
    const program = `${BUSY}
fail(log.replay_consumer, from_="end")
fail(log.replay_consumer, from_=1, key="k:+8", newKeys=True)
print(log.preview_consumer_replay("jobs", since=timedelta(hours=1), key="k:+8"))
import time
sleep = time.sleep
def interfere(_):
    time.sleep = sleep
    print(work(1, id, orderBy="k:"))
time.sleep = interfere
for _ in range(2):
    Log(nodes[1]).replay_consumer("jobs", from_=1, key="k:+8")
    show(from_=6)`;
    assert.deepEqual(await run(t, program, [master, proxy]), [
      'invalid',
      '400 /problems/bad-request',
      "{'from': 1, 'replayed': 1}",
      '[8]',
      '6:dead',
      '6:dead 8:ready',
    ]);
  });

  it('returns the state of one message, with its attempt, key, due time and error', async (t) => {
    const program = `${BUSY}
log.pause_consumer("jobs")
log.append("i")
print(*(log.message_status("jobs", seq)["state"] for seq in (1, 2, 3, 7, 8, 9)))
status, [pending] = log.message_status("jobs", 2), log.pending_messages("jobs", state="retrying")
print(status == {field: pending[field] for field in ("seq", "state", "attempt", "key", "dueAt", "error")})`;
    assert.deepEqual(await run(t, program), [
      'snoozed retrying dead blocked finished waiting',
      'True',
    ]);
  });

  it('raises for the status of an invalid seq, an unknown consumer, or an unmatched or missing message', async (t) => {
    const program = `
for seq in 0, True, "1", 1.0: fail(log.message_status, seq)
log.append(["a", "b"], tags=[["other"], ["job"]])
fail(log.message_status, 1)
work(1, lambda entry: None, tags=["job"])
for seq in 1, 3: fail(log.message_status, seq)`;
    assert.deepEqual(await run(t, program), [
      ...new Array(4).fill('invalid'),
      '404 /problems/no-such-consumer',
      '404 /problems/not-matched',
      '404 /problems/not-found',
    ]);
  });

  it('keeps a worker running through a kept delay, replays and a new filter', async (t) => {
    const program = `
print_warnings()
log.append(["a", "b"], tags=["job", "k:1"])
work(1, id, tags=["job"], orderBy="k:", delayMs=1)
steps = [
    lambda: log.replay_consumer("jobs", from_=1, key="k:1"),
    lambda: log.replay_consumer("jobs", from_=1),
    lambda: log.set_consumer_filter("jobs", [["job"], ["new"]]),
    lambda: log.append(["c", "d"], tags=["new", "k:1"]),
]
def handle(entry):
    if steps: steps.pop(0)()
    return {"message": entry["message"], "tags": ["done"]}
print(work(6, handle, tags=["job"], orderBy="k:")[:4], *log.read(tags=["done"]))`;
    const lines = await run(t, program);
    assert.equal(lines.pop(), '[2, 1, 1, 2] b a c d');
    assert.match(
      lines.join('\n'),
      /^.*pass delayMs=0 to end that.*\n.*replay of its key.*\n.*filter is now.*$/,
    );
  });

  it('continues if the consumer was created again with another filter', async (t) => {
    const program = `
log.append(["a", "b"], tags=[["job"], ["other"]])
def recreate(entry):
    if entry["seq"] > 1: return
    for method, body in ("DELETE", None), ("PUT", b'{"tags": ["other"]}'):
        with log._open(nodes[0], "/consumers/jobs", {"Content-Type": "application/json"}, body, 60, method=method): pass
print(work(2, recreate, tags=["job"]))`;
    assert.deepEqual(await run(t, program), ['[1, 2]']);
  });
});
