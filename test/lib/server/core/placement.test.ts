/** The result of each append of a request, at a master with two secondaries. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { SealingDisk } from '../../../../harness/server/core/log/sealing-disk.ts';
import {
  type HarnessOptions,
  MasterHarness,
  NEVER,
} from '../../../../harness/server/core/master-harness.ts';
import { filterOf } from '../../../../harness/server/core/tags/support.ts';
import type { WriteConcern } from '../../../../src/lib/protocol/appends/write-concern-value.ts';
import { AppendLookup } from '../../../../src/lib/server/core/append-lookup.ts';
import type { ConfirmEnd } from '../../../../src/lib/server/core/concerns/read-index.ts';
import type { ColdLog } from '../../../../src/lib/server/core/log/cold-log.ts';
import { packMessages } from '../../../../src/lib/server/core/log/messages.ts';
import type { Master } from '../../../../src/lib/server/core/master.ts';
import {
  Placement,
  type PlacementHost,
  type PlacementRequest,
  REJECTION_WAIT_MS,
} from '../../../../src/lib/server/core/placement.ts';
import type { Rejection } from '../../../../src/lib/server/core/rejection.ts';
import { Condition } from '../../../../src/lib/server/core/tags/condition.ts';

const NO_MASTER: Rejection = { kind: 'rejected', problem: 'no-master', reason: null };
const unless = (tag: string) => new Condition(filterOf(tag), null);
/** A condition whose position is beyond the end of the log. */
const cut = () => new Condition(null, 100);

/** Each text is its own tag and, unless `keys` is given, its own key. */
function setUp(options: HarnessOptions & { readonly isElected?: boolean } = {}) {
  const harness = new MasterHarness(options).allUp();
  const { master } = harness;
  const checks: ((end: ConfirmEnd) => void)[] = [];
  const core = {
    activeMaster: master as Master | null,
    members: options.isElected ? [] : null,
    keys: master.keys,
    get committed() {
      return master.committed;
    },
    get length() {
      return master.length;
    },
  };
  const host: PlacementHost<null> = {
    core,
    now: () => harness.now,
    append: (request, listener) =>
      core.activeMaster?.append(request, harness.now, (end) => listener.onWaitEnd(end)) ??
      NO_MASTER,
    await: (seq, w, deadline, listener) =>
      master.await(seq, w, deadline, harness.now, (end) => listener.onWaitEnd(end)),
    confirmMaster: (_, onEnd) => {
      checks.push(onEnd);
      return null;
    },
  };

  /** `results` has the flushed results, as `<at>+<count> <outcome>`. */
  function place(texts: string, fields: Partial<PlacementRequest> = {}, isConfirmed = true) {
    const list = texts.split(' ');
    const request: PlacementRequest = {
      messages: { ...packMessages(list), tags: list },
      keys: list,
      afterKey: null,
      w: 1,
      expectedLength: null,
      isPreconditionMet: null,
      deadline: NEVER,
      messageBytesMax: 4,
      ...fields,
    };
    const decided: string[] = [];
    const results: string[] = [];
    const placement = new Placement(host, request, {
      origin: null,
      newKey: () => 'generated',
      onStored: ({ at, count, accepted: { seq, isDuplicate, w } }, end) =>
        decided.push(`${at}+${count} ${isDuplicate ? 'duplicate' : 'seq'} ${seq} w=${w} ${end}`),
      onRejected: (at, count, { problem }) => decided.push(`${at}+${count} ${problem}`),
      flush: () => results.push(...decided.splice(0).sort()),
    });
    const lookup = master.log.cold && new AppendLookup(master.log, master.keys, request);
    while (lookup !== null && lookup.step() !== 'done');
    const outcome = placement.place(isConfirmed, lookup);
    master.flush(harness.now);
    return { placement, results, outcome: typeof outcome === 'string' ? outcome : outcome.problem };
  }
  return { harness, master, core, host, checks, place };
}

