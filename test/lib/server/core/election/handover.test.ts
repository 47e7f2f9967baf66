import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { NodeHarness } from '../../../../../harness/server/core/node-harness.ts';
import {
  Handover,
  type HandoverEnd,
} from '../../../../../src/lib/server/core/election/handover.ts';
import type { Master } from '../../../../../src/lib/server/core/master.ts';

const NEW = { id: 'b', url: 'http://b', epoch: 3 };

/**
 * A leadership transfer with deadline 1000. The master offers it to the member that `mayTake`
 * returns.
 */
function handover(
  to: string | null,
  mayTake: (to: string | null) => string | null,
  hasSuccessor = true,
) {
  const offers: string[] = [];
  const ends: HandoverEnd[] = [];
  const offerHandover = (transfer: string | null, now: number) => {
    offers.push(`${transfer} at ${now}`);
    return mayTake(transfer);
  };
  const withdrawHandover = () => {};
  const leadership = { logId: 'L', epoch: 2, writer: 'W' };
  const service = { mayHandOver: true };
  const master = {
    service,
    offerHandover,
    withdrawHandover,
    listHoldersAgainst: () => [],
    hasSuccessor,
    leadership,
  } as unknown as Master;
  const transfer = new Handover(
    master,
    to,
    1000,
    () => {},
    (end) => ends.push(end),
  );
  return { transfer, offers, ends };
}

/**
 * Whether a request from candidate `id` that cites a ballot of `epoch` belongs to this transfer.
 */
function isOfferedTo(transfer: Handover, id: string, epoch = 2): boolean {
  const sender = { id, bootId: `${id}/1`, members: 'the list' };
  const handover = { epoch, writer: 'W' };
  const request = { prepare: null, bootId: null, completeFrom: null, committed: 0 };
  return transfer.isOfferedTo({ ...request, sender, handover });
}

describe('Handover', () => {
  it('is offered as soon as a member is in sync, and offered again after 250 ms', () => {
    let ready = false;
    const { transfer, offers } = handover(null, () => (ready ? 'b' : null));
    transfer.tick(0);
    assert.equal(isOfferedTo(transfer, 'b'), false);
    assert.equal(transfer.nextWakeAt, 5);
    transfer.tick(4);
    ready = true;
    transfer.tick(5);
    assert.deepEqual([isOfferedTo(transfer, 'b'), isOfferedTo(transfer, 'c')], [true, false]);
    assert.deepEqual([isOfferedTo(transfer, 'b', 1), transfer.nextWakeAt], [false, 255]);
    transfer.tick(255);
    assert.deepEqual(offers, ['null at 0', 'null at 5', 'b at 255']);
  });

  it('is not offered to a member that lags', () => {
    const harness = new NodeHarness().elected();
    for (const id of ['a', 'c', 'a', 'c']) harness.tick(harness.now).reply(id, 0);
    harness.append('x');
    assert.equal(harness.ack('a', 1).master.offerHandover('c', harness.now), null);
    assert.equal(harness.ack('c', 1).master.offerHandover('c', harness.now), 'c');
  });

  it('ends with the new master only after this node has stepped down', () => {
    const { transfer, ends } = handover('b', () => 'b');
    transfer.tick(0);
    transfer.sawMaster(NEW);
    assert.deepEqual(ends, []);
    transfer.steppedDown();
    assert.equal(transfer.nextWakeAt, 1000);
    transfer.tick(500);
    transfer.sawMaster(NEW);
    assert.deepEqual(ends, [NEW]);
  });

  const tick = (transfer: Handover) => transfer.tick(1000);
  const steppedDown = (transfer: Handover) => {
    transfer.steppedDown();
    transfer.tick(1000);
  };
  const failures: [
    what: string,
    to: string | null,
    mayTake: string | null,
    act: (transfer: Handover) => void,
    reason: string,
  ][] = [
    ['no member is in sync', null, null, tick, 'no other member is complete and in sync'],
    ['the named member lags', 'b', null, tick, 'b is not complete or not in sync'],
    ['the successor does not campaign', 'b', 'b', tick, 'b did not start an election in time'],
    [
      'the successor loses the election',
      'b',
      'b',
      steppedDown,
      'the master stepped down, but b was not elected in time',
    ],
  ];
  it('fails immediately if no member is eligible, unless a target was named', () => {
    const { transfer, ends } = handover(null, () => null, false);
    transfer.tick(0);
    assert.deepEqual(ends, ['no other member is available and complete']);
    const named = handover('b', () => null, false);
    named.transfer.tick(0);
    assert.deepEqual(named.ends, []);
  });

  for (const [what, to, mayTake, act, reason] of failures) {
    it(`fails with a reason if ${what}`, () => {
      const { transfer, ends } = handover(to, () => mayTake);
      transfer.tick(0);
      act(transfer);
      assert.deepEqual(ends, [reason]);
    });
  }
});
