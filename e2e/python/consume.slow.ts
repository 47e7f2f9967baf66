/** What only a Python worker can meet: kinds of handlers, exits, signals and threads. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { ServerResponse } from 'node:http';
import { describe, it, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { python, skip } from '../../harness/python/support.ts';
import { clientOf, fakeNode, json, problem } from '../../harness/sdk/client/support.ts';
import { startRecovered } from '../../harness/support/nodes/local.ts';
import { waitFor } from '../../harness/support/wait.ts';

/** `once` runs a worker for one call of its handler, and returns the name of the exception that ended it. */
const PRELUDE = `
import asyncio, functools, logging, time
import replicated_log as module
log = Log(*nodes)
def once(name, handler, **options):
    stop = threading.Event()
    def call(entry):
        stop.set()
        return handler(entry)
    try: log.consume(name, call, stop=stop, **{"tags": ["job"], "maxAttempts": 1, "ackTimeoutMs": 600000, **options})
    except BaseException as error: return type(error).__name__
`;

/** Starts a master with these messages, tagged `job`, and a program that uses it. */
async function start(t: TestContext, messages: readonly string[], program: string) {
  const master = await startRecovered(t, []);
  const client = clientOf([master]);
  if (messages.length > 0) await client.append(messages, { tags: ['job'] });
  const run = python(t, [master], PRELUDE + program);
  const counts = async (name: string) => {
    const { backlog, inFlight, dead } = await client.consumer(name);
    return { backlog, inFlight, dead };
  };
  const errors = async (name: string) => (await client.deadLetters(name)).map(({ error }) => error);
  return { client, run, counts, errors };
}

const DONE = { backlog: 0, inFlight: 0, dead: 0 };
const RELEASED = { backlog: 1, inFlight: 0, dead: 0 };

interface Pull {
  readonly max?: number;
  readonly ack?: string[];
  readonly extend?: string[];
  readonly release?: string[];
}

/** A fake master whose consumer has these settings, and whose pulls `respond` serves. */
function fakeMaster(
  t: TestContext,
  settings: object,
  respond: (pull: Pull, send: (fields?: object) => void, res: ServerResponse) => void,
) {
  return fakeNode(t, (res, { method, body }) => {
    const info = { from: null, ackTimeoutMs: 600_000, maxAttempts: 2, ...settings };
    if (method !== 'POST') return json(res, 200, info);
    const send = (fields = {}) => json(res, 200, { messages: [], expired: [], ...fields });
    respond(JSON.parse(body), send, res);
  });
}

const deliver = (seq: number, fields = {}) => ({
  messages: [{ id: `c.${seq}.1`, seq, message: 'm', attempt: 1, idempotencyKey: 'k', ...fields }],
});