describe('a bulk append', () => {
  it('shares one wait and one result if all appends are new', () => {
    const { harness, master, place } = setUp();
    const { results } = place('a b c', { w: 2 });
    assert.deepEqual([results, master.waiting], [[], 1]);
    harness.ack('s1', 3);
    assert.deepEqual(results, ['0+3 seq 1 w=2 acked']);
  });

  for (const [where, options] of [
    ['in memory', () => ({})],
    [
      'on disk',
      () => ({ journal: Object.assign(new SealingDisk(2, 1), { isDurableAtOnce: true }) }),
    ],
  ] as const) {
    it(`gives each append its own result, with the originals ${where}`, () => {
      const { place } = setUp(options());
      for (const text of 'abc') place(text, { deadline: 0 });
      const keys = ['x', 'a', 'b', 'c', 'large', 'y', 'z', 'y'];
      const { results } = place('x a b other large y z y', { keys, afterKey: 'a', deadline: 0 });
      assert.deepEqual(
        results.map((result) => result.replace(/ w=.*/, '')),
        [
          '0+1 seq 4',
          '1+2 duplicate 1',
          '3+1 content-too-large',
          '4+1 content-too-large',
          '5+2 seq 5',
          '7+1 duplicate 5',
        ],
      );
      assert.equal(place('v w', { afterKey: 'x' }).outcome, 'placed');
      assert.equal(place('u', { afterKey: 'unknown' }).outcome, 'out-of-order');
    });
  }

  it('rejects only the append that has 17 tags with its writer', () => {
    const tags = ['~by:s', `${'a,'.repeat(16)}~by:s`, '~by:s'];
    const { results } = setUp().place('a b c', { messages: { ...packMessages([...'abc']), tags } });
    assert.deepEqual(results, ['0+1 seq 1 w=1 acked', '1+1 bad-tag', '2+1 seq 2 w=1 acked']);
  });

  it('stores the appends that still fit in a nearly full log', () => {
    const { place } = setUp({ logBytesMax: 100 });
    assert.deepEqual(place('a b').results, ['0+1 seq 1 w=1 acked', '1+1 log-full']);
  });

  it('checks each condition against the appends before it', () => {
    const { place } = setUp();
    const { results } = place('a b c', { conditions: [null, unless('a'), unless('b')] });
    assert.deepEqual(results, ['0+1 seq 1 w=1 acked', '1+1 conflict', '2+1 seq 2 w=1 acked']);
    const independent = place('d e', { conditions: [unless('x'), null] });
    assert.deepEqual(independent.results, ['0+2 seq 3 w=1 acked']);
  });

  it('is placed one by one if an elected master may raise the write concern of only some', () => {
    const { host, place } = setUp({ isElected: true });
    const { append } = host;
    const counts: number[] = [];
    host.append = (request, ...rest) => {
      counts.push(request.messages.ends.length);
      return append(request, ...rest);
    };
    place('a b', { conditions: [unless('x'), null] });
    place('c d', { conditions: [unless('x'), null], w: 'all' });
    assert.deepEqual(counts, [1, 1, 2]);
  });

  it('is rejected as a whole by a node that accepts no appends', () => {
    const { harness, master, core, place } = setUp();
    place('a');
    master.stop(harness.now, 0);
    assert.equal(place('b a').outcome, 'shutting-down');
    assert.deepEqual(place('a b').results, ['0+1 duplicate 1 w=1 acked', '1+1 shutting-down']);
    core.activeMaster = null;
    assert.equal(place('b large', { afterKey: 'unknown' }).outcome, 'no-master');
  });

  it('stores the other appends if one conflicts with the log', () => {
    const { place } = setUp();
    place('a');
    const { results } = place('b c', { conditions: [unless('a'), null] });
    assert.deepEqual(results, ['0+1 conflict', '1+1 seq 2 w=1 acked']);
  });

  it('acknowledges a group only when its last append is replicated', () => {
    const { harness, place } = setUp();
    place('a b');
    const { results } = place('a b', { w: 2 });
    harness.ack('s1', 1);
    assert.deepEqual(results, []);
    harness.ack('s1', 2);
    assert.deepEqual(results, ['0+2 duplicate 1 w=2 acked']);
  });

  it('waits for the write concern to which the master has raised a group', () => {
    const { harness, host, place } = setUp();
    place('a b');
    const { append } = host;
    host.append = (request, ...rest) => append({ ...request, w: 2 }, ...rest);
    const { results } = place('a b', { w: 1 });
    assert.deepEqual(results, []);
    harness.ack('s1', 2);
    assert.deepEqual(results, ['0+2 duplicate 1 w=2 acked']);
  });

  it('starts one wait for each group, and ends them all when it is cancelled', () => {
    const { harness, master, place } = setUp();
    place('a');
    const { placement, results } = place('a b c', { w: 'majority' });
    harness.ack('s1', 1);
    assert.deepEqual([results, master.waiting], [['0+1 duplicate 1 w=2 acked'], 1]);
    placement.cancel();
    assert.equal(master.waiting, 0);
  });

  it('at the waiter limit, rejects only a duplicate or an append that is not stored', () => {
    const { place } = setUp({ waitingMax: 1 });
    place('a b');
    assert.deepEqual(place('a c b', { w: 2 }).results, ['1+1 seq 3 w=2 timeout', '2+1 overloaded']);
    assert.deepEqual(place('a d', { w: 2 }).results, ['0+1 overloaded', '1+1 overloaded']);
  });

  it('reports the number of nodes that `all` meant when the wait ended', () => {
    const { host, place } = setUp();
    const { append } = host;
    let shrink = () => {};
    host.append = (request, listener) => {
      const outcome = append(request, listener, null);
      shrink = () => {
        Object.assign('wait' in outcome ? outcome.wait : {}, { w: 2 });
        listener.onWaitEnd('acked');
      };
      return outcome;
    };
    const { results } = place('a', { w: 'all' });
    shrink();
    assert.deepEqual(results, ['0+1 seq 1 w=2 acked']);
  });
});

