/** The order of a connection's appends, and the work of their lookups in each turn. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { range } from '../../../../harness/support/range.ts';
import type { AppendLookup, LookupRequest } from '../../../../src/lib/server/core/append-lookup.ts';
import {
  AppendQueue,
  type Disposition,
  QueuedAppend,
  SLICE_BLOCKS_MAX,
  SLICE_MS,
  SLICE_STEPS_MAX,
} from '../../../../src/lib/server/core/append-queue.ts';
import type { Step } from '../../../../src/lib/server/core/log/block-queue.ts';
import type { Log } from '../../../../src/lib/server/core/log/log.ts';
import { packMessages } from '../../../../src/lib/server/core/log/messages.ts';
import type { Master } from '../../../../src/lib/server/core/master.ts';

interface Script extends Partial<LookupRequest> {
  /** What the steps of its lookup return before `done`. */
  readonly steps?: (Step | Error)[];
  readonly disposition?: Disposition | Error;
}

const CONDITIONAL = { conditions: [] };

function setUp() {
  const placed: string[] = [];
  const endOfTurn: (() => void)[] = [];
  const loads: (() => void)[] = [];
  const afterHandover: (() => void)[] = [];
  const state = { nowMs: 0, stepMs: 0, steps: 0, openLookups: 0 };
  const core = {
    activeMaster: {} as Master | null,
    log: { cold: {} } as Log,
    isHandingOver: false,
  };
  const queue = new AppendQueue({
    core,
    now: () => state.nowMs,
    createLookup({ steps = [], keys, messages }: Script) {
      state.openLookups += 1;
      const step = () => {
        state.nowMs += state.stepMs;
        state.steps += 1;
        const next = steps.shift() ?? 'done';
        if (next instanceof Error) throw next;
        return next;
      };
      const close = () => state.openLookups--;
      return { step, close, keys: keys && { messages } } as unknown as AppendLookup;
    },
    atEndOfTurn: (run) => endOfTurn.push(run),
    prefetch: (_, onLoaded) => loads.push(onLoaded),
    whenHandedOver: (onEnd) => core.isHandingOver && afterHandover.push(onEnd) > 0,
  });

  class Append extends QueuedAppend {
    onPlaced: (() => void) | null = null;
    isClosed = false;

    place(): Disposition {
      const { disposition = 'decided', messages } = this.request as Script & LookupRequest;
      if (disposition instanceof Error) throw disposition;
      placed.push(JSON.parse(new TextDecoder().decode(messages.bytes).slice(0, -1)));
      return disposition;
    }

    fail(error: unknown): void {
      placed.push((error as Error).message);
    }

    whenPlaced(onPlaced: () => void): void {
      this.onPlaced = onPlaced;
    }

    close(): void {
      this.isClosed = true;
    }
  }

  /** Overwrites the buffer of the messages afterwards, as the server does. */
  const add = (connection: object, text: string, script: Script = {}) => {
    const messages = packMessages([text]);
    const append = new Append({ messages, keys: null, afterKey: null, ...script });
    queue.add(connection, append);
    messages.bytes.fill(0);
    return append;
  };
  const runAll = (callbacks: (() => void)[]) => {
    for (const run of callbacks.splice(0)) run();
  };
  const endTurn = () => runAll(endOfTurn);
  const load = () => runAll(loads);
  const endHandover = () => {
    core.isHandingOver = false;
    runAll(afterHandover);
  };
  return { queue, core, state, placed, add, endTurn, load, endHandover };
}

const [ONE, OTHER] = [{}, {}];

