import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Handover, type HandoverEnd } from '../../../../src/lib/core/election/handover.ts';
import type { Master } from '../../../../src/lib/core/master.ts';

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
  const asked: string[] = [];
  const ends: HandoverEnd[] = [];
  const offerHandover = (one: string | null, now: number) => {
    asked.push(`${one} at ${now}`);
    return mayTake(one);
  };
  const withdrawHandover = () => {};
  const leadership = { logId: 'L', epoch: 2, writer: 'W' };
  const master = { offerHandover, withdrawHandover, hasSuccessor, leadership } as unknown as Master;
  const one = new Handover(
    master,
    to,
    1000,
    () => {},
    (end) => ends.push(end),
  );
  return { transfer: one, offers: asked, ends };
}

/**
 * Whether a request from candidate `id` that cites a ballot of `epoch` belongs to this transfer.
 */
function isOfferedTo(one: Handover, id: string, epoch = 2): boolean {
  const sender = { id, bootId: `${id}/1`, members: 'the list' };
  const handover = { epoch, writer: 'W' };
  const asked = { prepare: null, bootId: null, completeFrom: null, committed: 0 };
  return one.isOfferedTo({ ...asked, sender, handover });
}

describe('Handover', () => {
  it('is offered as soon as a member is in sync, and offered again after 250 ms', () => {
    let ready = false;
    const { transfer: one, offers: asked } = handover(null, () => (ready ? 'b' : null));
    one.tick(0);
    assert.equal(isOfferedTo(one, 'b'), false);
    assert.equal(one.nextWakeAt, 5);
    one.tick(4);
    ready = true;
    one.tick(5);
    assert.deepEqual([isOfferedTo(one, 'b'), isOfferedTo(one, 'c')], [true, false]);
    assert.deepEqual([isOfferedTo(one, 'b', 1), one.nextWakeAt], [false, 255]);
    one.tick(255);
    assert.deepEqual(asked, ['null at 0', 'null at 5', 'b at 255']);
  });

  it('ends with the new master only after this node has stepped down', () => {
    const { transfer: one, ends } = handover('b', () => 'b');
    one.tick(0);
    one.heard(NEW);
    assert.deepEqual(ends, []);
    one.steppedDown();
    assert.equal(one.nextWakeAt, 1000);
    one.tick(500);
    one.heard(NEW);
    assert.deepEqual(ends, [NEW]);
  });

  const tick = (one: Handover) => one.tick(1000);
  const steppedDown = (one: Handover) => {
    one.steppedDown();
    one.tick(1000);
  };
  const failures: [
    what: string,
    to: string | null,
    mayTake: string | null,
    act: (one: Handover) => void,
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
    const { transfer: one, ends } = handover(null, () => null, false);
    one.tick(0);
    assert.deepEqual(ends, ['no other member is available and complete']);
    const named = handover('b', () => null, false);
    named.transfer.tick(0);
    assert.deepEqual(named.ends, []);
  });

  for (const [what, to, mayTake, act, reason] of failures) {
    it(`fails with a reason if ${what}`, () => {
      const { transfer: one, ends } = handover(to, () => mayTake);
      one.tick(0);
      act(one);
      assert.deepEqual(ends, [reason]);
    });
  }
});