describe('a single append', () => {
  it('is limited by the bytes of its text, not of its JSON', () => {
    const { place } = setUp();
    assert.equal(place('""""').outcome, 'placed');
    assert.equal(place('a ééé', { keys: null }).outcome, 'content-too-large');
  });

  it('gets a key if it is a conditional batch', () => {
    const { master, place } = setUp();
    place('a', { keys: null, conditions: [unless('x')] });
    place('b c', { keys: null });
    place('d e', { keys: null, conditions: [unless('x')] });
    assert.deepEqual(master.keys.find('generated'), { key: 'generated', seq: 4, count: 2 });
  });

  it('does not search the disk for that generated key', (t) => {
    const journal = Object.assign(new SealingDisk(2, 1), { isDurableAtOnce: true });
    const { master, place } = setUp({ journal });
    for (const text of 'abc') place(text);
    const search = t.mock.method(master.log.cold as ColdLog, 'blocksWithKey');
    assert.equal(place('d e', { keys: null, conditions: [unless('x')] }).outcome, 'placed');
    assert.equal(search.mock.callCount(), 0);
  });

  it('fails its precondition only if it is not a retry', () => {
    const { place } = setUp();
    assert.equal(place('a', { isPreconditionMet: false }).outcome, 'precondition-failed');
    assert.equal(
      place('a', { isPreconditionMet: true, expectedLength: 1 }).outcome,
      'length-differs',
    );
    assert.equal(place('a', { isPreconditionMet: true }).outcome, 'placed');
    assert.equal(place('a', { isPreconditionMet: false }).outcome, 'placed');
  });
});

