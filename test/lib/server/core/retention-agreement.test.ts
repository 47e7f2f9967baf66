/** An elected master applies its retention only while a majority of the members has the same. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { MASTER } from '../../../../harness/server/core/master-harness.ts';
import { NodeHarness } from '../../../../harness/server/core/node-harness.ts';
import type { MasterConfig } from '../../../../src/lib/server/core/master-ports.ts';
import { KEEP_ALL, TRIM_INTERVAL_MS } from '../../../../src/lib/server/core/retention.ts';
import { RetentionAgreement } from '../../../../src/lib/server/core/retention-agreement.ts';
import type { HeartbeatResponse } from '../../../../src/lib/server/core/rpc.ts';

const TEXTS = ['m1', 'm2', 'm3', 'm4', 'm5'];
const HEARTBEAT_MS = 500;
const SAME = {};
const OTHER = { differentSettings: { RETAIN_MESSAGES: '0' } };

/** The response of each member to the heartbeats; null for one that is down. */
type Responses = Record<string, (Partial<HeartbeatResponse> & { isComplete?: boolean }) | null>;

/** Elects `b`, which retains 2 messages, with the vote of `a`. */
function elect(vote: Responses[string], config: Partial<MasterConfig> = {}): NodeHarness {
  const master = {
    ...MASTER,
    nodeId: 'b',
    secondaries: [],
    heartbeat: { intervalMs: HEARTBEAT_MS, timeoutMs: HEARTBEAT_MS },
    retention: { ...KEEP_ALL, messages: 2 },
    ...config,
  };
  const harness = new NodeHarness({ texts: TEXTS, config: { master } }).tick(0).tick(3000);
  for (let round = 0; round < 2; round += 1) harness.reply('a', TEXTS.length, vote ?? {});
  return harness.is('master');
}

/** Runs enough heartbeats to commit, trim and notice a member that is down. Returns the log's start. */
function run(harness: NodeHarness, responses: Responses): number {
  for (let round = 0; round < 6; round += 1) {
    harness.tick(harness.now + HEARTBEAT_MS);
    for (const [id, response] of Object.entries(responses)) {
      if (response === null) harness.miss(id);
      else harness.reply(id, harness.replica.log.length, response);
    }
  }
  return harness.tick(harness.now + TRIM_INTERVAL_MS).is('master').replica.log.start;
}

function takeRetentionEvents({ logEvents }: NodeHarness) {
  const events = logEvents.splice(0).filter(({ event }) => event.startsWith('retention-'));
  return events.map(({ level, event, fields }) => [level, event, fields.differing]);
}

describe('an elected master that retains 2 of 5 messages', () => {
  const cases: [string, Responses, start: number][] = [
    ['all members agree', { a: SAME, c: SAME }, 4],
    ['one member agrees, and one differs', { a: OTHER, c: SAME }, 4],
    ['one member agrees, and one is down', { a: SAME, c: null }, 4],
    ['only other settings differ', { a: { differentSettings: { DEFAULT_W: '1' } }, c: null }, 4],
    ['both members differ', { a: OTHER, c: OTHER }, 1],
    ['one member differs, and one has never responded', { a: OTHER, c: null }, 1],
    ['a member has a further limit', { a: { differentSettings: { RETAIN_MS: '9' } }, c: null }, 1],
  ];
  for (const [name, responses, start] of cases)
    it(`keeps the log from seq ${start} if ${name}`, () => {
      const harness = elect(responses.a ?? null);
      assert.equal(run(harness, responses), start);
      assert.equal(harness.master.isRetentionSuspended, start === 1);
    });

  const changes = { 'restarts with other limits': { ...OTHER, bootId: 'c/2' }, 'is down': null };
  for (const [name, c] of Object.entries(changes))
    it(`stops trimming once the only member that agrees ${name}`, () => {
      const harness = elect(OTHER);
      assert.equal(run(harness, { a: OTHER, c: SAME }), 4);
      run(harness, { a: OTHER, c });
      harness.append('m6');
      assert.equal(run(harness, { a: OTHER, c }), 4);
    });

  it('does not count a read replica, until it is a member', () => {
    const harness = elect(OTHER);
    const members = { a: OTHER, c: OTHER };
    run(harness, members);
    const readers = { d: { isComplete: false }, e: { isComplete: false } };
    assert.equal(run(harness.joined('d').joined('e'), { ...members, ...readers }), 1);
    for (const id of Object.keys(readers)) {
      harness.setMember(id, true);
      run(harness, { ...members, ...readers });
    }
    assert.deepEqual([harness.master.nodes, harness.replica.log.start], [5, 4]);
  });

  it('warns once of a suspension, and trims without an append when it ends', () => {
    const harness = elect(OTHER);
    run(harness, { a: OTHER, c: null });
    assert.deepEqual(takeRetentionEvents(harness), [['warn', 'retention-suspended', ['a']]]);
    assert.equal(run(harness, { a: OTHER, c: SAME }), 4);
    assert.deepEqual(takeRetentionEvents(harness), [['info', 'retention-resumed', undefined]]);
  });

  it('applies the trim of a client during a suspension, and no more', () => {
    const harness = elect(OTHER);
    run(harness, { a: OTHER, c: OTHER });
    harness.master.requestTrim(2, Number.POSITIVE_INFINITY, harness.now, () => {});
    assert.equal(run(harness, { a: OTHER, c: OTHER }), 2);
  });

  for (const isLogLimitDerived of [false, true])
    it(`gives the suspension as the cause of a full log, whose limit is ${isLogLimitDerived ? 'derived' : 'set'}`, () => {
      const harness = elect(OTHER, { logBytesMax: 40, isLogLimitDerived });
      run(harness, { a: OTHER, c: OTHER });
      assert.deepEqual(harness.append('m6'), ['log-full']);
      const full = harness.master.explainFullLog(harness.now);
      assert.equal(full?.cause, 'retention-suspended');
      assert.match(full.advice, /give all members the same RETAIN_/);
    });

  it('sends its limits in every heartbeat', () => {
    const harness = elect(SAME);
    run(harness, { a: SAME, c: SAME });
    const settings = { RETAIN_MS: '0', RETAIN_BYTES: '0', RETAIN_MESSAGES: '2' };
    assert.deepEqual(harness.requests.get('a')?.settings, settings);
  });
});

it('a master without a retention reports no suspension', () => {
  const harness = elect(OTHER, { retention: KEEP_ALL });
  assert.equal(run(harness, { a: OTHER, c: OTHER }), 1);
  assert.deepEqual(
    [harness.master.isRetentionSuspended, takeRetentionEvents(harness)],
    [false, []],
  );
});

describe('RetentionAgreement', () => {
  const cases: [others: (boolean | null)[], isReached: boolean, isSuspended: boolean][] = [
    [[], true, false],
    [[true], true, false],
    [[false], false, true],
    [[null, null], false, false],
    [[true, false, false], false, true],
    [[true, true, false, null], true, false],
  ];
  for (const [others, ...expected] of cases)
    it(`is ${expected[0] ? '' : 'not '}reached with the other members ${JSON.stringify(others)}`, () => {
      const members = others.map((hasSameRetention) => {
        return { id: 'x', isAvailable: true, progress: { hasSameRetention } };
      });
      const { isReached, isSuspended } = new RetentionAgreement({ members }, () => {});
      assert.deepEqual([isReached, isSuspended], expected);
    });
});
