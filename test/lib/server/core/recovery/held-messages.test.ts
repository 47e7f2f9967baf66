/** Takeovers among logs that begin at different seqs, while a consumer holds the earlier messages. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { settingsOf, tableOf } from '../../../../../harness/server/consumers/consumer-harness.ts';
import { replyOf } from '../../../../../harness/server/core/fixtures.ts';
import { NodeHarness } from '../../../../../harness/server/core/node-harness.ts';
import { RecoveryHarness } from '../../../../../harness/server/core/recovery/recovery-harness.ts';
import { getCoordinator } from '../../../../../src/lib/server/consumers/coordinator.ts';
import type { TableSnapshot } from '../../../../../src/lib/server/consumers/table/table.ts';
import type { HeartbeatResponse } from '../../../../../src/lib/server/core/rpc.ts';

const YIELDS = 'this node has trimmed messages that a consumer holds; s0 has them';

/** A table whose consumer needs the messages from `next` on. */
function tableAt(next: number, holdRetention = true): TableSnapshot {
  const table = tableOf('3A', 0, next);
  const settings = settingsOf({ holdRetention });
  return { ...table, consumers: table.consumers.map((row) => ({ ...row, settings })) };
}

/** A node with these messages of epoch 3, trimmed before `start`. */
function candidate(texts: string, start: number, table: TableSnapshot | null, isElection = true) {
  const entries = [...texts].map((text): [number, string] => [3, text]);
  const harness = new RecoveryHarness(2, { isElection }).withCompleteLog('L', ...entries);
  harness.replica.trim(start);
  if (table !== null) harness.replica.table.replace(table);
  return harness.begin().skip();
}

/** Responds to the poll, or with epoch 4 to the prepare. */
function respond(harness: RecoveryHarness, index: number, fields: Partial<HeartbeatResponse>) {
  const { epoch = 3 } = fields;
  const prepareReply = replyOf(epoch === 4 ? 'W' : '', { lastEpoch: 3, isComplete: true });
  const node = { nodeId: `s${index}`, bootId: `boot-${index}`, logId: 'L', epoch, length: 3 };
  harness.recovery.pollEnded(index, { ...node, prepareReply, ...fields }, false, 0);
  return harness;
}

function elect(harness: RecoveryHarness, fields: Partial<HeartbeatResponse>) {
  return respond(respond(harness, 0, fields).skip(), 0, { ...fields, epoch: 4 });
}

describe('a candidate that has trimmed held messages', () => {
  it('sends no prepare if a voter has them', () => {
    respond(candidate('abc', 3, tableAt(2)), 0, {}).gaveUp(YIELDS);
  });

  it('gives up when it learns of the hold from a fetched table', () => {
    const table = tableAt(1);
    const harness = elect(candidate('abc', 3, null), { consumers: table });
    harness.did('fetch consumers of 0').recovery.tableFetched(1, table, 0);
    harness.gaveUp(YIELDS);
  });

  const exceptions: [when: string, table: TableSnapshot, other: Partial<HeartbeatResponse>][] = [
    ['the hold begins at its start', tableAt(3), {}],
    ['the consumer has no holdRetention', tableAt(1, false), {}],
    ['the voter has trimmed them too', tableAt(1), { start: 3 }],
    ["the voter's log would restart after them", tableAt(1), { length: 1 }],
  ];
  for (const [when, table, other] of exceptions) {
    it(`is elected if ${when}`, () => {
      assert.notEqual(elect(candidate('abc', 3, table), other).adopted, null);
    });
  }

  it('is elected if only a member without a vote has them', () => {
    const harness = respond(candidate('abc', 3, tableAt(1)), 1, { disk: 'new' });
    respond(harness, 0, { start: 3 }).did('prepare L/4/W of 1', 'prepare L/4/W of 0');
  });
});

describe('a candidate that has held messages', () => {
  it("adopts another node's start only up to them", () => {
    assert.equal(elect(candidate('abc', 1, tableAt(2)), { start: 4 }).replica.trimmedStart, 2);
  });

  it('keeps them when it fetches from a node that has trimmed them', () => {
    const harness = elect(candidate('ab', 1, tableAt(1)), { start: 3 });
    harness.accepts(1, 3, 'c', '3@1', { epoch: 4, start: 3 }).endFetch(1);
    assert.deepEqual([harness.adopted?.length, harness.replica.trimmedStart], [3, 1]);
  });
});

describe('a master whose log ends before the best log begins', () => {
  it('first fetches the held messages from a node that has them', () => {
    const harness = candidate('a', 1, tableAt(1), false);
    for (const epoch of [3, 4]) {
      respond(harness.skip(), 0, { epoch, start: 4, length: 4 });
      respond(harness, 1, { epoch });
    }
    harness.did('fetch #1 of 1 from 2').accepts(1, 2, 'bc', '3@1', { epoch: 4 }).endFetch(1);
    harness.did('fetch #2 of 0 from 4').accepts(2, 4, 'd', '3@1', { epoch: 4, start: 4 });
    harness.endFetch(2).expectLog('abcd');
    assert.deepEqual([harness.adopted?.adoptedFrom, harness.replica.trimmedStart], ['s0', 1]);
  });

  it('prefers the node whose log begins first', () => {
    const harness = new RecoveryHarness(3).withCompleteLog('L', [3, 'a']);
    harness.replica.table.replace(tableAt(1));
    harness.begin();
    for (const epoch of [3, 4])
      for (const [index, start] of [3, 2, 1].entries())
        respond(harness.skip(), index, { epoch, start });
    harness.did('fetch #1 of 2 from 2');
  });
});

describe('a leadership transfer while a member has trimmed held messages', () => {
  /** A master with a consumer at seq 1. Member a has trimmed that message, and c has it. */
  function masterWith(holdRetention: boolean): NodeHarness {
    const harness = new NodeHarness({ texts: ['x'] }).elected();
    for (const id of ['a', 'c']) harness.ack(id, 1).reply(id, 1);
    getCoordinator(harness.master).put('mailer', settingsOf({ holdRetention }), 'ID', harness.now);
    return harness.tick(4000).reply('a', 1, { start: 2 }).reply('c', 1).skip();
  }

  it('fails at once for that member, and names the consumer', () => {
    const harness = masterWith(true);
    const ends = harness.handOver('a');
    harness.tick(4000);
    assert.deepEqual(ends, ['a has trimmed messages that the consumer mailer holds']);
  });

  it('is offered to another member, unless the consumer holds nothing', () => {
    const successors = [true, false].map((holds) =>
      masterWith(holds).master.offerHandover(null, 4000),
    );
    assert.deepEqual(successors, ['c', 'a']);
  });

  it('finds no holder against an unknown member', () => {
    assert.deepEqual(masterWith(true).master.listHoldersAgainst('unknown'), []);
  });
});