describe('the appends of one connection', () => {
  it('are placed at once if they need no lookup', () => {
    const { core, state, placed, add } = setUp();
    add(ONE, 'a');
    core.log = { cold: null } as Log;
    add(ONE, 'b', { keys: ['k'] });
    core.activeMaster = null;
    add(ONE, 'c', CONDITIONAL);
    assert.deepEqual([placed, state.steps], [[...'abc'], 0]);
  });

  it('wait behind a search, unlike those of other connections', () => {
    const { queue, state, placed, add, endTurn, load } = setUp();
    const first = add(ONE, 'a', { keys: ['k'], steps: ['more', 7, 8] });
    assert.equal(first.lookup?.keys?.messages, first.request.messages);
    assert.equal(queue.whenEmpty(ONE, assert.fail), false);
    add(ONE, 'b');
    add(OTHER, 'c', { afterKey: 'k' });
    assert.equal(queue.whenEmpty(OTHER, assert.fail), false);
    assert.ok(queue.whenEmpty(ONE, () => placed.push('empty')));
    for (const _ of [7, 8]) {
      endTurn();
      assert.deepEqual(placed, ['c']);
      load();
    }
    endTurn();
    assert.deepEqual([placed, state.openLookups], [['c', 'a', 'b', 'empty'], 0]);
  });

  for (const [what, script] of [
    ['a leadership check', { disposition: 'unconfirmed' }],
    ['a forwarded condition', { ...CONDITIONAL, disposition: 'forwarded' }],
  ] as const) {
    it(`wait behind ${what} until that request is placed`, () => {
      const { queue, placed, add, endTurn } = setUp();
      const first = add(ONE, 'a', script);
      assert.equal(queue.whenEmpty(ONE, assert.fail), false);
      const second = add(ONE, 'b', script);
      assert.ok(queue.whenEmpty(ONE, () => {}));
      add(ONE, 'c');
      for (const [append, expected] of [
        [first, 'a'],
        [second, 'ab'],
      ] as const) {
        endTurn();
        assert.equal(placed.join(''), expected);
        append.onPlaced?.();
      }
      endTurn();
      assert.equal(placed.join(''), 'abc');
    });
  }

  it('do not wait behind a forwarded append without a condition', () => {
    const { placed, add } = setUp();
    add(ONE, 'a', { disposition: 'forwarded' });
    add(ONE, 'b');
    assert.deepEqual(placed, [...'ab']);
  });

  it('wait for the end of a handover', () => {
    const { core, placed, add, endTurn, endHandover } = setUp();
    core.isHandingOver = true;
    add(ONE, 'a');
    endTurn();
    assert.deepEqual(placed, []);
    endHandover();
    add(ONE, 'b');
    endTurn();
    assert.deepEqual(placed, [...'ab']);
  });

  it('continue after one that is cancelled or fails', () => {
    const { state, placed, add, endTurn, load } = setUp();
    const cancelled = add(ONE, 'a', { ...CONDITIONAL, steps: [7, 8] });
    add(ONE, 'b', { ...CONDITIONAL, steps: [new Error('in a step')] });
    add(ONE, 'c', { disposition: new Error('in place') });
    add(ONE, 'd');
    cancelled.isOver = true;
    load();
    endTurn();
    assert.deepEqual(placed, ['in a step', 'in place', 'd']);
    assert.deepEqual([cancelled.isClosed, state.openLookups], [true, 0]);
  });
});

describe('the lookups of one turn', () => {
  for (const [limit, stepMs, stepsMax] of [
    ['steps', 0, SLICE_STEPS_MAX],
    ['time', 1, SLICE_MS],
  ] as const) {
    it(`have one slice of ${limit} for arriving requests, and one for waiting requests`, () => {
      const { state, placed, add, endTurn } = setUp();
      state.stepMs = stepMs;
      add(ONE, 'a', { ...CONDITIONAL, steps: new Array(2 * stepsMax).fill('more') });
      add(OTHER, 'b', CONDITIONAL);
      assert.equal(state.steps, stepsMax);
      endTurn();
      assert.deepEqual([state.steps, placed], [2 * stepsMax, ['b']]);
      endTurn();
      assert.deepEqual(placed, [...'ba']);
    });
  }

  it('read a limited number of blocks', () => {
    const { placed, add, endTurn, load } = setUp();
    for (const n of range(0, SLICE_BLOCKS_MAX)) add({}, `${n}`, { ...CONDITIONAL, steps: [n] });
    load();
    endTurn();
    assert.equal(placed.length, SLICE_BLOCKS_MAX);
  });
});
