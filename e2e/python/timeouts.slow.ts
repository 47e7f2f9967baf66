/** What a Python call does when its timeout ends. `e2e/write-concern/` adds a real failover. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { python, skip } from '../../harness/python/support.ts';
import { fakeNode, json, problem, RECEIPT } from '../../harness/sdk/client/support.ts';
import { startProxy } from '../../harness/support/http/http-proxy.ts';
import { startRecovered } from '../../harness/support/nodes/local.ts';

const APPEND = 'log.append("m", key="k", timeout=0.3)';
const DECIDE = 'log.decide(["t"], lambda _: {"message": "m"}, key="k", timeout=0.3)';
const PLAIN = 'log = Log(*nodes)';
const RAISING = 'log = Log(*nodes, raise_on_timeout=True)';
const NO_WAIT = `module.WAIT_S = 0\n${PLAIN}`;
const STRICT = `warnings.simplefilter("error", RuntimeWarning)\n${PLAIN}`;
const OVERRIDING = `
class Own(Log):
    def append(self, message, **terms): super().append(message, **terms)
log = Own(*nodes)`;

/** Prints the call's outcome. It retries if a busy machine has delayed the response. */
const reportOutcome = (setup: string, call: string) => `
import replicated_log as module, warnings
with warnings.catch_warnings(record=True) as caught:
    exec(${JSON.stringify(setup)})
    while True:
        try: ${call}
        except TimeoutError as error:
            if "required nodes" not in str(error): continue
            print("raises" if "key='k'" in str(error) else error)
        else: print("warns" if any("can still lose" in str(one.message) for one in caught) else "returns")
        break`;

/** A master with an empty history, whose appends stay at `stored` of `size` nodes. */
function startStalledMaster(t: TestContext, stored: number, size: number) {
  const names = ['a', 'b', 'c', 'd'].slice(0, size);
  const receipt = {
    ...RECEIPT,
    w: size,
    acked: names.slice(0, stored),
    pending: names.slice(stored),
  };
  return fakeNode(t, (res, { method }) => {
    if (method === 'GET') res.writeHead(200, { 'log-position': '0' }).end();
    else setTimeout(() => json(res, 202, receipt), 100);
  });
}

describe('a Python write whose timeout ends before w is met', { skip, concurrency: 2 }, () => {
  for (const [name, setup, call, stored, size, outcome] of [
    ['append', PLAIN, APPEND, 1, 3, 'warns'],
    ['append', PLAIN, APPEND, 2, 4, 'warns'],
    ['append', PLAIN, APPEND, 2, 3, 'returns'],
    ['append under -W error', STRICT, APPEND, 1, 3, 'returns'],
    ['append with raise_on_timeout', RAISING, APPEND, 1, 3, 'raises'],
    ['append with raise_on_timeout', RAISING, APPEND, 2, 3, 'raises'],
    ['append with a WAIT_S of 0', NO_WAIT, APPEND, 1, 3, 'returns'],
    ['decide', PLAIN, DECIDE, 1, 3, 'raises'],
    ['decide', PLAIN, DECIDE, 2, 3, 'returns'],
    ['decide through an override of append', OVERRIDING, DECIDE, 1, 3, 'raises'],
    ['decide with raise_on_timeout', RAISING, DECIDE, 2, 3, 'raises'],
    ['decide with a WAIT_S of 0', NO_WAIT, DECIDE, 1, 3, 'returns'],
  ] as const) {
    it(`${name} ${outcome} at ${stored} of ${size} nodes`, async (t) => {
      const node = await startStalledMaster(t, stored, size);
      assert.equal(await python(t, [node], reportOutcome(setup, call)).succeeded(), `${outcome}\n`);
    });
  }
});

describe('a fraction of a second in Python', { skip, concurrency: 2 }, () => {
  /** The client's clock stands still, so the speed of the machine does not matter. */
  const STOP_CLOCK = 'import time, replicated_log as module\ntime.monotonic = lambda: 1000\n';

  for (const [name, program] of [
    ['timeout', 'Log(*nodes).append("m", timeout=0.25)'],
    ['WAIT_S', 'module.WAIT_S = 0.25\nLog(*nodes).append("m")'],
  ]) {
    it(`is sent as the wait of an append, for ${name}`, async (t) => {
      const proxy = await startProxy(t, await startRecovered(t, []));
      await python(t, [proxy], STOP_CLOCK + program).succeeded();
      assert.equal(proxy.requests[0]?.headers.prefer, 'wait=0.25');
    });
  }
});

describe('Python calls with a short timeout', { skip, concurrency: 2 }, () => {
  const FAULTS = {
    unresponsive: (t: TestContext) => fakeNode(t, () => {}),
    'without a master': (t: TestContext) =>
      fakeNode(t, (res) => void setTimeout(() => json(res, 503, problem(503, 'no-master')), 400)),
  };
  for (const [fault, startFaulty] of Object.entries(FAULTS)) {
    for (const [name, call] of [
      ['append', APPEND],
      ['decide', DECIDE],
      ['read', 'log.read(timeout=0.3)'],
    ]) {
      it(`${name} leaves a first node that is ${fault}`, async (t) => {
        const program = `${RAISING}
for _ in range(6):
    try: ${call}
    except TimeoutError: continue
    print("served")
    break`;
        const nodes = [await startFaulty(t), await startRecovered(t, [])];
        assert.equal(await python(t, nodes, program).succeeded(), 'served\n');
      });
    }
  }

  it('do not return to that node because a concurrent read has succeeded there', async (t) => {
    let finishRead = () => {};
    const stale = await fakeNode(t, (res, { method }) => {
      if (method === 'POST') return void setTimeout(() => res.destroy(), 400);
      finishRead = () => json(res, 200, []);
      run.child.stdin?.end();
    });
    const current = await fakeNode(t, (res) => {
      finishRead();
      finishRead = () => {};
      json(res, 201, RECEIPT);
    });
    const program = `${RAISING}
import replicated_log as module
module.WAIT_S = 60
reader = threading.Thread(target=lambda: log.read(timeout=600))
reader.start()
sys.stdin.read()
try: ${APPEND}
except TimeoutError: Log(nodes[1]).append("ends the read")
reader.join()
print(log.nodes[0] == nodes[1])`;
    const run = python(t, [stale, current], program);
    assert.equal(await run.succeeded(), 'True\n');
  });
});
