/** What the Python client writes to the logger `replicated_log`. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { python, skip } from '../../harness/python/support.ts';
import { clientOf, fakeNode } from '../../harness/sdk/client/support.ts';
import { startRecovered } from '../../harness/support/nodes/local.ts';
import { DEFAULT_SETTINGS } from '../../src/lib/protocol/consumers/settings.ts';

/** Collects the records in `records`. */
const PRELUDE = `
import logging, traceback
import replicated_log as module
log, stop, records = Log(*nodes), threading.Event(), []
collector = logging.Handler()
collector.emit = records.append
logging.getLogger("replicated_log").addHandler(collector)
`;

describe('the logger of the Python client', { skip, concurrency: 2 }, () => {
  for (const [error, calls, expected] of [
    ['KeyError()', 2, 'WARNING jobs 1 1 handle\nERROR jobs 1 2 handle\n'],
    ['module.PermanentError()', 1, 'ERROR jobs 1 1 handle\n'],
    ['module.Snooze(1)', 1, ''],
  ] as const) {
    it(`gets the failed attempts of a handler that raises ${error}`, async (t) => {
      const program = `${PRELUDE}
def handle(entry):
    if entry["attempt"] == ${calls}: stop.set()
    raise ${error}
log.append("job")
log.consume("jobs", handle, stop=stop, maxAttempts=2, retryMs=10)
for one in records:
    if one.exc_info: print(one.levelname, one.consumer, one.seq, one.attempt, traceback.extract_tb(one.exc_info[2])[-1].name)`;
      assert.equal(await python(t, [await startRecovered(t, [])], program).succeeded(), expected);
    });
  }

  it('gets one warning for each kept setting that the workers omit, with the value that ends it', async (t) => {
    const master = await startRecovered(t, []);
    const slow = { delayMs: 1, retryMs: 60_000, maxPerMinute: 6000, maxPerKeyPerMinute: 3000 };
    await clientOf([master]).createConsumer('jobs', { orderBy: 'k:', ...slow });
    const program = `${PRELUDE}
for settings in {"delayMs": None}, ${JSON.stringify(slow)}:
    stop.clear()
    log.append("job")
    log.consume("jobs", lambda entry: stop.set(), stop=stop, orderBy="k:", concurrency=2, **settings)
for one in records: print(one.getMessage().split("; ")[1])`;
    const expected = Object.entries(slow).map(
      ([name, value]) =>
        `pass ${name}=${DEFAULT_SETTINGS[name as keyof typeof slow]} to end that, or ${name}=${value} to confirm it\n`,
    );
    assert.equal(await python(t, [master], program).succeeded(), expected.join(''));
  });

  it('gets one record for an outage that four threads meet', async (t) => {
    const program = `${PRELUDE}
module.WARNING_INTERVAL_S = 600
outages, report = threading.Semaphore(0), module._Attempts._report_outage
module._Attempts._report_outage = lambda *arguments: (report(*arguments), outages.release())
for _ in range(4): threading.Thread(target=log.consume, args=("jobs", print), daemon=True).start()
for _ in range(4): outages.acquire()
print([(one.levelname, one.getMessage().split(",")[0]) for one in records])`;
    const run = python(t, [await fakeNode(t, (res) => void res.destroy())], program);
    assert.equal(await run.succeeded(), "[('WARNING', 'no response for 3 s')]\n");
  });

  it('prints a failure once, with its traceback, if logging is not configured', async (t) => {
    const program = `
log, stop = Log(*nodes), threading.Event()
log.append("job")
log.consume("jobs", lambda _: stop.set() or 1 / 0, stop=stop)`;
    const run = python(t, [await startRecovered(t, [])], program);
    await run.succeeded();
    assert.equal(run.errors.match(/message 1 failed/g)?.length, 1);
    assert.match(run.errors, /Traceback.*ZeroDivisionError/s);
  });

  const FAIL_ONE = `
import logging.config
logging.config.dictConfig({"version": 1})
logging.basicConfig()
log, stop = Log(*nodes), threading.Event()
log.append("job")
log.consume("jobs", lambda _: stop.set() or 1 / 0, stop=stop)`;

  it('is the only report of a failure', async (t) => {
    const run = python(t, [await startRecovered(t, [])], FAIL_ONE);
    await run.succeeded();
    assert.equal(run.errors.match(/message 1 failed/g)?.length, 1);
  });

  it('is not disabled by a dictConfig after the import', async (t) => {
    const run = python(t, [await startRecovered(t, [])], FAIL_ONE);
    await run.succeeded();
    assert.match(run.errors, /^WARNING:replicated_log:consumer jobs: attempt 1 of message 1/);
  });

  it('is replaced by the root logger if it is disabled', async (t) => {
    const program = `import logging\nlogging.getLogger("replicated_log")${FAIL_ONE}`;
    const run = python(t, [await startRecovered(t, [])], program);
    await run.succeeded();
    assert.match(run.errors, /^WARNING:root:consumer jobs: attempt 1 .*ZeroDivisionError/s);
  });

  it('keeps no memory for 100,000 failures', async (t) => {
    // Deliveries from a node would take a minute.
    const program = `
import gc, logging, replicated_log as module
logging.getLogger().addHandler(logging.NullHandler())
worker = module._Worker(module._Consumer(Log(1), "jobs", threading.Event()), None)
before = sys.getallocatedblocks()
for seq in range(100000): worker._settle_raised({"id": "id", "seq": seq, "attempt": 1}, KeyError(seq))
gc.collect()
print(sys.getallocatedblocks() - before)`;
    const blocks = Number(await python(t, [], program).succeeded());
    assert(blocks < 10_000, `${blocks} more blocks are allocated`);
  });
});
