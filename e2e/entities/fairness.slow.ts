/** Commands beside other clients that keep their entities busy. */
import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { clientOf } from '../../harness/sdk/client/support.ts';
import { change, charge, move, openWallets, setUp } from '../../harness/sdk/entities/support.ts';
import { range } from '../../harness/support/range.ts';
import { DEADLINE_MS, waitFor } from '../../harness/support/wait.ts';
import { Streak } from '../../src/lib/sdk/events/entities/streak.ts';

it('decideAcross finishes while two other clients append to its entities back to back', async (t) => {
  const { nodes, log, wallets } = await setUp(t);
  let isBusy = true;
  const rivals = ['a', 'b'].map(async (id) => {
    const rival = openWallets(clientOf(nodes));
    while (isBusy) await rival.decide(id, () => change(1, id));
  });
  try {
    await waitFor('busy rivals', async () => (await log.read({ last: 0 })).length > 200);
    for (const _ of range(1, 3)) {
      const signal = AbortSignal.timeout(DEADLINE_MS);
      assert(await wallets.decideAcross(['a', 'b'], () => move(1, 'a', 'b'), { signal }));
    }
  } finally {
    isBusy = false;
    await Promise.all(rivals);
  }
});

/** When the pauses of one process end, until the clock shows 2,200 ms. */
function listPauseEnds(start: number, cycleMs: number, gapMs: number): number[] {
  const streak = new Streak();
  const ends: number[] = [];
  for (let now = start; now < 2200; now += gapMs) {
    const pauseMs = streak.takePauseMs(now);
    if (pauseMs > 0) ends.push(now + pauseMs);
    now += pauseMs + cycleMs;
    streak.noteAppend(now);
  }
  return ends;
}

it('busy processes pause at the same times, and a process with long gaps never pauses', () => {
  assert.deepEqual(listPauseEnds(1260, 1, 0).slice(1), [1520, 1770, 2100]);
  assert.deepEqual(listPauseEnds(1313, 7, 1).slice(1), [1520, 1770, 2100]);
  assert.deepEqual(listPauseEnds(1000, 1, 20), [2100]);
  assert.deepEqual(listPauseEnds(0, 1, 100), []);
});

it('a busy entity starts no cycle during its pause', async (t) => {
  const { wallets } = await setUp(t);
  // The long pause has 97 ms left.
  const now = Math.ceil(Date.now() / 2000) * 2000 + 3;
  t.mock.method(Date, 'now', () => now);
  for (const _ of range(1, 16)) await wallets.decide('a', charge(1));
  const calledAt = performance.now();
  await wallets.decide('a', () => {
    assert(performance.now() - calledAt > 50);
    return null;
  });
});

it('a pause ends under fake timers', async (t) => {
  const { wallets } = await setUp(t);
  t.mock.timers.enable({ apis: ['setTimeout', 'Date'], now: Date.now() });
  for (const _ of range(1, 40)) await wallets.decide('a', charge(1));
  t.mock.timers.reset();
  assert.equal((await wallets.load('a')).version, 41);
});

it('a load does not wait for a command that keeps conflicting', async (t) => {
  const { events, wallets } = await setUp(t);
  const deciding = wallets.decide('a', (_, version) => {
    if (version < 10) void events.append(change(1));
    return change(1);
  });
  const [{ version }] = await Promise.all([wallets.load('a'), deciding]);
  assert.equal(version, 4);
});

/** Returns a function that advances `performance.now`, which otherwise stands still. */
function stopClock(t: TestContext) {
  let now = Math.ceil(performance.now());
  t.mock.method(performance, 'now', () => now);
  return (ms: number) => {
    now += ms;
  };
}

it('a command warns once after 300 conflicts', async (t) => {
  const { events, wallets } = await setUp(t);
  // On a slow machine, the warning after 10 s of conflicts would come first.
  stopClock(t);
  const { mock } = t.mock.method(process, 'emitWarning', () => {});
  await wallets.decide('a', (_, version) => {
    if (version < 305) void events.append(change(1));
    return change(1);
  });
  const warnings = mock.calls.map((call) => `${call.arguments[0]}`.match(/\d+ conflicts/)?.[0]);
  assert.deepEqual(warnings.filter(Boolean), ['300 conflicts']);
});

it('a burst of slow commands finishes beside a writer that appends regularly', async (t) => {
  const { events, wallets } = await setUp(t);
  const advance = stopClock(t);
  let runs = 0;
  const decider = () => {
    assert(++runs < 2000, 'the burst starves');
    advance(1);
    if (runs % 30 === 0) void events.append(change(0));
    return change(1);
  };
  await Promise.all(range(1, 200).map(() => wallets.decide('a', decider)));
  assert.equal((await wallets.load('a')).state.cents, 300);
});

it('a batch takes no further command after 50 ms of deciders', async (t) => {
  const { log, wallets } = await setUp(t);
  const advance = stopClock(t);
  const { mock } = t.mock.method(log, 'append');
  const decider = () => {
    advance(10);
    return change(1);
  };
  await Promise.all(range(1, 12).map(() => wallets.decide('a', decider)));
  assert.deepEqual(
    mock.calls.map((call) => call.arguments[0].length),
    [5, 5, 2],
  );
});

it('a slow command warns after 10 s of conflicts', async (t) => {
  const { events, wallets } = await setUp(t);
  const advance = stopClock(t);
  const { mock } = t.mock.method(process, 'emitWarning', () => {});
  await wallets.decide('a', (_, version) => {
    advance(2000);
    if (version < 10) void events.append(change(1));
    return change(1);
  });
  const warnings = mock.calls.map((call) => `${call.arguments[0]}`.match(/\d+ conflicts/)?.[0]);
  assert.deepEqual(warnings.filter(Boolean), ['6 conflicts']);
});
