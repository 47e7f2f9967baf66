/** A Python worker with `concurrency`: its event loop, and each way in which it ends. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { python, skip } from '../../harness/python/support.ts';
import { clientOf } from '../../harness/sdk/client/support.ts';
import { startRecovered } from '../../harness/support/nodes/local.ts';
import { waitFor } from '../../harness/support/wait.ts';

/** `consume` prints how the worker has ended. `together` waits until three handlers run. */
const PRELUDE = `
import asyncio, time
import replicated_log as module
log, stop, together = Log(*nodes), threading.Event(), threading.Barrier(3).wait
def say(text): os.write(1, f"{text}\\n".encode())
def consume(handler, name="jobs", **options):
    try: log.consume(name, handler, stop=stop, **{"concurrency": 3, "maxAttempts": 1, "ackTimeoutMs": 600000, **options})
    except BaseException as error: say(f"{type(error).__name__} {getattr(error, 'code', '')}".strip())
    else: say("returned")
`;

/** Starts a master with `count` jobs, and a program that uses it. */
async function start(t: TestContext, count: number, program: string) {
  const master = await startRecovered(t, []);
  const client = clientOf([master]);
  await client.append(Array(count).fill('job'));
  const launch = () => python(t, [master], PRELUDE + program);
  const readCounts = async () => {
    const { backlog, inFlight, dead } = await client.consumer('jobs');
    return { backlog, inFlight, dead };
  };
  return { master, client, run: launch(), launch, readCounts };
}

const settled = (backlog: number, dead = 0) => ({ backlog, inFlight: 0, dead });

