import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Dice, seeds } from '../../../../../harness/server/support.ts';
import {
  Progress,
  type ProgressAtSend,
} from '../../../../../src/lib/server/core/replication/progress.ts';

/** The length of the master's log. */
const OWN_LENGTH = 7;

/** A secondary whose incarnation A is known to have `length` messages. */
function progressAt(length: number): Progress {
  const progress = new Progress(() => OWN_LENGTH);
  assert.equal(progress.updateLength('A', length, true, progress.snapshot(0, 0)), 'first-contact');
  return progress;
}

describe('Progress: a reported length', () => {
  /**
   * Lengths of incarnation A: known when the request was sent, known when the response arrived, and
   * reported.
   */
  const lengths: [what: string, atSend: number, now: number, reported: number, then: string][] = [
    ['raises the acked length, however old the request is', 4, 6, 9, 'raised to 9'],
    ['changes nothing if it equals the acked length', 4, 4, 4, 'nothing to 4'],
    ['changes nothing if it equals the acked length at send time', 4, 9, 4, 'nothing to 9'],
    ['changes nothing if the acked length was already lowered to it', 9, 4, 4, 'nothing to 4'],
    [
      'lowers the acked length if it is below the acked length at send time',
      4,
      4,
      3,
      'lowered to 3',
    ],
  ];
  for (const [what, atSend, now, reported, then] of lengths) {
    it(what, () => {
      const progress = progressAt(atSend);
      const request = progress.snapshot(0, 0);
      progress.updateLength('A', now, true, progress.snapshot(0, 0));
      assert.equal(
        `${progress.updateLength('A', reported, true, request)} to ${progress.acked}`,
        then,
      );
    });
  }

  it('from a new incarnation replaces the acked length, up or down', () => {
    for (const length of [0, 4, 9]) {
      const progress = progressAt(4);
      assert.equal(
        progress.updateLength('B', length, true, progress.snapshot(0, 0)),
        'new-incarnation',
      );
      assert.deepEqual([progress.acked, progress.bootId], [length, 'B']);
    }
  });

  it('from a new incarnation resets the state of the previous one', () => {
    const progress = progressAt(4);
    progress.isComplete = true;
    progress.lastBallot = { epoch: 1, writer: 'W' };
    progress.nodeId = 'n';
    assert.equal(progress.received(9), true);
    progress.updateLength('B', 4, true, progress.snapshot(0, 0));
    const { isComplete, lastBallot: newest, nodeId } = progress;
    assert.deepEqual([isComplete, newest, nodeId], [null, null, null]);
    assert.equal(progress.received(1), true);
  });

  it('converges after one fresh response, however earlier responses were reordered', () => {
    for (const seed of seeds(500)) reorderResponses(new Dice(seed));
  });
});

/**
 * A secondary grows and restarts empty. Requests are sent at random times and handled later, and
 * the responses arrive in any order. The acked length is compared with a reference model after each
 * response.
 */
function reorderResponses(dice: Dice): void {
  const progress = new Progress(() => OWN_LENGTH);
  const requests: {
    atSend: ProgressAtSend;
    sentAt: number;
    reported: { incarnation: string; length: number } | null;
  }[] = [];
  let incarnation = 0;
  let length = 0;
  let known = { incarnation: '', length: 0, metAt: -1 };
  for (let step = 0; step < 60; step += 1) {
    const act = dice.integer(0, 9);
    if (act <= 2) length += dice.integer(0, 3);
    else if (act === 3) [incarnation, length] = [incarnation + 1, 0];
    else if (act <= 5)
      requests.push({ atSend: progress.snapshot(step, 0), sentAt: step, reported: null });
    else if (requests.length > 0) {
      const request = dice.pick(requests);
      request.reported ??= { incarnation: `incarnation-${incarnation}`, length };
      if (dice.chance(0.5)) continue;
      requests.splice(requests.indexOf(request), 1);
      const { reported, atSend, sentAt } = request;
      progress.updateLength(reported.incarnation, reported.length, true, atSend);
      const isKnown = reported.incarnation === known.incarnation;
      if (isKnown) known.length = Math.max(known.length, reported.length);
      else if (sentAt > known.metAt) known = { ...reported, metAt: step };
      assert.equal(progress.acked, known.length);
    }
  }
  progress.updateLength(`incarnation-${incarnation}`, length, true, progress.snapshot(99, 0));
  assert.deepEqual([progress.acked, progress.bootId], [length, `incarnation-${incarnation}`]);
}