describe('the rejection of a reused key', () => {
  const reuse = (w: WriteConcern) => ({ keys: ['a'], w });

  for (const w of ['majority', 'all', 2, 3] as const) {
    it(`waits for the commit of the original at w=${w}`, () => {
      const { harness, place } = setUp();
      place('a');
      const single = place('b', reuse(w));
      const bulk = place('b c', { keys: ['a', 'a'], w });
      assert.deepEqual([single.outcome, single.results, bulk.results], ['placed', [], []]);
      harness.ack('s1', 1);
      assert.deepEqual(single.results, ['0+1 idempotency-key-reused']);
      assert.deepEqual(bulk.results, ['0+1 idempotency-key-reused', '1+1 idempotency-key-reused']);
      assert.equal(place('b', reuse(w)).outcome, 'idempotency-key-reused');
    });
  }

  it('does not wait below a majority', () => {
    const { place } = setUp();
    place('a');
    assert.equal(place('b', reuse(1)).outcome, 'idempotency-key-reused');
  });

  it('becomes retryable if the commit takes too long, or cannot be awaited', () => {
    const { harness, host, place } = setUp({ waitingMax: 1 });
    place('a');
    const { results } = place('b', reuse('all'));
    assert.deepEqual(place('b', reuse('all')).results, ['0+1 overloaded']);
    harness.tick(REJECTION_WAIT_MS);
    assert.deepEqual(results, ['0+1 not-committed']);
    host.await = (seq) => {
      return { kind: 'accepted', seq, count: 1, w: 2, isDuplicate: false, wait: 'trimmed' };
    };
    assert.deepEqual(place('b', reuse('all')).results, ['0+1 idempotency-key-reused']);
  });
});

describe('an elected master', () => {
  it('returns a conflict once its match is committed', () => {
    const { harness, place } = setUp({ isElected: true });
    place('a');
    const { results } = place('b', { conditions: [unless('a')] }, false);
    assert.deepEqual(results, []);
    harness.ack('s1', 1);
    assert.deepEqual(results, ['0+1 conflict']);
    assert.deepEqual(place('b', { conditions: [unless('a')] }, false).results, ['0+1 conflict']);
  });

  it('needs a leadership check for a rejection that depends on its log', () => {
    const { place } = setUp({ isElected: true });
    for (const fields of [
      { expectedLength: 1 },
      { isPreconditionMet: false },
      { conditions: [cut()] },
      { w: 4 },
    ])
      assert.equal(place('a', fields, false).outcome, 'unconfirmed');
    assert.equal(place('large', {}, false).outcome, 'content-too-large');
  });

  it('holds back only those rejections of a bulk append until the check ends', () => {
    const { host, checks, place } = setUp({ isElected: true });
    const send = (texts: string) => place(texts, { conditions: [cut(), null] }, false).results;
    const [confirmed, deposed] = [send('a b'), send('c d')];
    assert.deepEqual(confirmed, ['1+1 seq 1 w=1 acked']);
    checks[0]?.('confirmed');
    checks[1]?.('fenced');
    host.confirmMaster = () => NO_MASTER;
    assert.deepEqual(
      [confirmed[1], deposed[1], send('e f')[0]],
      ['0+1 conflict', '0+1 no-master', '0+1 no-master'],
    );
  });
});

describe("a worker's results", () => {
  /** The log begins at seq 2. */
  function setUpTrimmed() {
    const { harness, master, place } = setUp();
    place('x y');
    harness.ack('s1', 2).ack('s2', 2);
    master.requestTrim(2, NEVER, harness.now, () => {});
    harness.tick(harness.now);
    assert.equal(master.log.start, 2);
    return { place, logId: master.logId as string };
  }

  it('are rejected by another log, once its master is confirmed', () => {
    const { place } = setUp();
    const inputs = { logId: 'other', replayedSeqs: [] };
    assert.equal(place('a', { inputs }, false).outcome, 'unconfirmed');
    assert.deepEqual(place('a b', { inputs }).results, ['0+1 input-expired', '1+1 input-expired']);
  });

  it('are rejected only if their own replayed input is trimmed', () => {
    const { place, logId } = setUpTrimmed();
    const { results } = place('a b c', { inputs: { logId, replayedSeqs: [1, 2, null] } });
    assert.deepEqual(results, ['0+1 input-expired', '1+2 seq 3 w=1 acked']);
  });

  it('keep their own condition', () => {
    const { place, logId } = setUpTrimmed();
    const inputs = { logId, replayedSeqs: [2] };
    assert.equal(place('a', { inputs, conditions: [unless('y')] }).outcome, 'conflict');
  });
});