describe('a Python worker with concurrency', { skip, concurrency: 3 }, () => {
  it('holds that many messages, and finishes them after stop', async (t) => {
    const { run, readCounts } = await start(
      t,
      10,
      `
signal.signal(signal.SIGTERM, lambda *_: stop.set())
consume(lambda entry: say("running") or stop.wait())`,
    );
    await waitFor('three handlers', () => run.output === 'running\n'.repeat(3));
    assert.equal((await readCounts()).inFlight, 3);
    run.child.kill('SIGTERM');
    assert.match(await run.succeeded(), /returned\n$/);
    assert.deepEqual(await readCounts(), settled(7));
  });

  const WAITING = {
    synchronous:
      'def handle(entry):\n    say("running")\n    log.cancellation().wait()\n    say("cleaned")',
    async: `
async def handle(entry):
    say("running")
    try: await asyncio.sleep(600)
    finally:
        await asyncio.sleep(0.1)
        say("cleaned")`,
  };
  for (const [kind, count, signal, error] of [
    ['synchronous', 3, 'SIGINT', 'KeyboardInterrupt'],
    ['synchronous', 3, 'SIGTERM', 'SystemExit 5'],
    ['async', 3, 'SIGINT', 'KeyboardInterrupt'],
    ['async', 1, 'SIGTERM', 'SystemExit 5'],
  ] as const) {
    it(`of ${count} interrupts ${kind} handlers on ${signal}, and releases their messages`, async (t) => {
      const { run, readCounts } = await start(
        t,
        3,
        `
module._CLEANUP_S = module.STOP_GRACE_S = 600
signal.signal(signal.SIGINT, signal.default_int_handler)
signal.signal(signal.SIGTERM, lambda *_: sys.exit(5))
${WAITING[kind]}
consume(handle, concurrency=${count})`,
      );
      const running = 'running\n'.repeat(count);
      await waitFor('the handlers', () => run.output === running);
      run.child.kill(signal);
      assert.equal(await run.succeeded(), `${running}${'cleaned\n'.repeat(count)}${error}\n`);
      assert.deepEqual(await readCounts(), settled(3));
    });
  }

  it('raises a fatal error after the other handlers, and leaves stop unset', async (t) => {
    const { run, readCounts } = await start(
      t,
      5,
      `
module.STOP_GRACE_S, module._FATAL_GRACE_S = 0, 600
def handle(entry):
    together()
    if entry["seq"] == 2: sys.exit(3)
    log.cancellation().wait()
consume(handle)
say(stop.is_set())`,
    );
    assert.equal(await run.succeeded(), 'SystemExit 3\nFalse\n');
    assert.deepEqual(await readCounts(), settled(2, 1));
  });

  it('raises TimeoutError if no master confirms the last ack after stop', async (t) => {
    const { master, run } = await start(
      t,
      1,
      `
module.SETTLE_S = 0.1
def handle(entry):
    say("running")
    sys.stdin.read()
    stop.set()
consume(handle)`,
    );
    await waitFor('the handler', () => run.output !== '');
    await master.stop('SIGKILL');
    run.child.stdin?.end();
    assert.equal(await run.succeeded(), 'running\nTimeoutError\n');
  });

  it('raises 404 for a deleted consumer, although a handler hangs', async (t) => {
    const { run, client } = await start(
      t,
      1,
      `
module._FATAL_GRACE_S = 0.1
consume(lambda entry: say("running") or time.sleep(600))`,
    );
    await waitFor('the handler', () => run.output !== '');
    await client.deleteConsumer('jobs');
    assert.equal(await run.succeeded(), 'running\nHTTPError 404\n');
  });

  it('raises the SystemExit of an async handler, after the others have finished', async (t) => {
    const { run, readCounts } = await start(
      t,
      3,
      `
module.STOP_GRACE_S, module._FATAL_GRACE_S = 0, 600
async def handle(entry):
    await asyncio.get_running_loop().run_in_executor(None, together)
    if entry["seq"] == 2: sys.exit(3)
    while not log.cancellation().is_set(): await asyncio.sleep(0.01)
consume(handle)`,
    );
    assert.equal(await run.succeeded(), 'SystemExit 3\n');
    assert.deepEqual(await readCounts(), settled(0, 1));
  });

  it('shares one event loop between consumers, also after a timeout, and closes it', async (t) => {
    const { run } = await start(
      t,
      4,
      `
loops, ended = set(), []
async def handle(entry):
    loops.add(asyncio.get_running_loop())
    try: await asyncio.sleep(600)
    finally:
        ended.append(entry)
        if len(ended) == 8: stop.set()
other = threading.Thread(target=lambda: consume(handle, "other", concurrency=1, handlerTimeoutMs=300, maxAttempts=9))
other.start()
consume(handle, handlerTimeoutMs=300, maxAttempts=9)
other.join()
say([loop.is_closed() for loop in loops])`,
    );
    assert.equal(await run.succeeded(), 'returned\nreturned\n[True]\n');
  });

  it('counts no attempt for handlers that cannot start in a blocked event loop', async (t) => {
    const { run, readCounts } = await start(
      t,
      1,
      `
module.ABANDONED_MAX, module.WAIT_S = 4, 1
async def handle(entry):
    log.append(["innocent"] * 2)
    time.sleep(600)
consume(handle, handlerTimeoutMs=1000)`,
    );
    assert.equal(await run.succeeded(), 'RuntimeError\n');
    assert.match(run.errors, /another handler blocks the event loop/);
    assert.deepEqual(await readCounts(), settled(2, 1));
  });

  it('runs each async handler once, although together they block the loop beyond their limit', async (t) => {
    // The sleeps of eight handlers exceed the limit, but one has ample time, even on a busy machine.
    const { run, readCounts } = await start(
      t,
      8,
      `
runs = []
async def handle(entry):
    time.sleep(0.6)
    runs.append(entry["seq"])
    if len(runs) == 8: stop.set()
consume(handle, concurrency=8, handlerTimeoutMs=2000)
say(sorted(runs))`,
    );
    assert.equal(await run.succeeded(), 'returned\n[1, 2, 3, 4, 5, 6, 7, 8]\n');
    assert.deepEqual(await readCounts(), settled(0));
  });

  it("counts an async handler's limit from its first turn", async (t) => {
    const { run, readCounts } = await start(
      t,
      1,
      `
async def handle(entry):
    if entry["seq"] == 1:
        log.append("second")
        time.sleep(2)
    else:
        await asyncio.sleep(2)
        stop.set()
consume(handle, handlerTimeoutMs=3500)`,
    );
    assert.equal(await run.succeeded(), 'returned\n');
    assert.deepEqual(await readCounts(), settled(0));
  });

  it("gives each async handler a copy of the caller's context", async (t) => {
    const { run } = await start(
      t,
      6,
      `
from contextvars import ContextVar
tenant, seen = ContextVar("tenant"), []
tenant.set("caller")
async def handle(entry):
    seen.append(tenant.get())
    tenant.set("ann")
    if len(seen) == 6: stop.set()
consume(handle)
say(set(seen))`,
    );
    assert.equal(await run.succeeded(), "returned\n{'caller'}\n");
  });

  it('raises TypeError for an async handler if it blocks the event loop of its caller', async (t) => {
    const { run, readCounts } = await start(
      t,
      1,
      `
async def main(): consume(lambda entry: asyncio.sleep(0))
asyncio.run(main())`,
    );
    assert.equal(await run.succeeded(), 'TypeError\n');
    assert.deepEqual(await readCounts(), settled(1));
  });

  it('runs the last attempts after a crash one at a time', async (t) => {
    const { run, launch, readCounts } = await start(
      t,
      3,
      `
running, counts = set(), []
def handle(entry):
    if entry["attempt"] == 1:
        together()
        os._exit(0)
    running.add(entry["seq"])
    time.sleep(0.3)
    counts.append(len(running))
    running.remove(entry["seq"])
    if len(counts) == 3: stop.set()
consume(handle, maxAttempts=2, ackTimeoutMs=3000)
say(counts)`,
    );
    await run.succeeded();
    assert.equal(await launch().succeeded(), 'returned\n[1, 1, 1]\n');
    assert.deepEqual(await readCounts(), settled(0));
  });

  it('rejects an invalid number before it creates the consumer', async (t) => {
    const { run, client } = await start(
      t,
      1,
      'for count in 0, 257, 1.5, "4", True: consume(print, concurrency=count)',
    );
    assert.equal(await run.succeeded(), 'ValueError\n'.repeat(5));
    assert.deepEqual(await client.consumers(), []);
  });
});