describe('the handlers of the Python client', { skip, concurrency: 4 }, () => {
  it('awaits an async handler, also behind a lambda, a partial, a decorator or __call__', async (t) => {
    const { run, client } = await start(
      t,
      ['a'],
      `
async def plain(entry, text="plain"):
    await asyncio.sleep(0)
    return {"message": text, "tags": []}
@functools.wraps(plain)
def decorated(entry): return plain(entry, "decorated")
class Callable:
    async def __call__(self, entry): return await plain(entry, "call")
async def nested(entry): return plain(entry, "nested")
class Awaitable:
    def __await__(self): return plain(None, "awaitable").__await__()
idle_loop = asyncio.new_event_loop()
handlers = [plain, lambda entry: plain(entry, "lambda"), functools.partial(plain, text="partial"), decorated, Callable(),
    nested, lambda entry: Awaitable(), lambda entry: idle_loop.create_task(plain(entry, "task"))]
for index, handler in enumerate(handlers): assert not once(f"c{index}", handler)
assert not once("timed", plain, handlerTimeoutMs=600000)`,
    );
    await run.succeeded();
    assert.equal(
      (await client.read({ from: 2 })).messages.join(' '),
      'plain lambda partial decorated call nested awaitable task plain',
    );
    assert.equal(run.errors, '');
  });

  it('keeps one event loop for all messages, and nacks an exception or a cancelled task', async (t) => {
    const { run, errors } = await start(
      t,
      ['raise', 'cancel', 'stop'],
      `
loops, stop = set(), threading.Event()
async def handle(entry):
    loops.add(asyncio.get_running_loop())
    if entry["message"] == "raise": raise KeyError("k")
    if entry["message"] == "cancel": raise asyncio.CancelledError
    stop.set()
log.consume("jobs", handle, stop=stop, maxAttempts=1)
print([loop.is_closed() for loop in loops])`,
    );
    assert.equal(await run.succeeded(), '[True]\n');
    const types = (await errors('jobs')).map((error) => error.split(':')[0]);
    assert.deepEqual(types, ['KeyError', 'CancelledError']);
  });

  it('raises TypeError for a handler that cannot run, and costs no attempt', async (t) => {
    const { run, client, counts } = await start(
      t,
      ['a'],
      `
def generator(entry): yield
async def async_generator(entry): yield
async def asynchronous(entry): pass
for handler in generator, async_generator, functools.partial(generator), None:
    try: log.consume("never", handler)
    except TypeError as error: print(type(error).__name__)
async def main(): print(once("jobs", asynchronous))
asyncio.run(main())`,
    );
    assert.equal(await run.succeeded(), 'TypeError\n'.repeat(5));
    assert.deepEqual(await counts('jobs'), RELEASED);
    assert.equal((await client.consumers()).length, 1);
  });

  it('acknowledges a handler that returns executor.map, after its calls', async (t) => {
    const { run, counts } = await start(
      t,
      ['a'],
      `
from concurrent.futures import ThreadPoolExecutor
pool = ThreadPoolExecutor()
once("jobs", lambda entry: pool.map(print, [entry["message"]]))`,
    );
    assert.equal(await run.succeeded(), 'a\n');
    assert.deepEqual(await counts('jobs'), { ...RELEASED, backlog: 0 });
  });

  it('counts sys.exit as an attempt, unless a signal or the stop has caused it', async (t) => {
    const { run, counts, errors } = await start(
      t,
      ['a'],
      `
async def async_exit(entry): sys.exit(3)
print(once("code", lambda entry: sys.exit(2)), once("async", async_exit), once("timed", async_exit, handlerTimeoutMs=600000))
try: log.consume("zero", lambda entry: sys.exit(), maxAttempts=1)
except SystemExit: pass
def kill(number):
    os.kill(os.getpid(), number)
    time.sleep(600)
def uninstall(*arguments):
    signal.signal(signal.SIGTERM, signal.SIG_DFL)
    sys.exit(1)
def forget(number, frame):
    del number, frame
    sys.exit(1)
for on_signal in lambda *_: sys.exit(1), uninstall, forget, functools.partial(lambda code, number, frame: sys.exit(code), 1):
    signal.signal(signal.SIGTERM, on_signal)
    assert once("stopped", lambda entry: kill(signal.SIGTERM)) == "SystemExit"
signal.signal(signal.SIGALRM, lambda *_: sys.exit(4))
once("alarm", lambda entry: kill(signal.SIGALRM))
signal.signal(signal.SIGINT, signal.default_int_handler)
print(once("stopped", lambda entry: kill(signal.SIGINT)), once("stopped", lambda entry: sys.exit(0)))`,
    );
    assert.equal(
      await run.succeeded(),
      'SystemExit SystemExit SystemExit\nKeyboardInterrupt SystemExit\n',
    );
    for (const name of ['code', 'async', 'timed', 'zero', 'alarm'])
      assert.match((await errors(name)).join(), /^SystemExit/, name);
    assert.deepEqual(await counts('stopped'), RELEASED);
  });

  it('leaves the message to the parent when the child of a fork exits', async (t) => {
    const { run, counts } = await start(
      t,
      ['a'],
      `
def handle(entry):
    child = os.fork()
    if not child: sys.exit(1)
    os.waitpid(child, 0)
    print(log._request(module._Attempts(log), "/consumers/jobs", {}, None, "GET")[1]["inFlight"])
once("jobs", handle)`,
    );
    assert.equal(await run.succeeded(), '1\n');
    assert.deepEqual(await counts('jobs'), DONE);
  });

  it('cancels a handler after handlerTimeoutMs, ignores its result, and continues', async (t) => {
    const { run, client, errors } = await start(
      t,
      ['waits', 'awaits', 'hangs'],
      `
stop, ended = threading.Event(), threading.Semaphore(0)
async def awaits():
    try: await asyncio.sleep(600)
    finally: ended.release()
def handle(entry):
    if entry["message"] == "awaits": return awaits()
    if entry["message"] == "hangs":
        stop.set()
        time.sleep(600)
    log.cancellation().wait()
    ended.release()
    return {"message": "late", "tags": []}
log.consume("jobs", handle, stop=stop, maxAttempts=1, handlerTimeoutMs=200)
ended.acquire(), ended.acquire()`,
    );
    await run.succeeded();
    const error = 'TimeoutError: the handler timed out after 200 ms';
    assert.deepEqual(await errors('jobs'), [error, error, error]);
    assert.equal((await client.read()).length, 3);
  });

  it('fails when too many handlers have timed out and still run', async (t) => {
    const { run, counts } = await start(
      t,
      ['a', 'b', 'c'],
      `
module.ABANDONED_MAX = 2
log.consume("jobs", lambda entry: time.sleep(600), maxAttempts=1, handlerTimeoutMs=1)`,
    );
    assert.match((await run.ended).errors, /RuntimeError: 2 handlers have timed out/);
    assert.deepEqual(await counts('jobs'), { ...RELEASED, dead: 2 });
  });

  it('warns about a handler that blocks a stop, cancels it, and releases its message', async (t) => {
    const { run, counts } = await start(
      t,
      ['a'],
      `
module.STOP_GRACE_S = 0.1
def handle(entry):
    log.cancellation().wait()
    while not warned: time.sleep(0.01)
    raise module.Cancelled
warned, collector = [], logging.Handler()
collector.emit = warned.append
logging.getLogger("replicated_log").addHandler(collector)
print(once("jobs", handle), warned[0].getMessage())`,
    );
    assert.match(await run.succeeded(), /^None consumer jobs: .* message 1 is still running/);
    assert.deepEqual(await counts('jobs'), RELEASED);
  });

  it('stores the type, code, causes and frame of an error, within 1,000 characters', async (t) => {
    const { run, errors } = await start(
      t,
      ['a'],
      `
class Declined(Exception): code = "E_CARD"
class Broken(Exception):
    def __str__(self): raise ValueError
def charge(text):
    try: raise ConnectionRefusedError(111, "refused")
    except OSError as error: raise Declined(text) from error
def broken(entry): raise Broken
once("short", lambda entry: charge("no"))
once("long", lambda entry: charge("\\ud800" + "😀" * 5000))
once("library", lambda entry: json.loads("?"))
once("broken", broken)`,
    );
    await run.succeeded();
    const details =
      / \(code E_CARD\); cause: ConnectionRefusedError: \[Errno 111\] refused; at charge \(<string>:\d+\)$/;
    const [short = '', long = '', library = '', broken = ''] = (
      await Promise.all(['short', 'long', 'library', 'broken'].map(errors))
    ).flat();
    assert.equal(short.replace(details, ''), 'Declined: no');
    assert.match(long.replace(details, ''), /^Declined: \?😀{400,}$/u);
    assert.match(library, /^JSONDecodeError: .*; at <lambda> \(<string>:\d+\)$/);
    assert.match(broken, /^Broken; at broken /);
  });

  it('acknowledges an empty batch, and fails on an invalid result or a conflict', async (t) => {
    const { run, client, counts, errors } = await start(
      t,
      ['a'],
      `
acknowledged = [
    {"messages": [], "tags": []}, {"messages": (), "tags": ["job"]},
    {"message": "conditional", "tags": [], "unless": {"tags": ["none"], "allowTrimmed": True}, "w": 1},
]
for index, value in enumerate(acknowledged): once(f"c{index}", lambda entry: value)
once("invalid", lambda entry: {"message": 7, "tags": []})
once("conflict", lambda entry: {"message": "m", "tags": [], "unless": {"tags": ["job"], "after": 0}})`,
    );
    await run.succeeded();
    assert.deepEqual((await client.read()).messages, ['a', 'conditional']);
    for (const { name } of await client.consumers())
      if (!['invalid', 'conflict'].includes(name)) assert.deepEqual(await counts(name), DONE, name);
    assert.match((await errors('invalid')).join(), /HTTP Error 400/);
    assert.match((await errors('conflict')).join(), /^ConflictError/);
  });

  it('raises for an unknown option, and creates no consumer', async (t) => {
    const { run, client } = await start(
      t,
      [],
      `
for options in {"tag": ["a"]}, {"handlerTimeout": 1}:
    try: log.consume("jobs", print, **options)
    except TypeError as error: print(str(error).split("'")[1])`,
    );
    assert.equal(await run.succeeded(), 'tag\nhandlerTimeout\n');
    assert.deepEqual(await client.consumers(), []);
  });

  it('starts six slow messages at once in six idle workers', async (t) => {
    const { run } = await start(
      t,
      ['quick', 'quick'],
      `
stop, all_started, quick = threading.Event(), threading.Barrier(6), threading.Semaphore(0)
def handle(entry):
    if entry["message"] == "quick": return quick.release()
    all_started.wait()
    stop.set()
threads = [threading.Thread(target=lambda: log.consume("jobs", handle, stop=stop, ackTimeoutMs=600000)) for _ in range(6)]
for thread in threads: thread.start()
quick.acquire(), quick.acquire()
log.append(["slow"] * 6)
for thread in threads: thread.join()`,
    );
    await run.succeeded();
  });

  it('gives the appends of forked clones different keys, even with a seeded random', async (t) => {
    const { run, client } = await start(
      t,
      [],
      `
import random
log.append("warm")
for _ in range(2):
    child = os.fork()
    if not child:
        random.seed(1)
        log.append("click")
        os._exit(0)
    os.waitpid(child, 0)`,
    );
    await run.succeeded();
    assert.deepEqual((await client.read()).messages, ['warm', 'click', 'click']);
  });
});

describe('the pulls of the Python client', { skip, concurrency: 4 }, () => {
  const PRINT_SEQS = 'Log(*nodes).consume("jobs", lambda entry: print(entry["seq"]))';

  it('waits for its long poll after Ctrl-C, and releases the message that it returns', async (t) => {
    const released: string[] = [];
    const node = await fakeMaster(t, {}, async ({ max, release = [] }, send) => {
      released.push(...release);
      if (max === 0) return send();
      run.child.kill('SIGINT');
      await waitFor('the signal handler', () => run.output !== '');
      send(deliver(1));
    });
    const program = `
import replicated_log as module
module.WAIT_S = 600
def interrupt(*_):
    print("interrupted")
    raise KeyboardInterrupt
signal.signal(signal.SIGINT, interrupt)
${PRINT_SEQS}`;
    const run = python(t, [node], program);
    const { output, errors } = await run.ended;
    assert.deepEqual([output, released], ['interrupted\n', ['c.1.1']]);
    assert.match(errors, /KeyboardInterrupt/);
  });

  it('drops a message that has expired while the process was suspended', async (t) => {
    let pulls = 0;
    const node = await fakeMaster(t, { ackTimeoutMs: 300 }, async (pull, send, res) => {
      if (pull.max === 0) return send({ expired: pull.extend?.filter((id) => id === 'c.1.1') });
      pulls += 1;
      if (pulls === 2) send(deliver(2));
      if (pulls !== 1) return;
      run.child.kill('SIGSTOP');
      send(deliver(1));
      await Promise.all([once(res, 'finish'), sleep(300)]);
      run.child.kill('SIGCONT');
    });
    const run = python(t, [node], PRINT_SEQS);
    assert.match(await waitFor('a message', () => run.output || undefined), /^2/);
  });

  it('extends by an ack timeout that was lowered while its handler runs', async (t) => {
    const settings = { ackTimeoutMs: 86_400_000 };
    const node = await fakeMaster(t, settings, ({ max, extend }, send) => {
      if (extend !== undefined && run.output !== '') run.child.stdin?.end();
      send(max === 0 ? {} : deliver(1));
    });
    const program =
      'Log(*nodes).consume("jobs", lambda entry: sys.exit(print(1) or sys.stdin.read() or 0))';
    const run = python(t, [node], program);
    await waitFor('the handler', () => run.output !== '');
    settings.ackTimeoutMs = 300;
    await run.succeeded();
  });

  it('extends at another node if the first one stops responding', async (t) => {
    const settings = { ackTimeoutMs: 3000 };
    const frozen = await fakeNode(t, (res, { method, body }) => {
      if (method === 'PUT') json(res, 200, { ...settings, from: null, maxAttempts: 2 });
      else if (method === 'POST' && JSON.parse(body).max !== 0)
        json(res, 200, { ...deliver(1), expired: [] });
    });
    const other = await fakeMaster(t, settings, ({ extend }, send) => {
      if (extend !== undefined) run.child.stdin?.end();
      send();
    });
    const program = 'Log(*nodes).consume("jobs", lambda entry: sys.exit(sys.stdin.read() or 0))';
    const run = python(t, [frozen, other], program);
    await run.succeeded();
  });

  it('gives up a result that no master confirms once it is stopping', async (t) => {
    const node = await fakeNode(t, (res, { method, url, body }) => {
      if (url === '/messages') json(res, 503, problem(503, 'no-master'));
      else if (method !== 'POST') json(res, 200, { from: null, ackTimeoutMs: 600_000 });
      else
        json(res, 200, {
          messages: [],
          expired: [],
          ...(JSON.parse(body).max !== 0 && deliver(1)),
        });
    });
    const program =
      'module.SETTLE_S = 0.1\nprint(once("jobs", lambda entry: {"message": "r", "tags": []}))';
    assert.equal(await python(t, [node], PRELUDE + program).succeeded(), 'TimeoutError\n');
  });

  it('runs the last attempt of a timed-out message while no other thread holds a message', async (t) => {
    const held = new Set<string>();
    const heldBesideSuspect: string[] = [];
    let suspect: 'hidden' | 'ready' | 'in flight' | 'done' = 'hidden';
    let wasReleased = false;
    const node = await fakeMaster(t, {}, ({ max, ack = [], release = [] }, send) => {
      for (const id of [...ack, ...release]) held.delete(id);
      if (ack.includes('c.2.1')) suspect = 'done';
      if (release.includes('c.2.1')) {
        suspect = 'ready';
        wasReleased = true;
        run.child.stdin?.end();
      }
      if (max === 0) return send();
      if (suspect === 'hidden') {
        suspect = 'ready';
        held.add('c.1.1');
        return send(deliver(1));
      }
      if (suspect !== 'ready') return void setTimeout(send, 20);
      suspect = 'in flight';
      heldBesideSuspect.splice(0, Number.POSITIVE_INFINITY, ...held);
      send(deliver(2, { attempt: 2, timedOut: true }));
    });
    const program = `
log, stop = Log(*nodes), threading.Event()
def handle(entry):
    if entry["seq"] == 1: sys.stdin.read()
    else: stop.set()
    print(entry["seq"])
for _ in range(3): threading.Thread(target=lambda: log.consume("jobs", handle, stop=stop)).start()
for thread in threading.enumerate()[1:]: thread.daemon or thread.join()`;
    const run = python(t, [node], program);
    await waitFor('the ack', () => suspect === 'done');
    assert.equal(await run.succeeded(), '1\n2\n');
    assert.deepEqual([wasReleased, heldBesideSuspect], [true, []]);
  });
});
