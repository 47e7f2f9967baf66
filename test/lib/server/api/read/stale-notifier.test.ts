/** Which tails get the comment `:stale`, and how often. */
import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import type { ServerResponse } from 'node:http';
import { describe, it, type TestContext } from 'node:test';
import { STALE_COMMENT_MS } from '../../../../../src/lib/protocol/limits.ts';
import type { NodePort } from '../../../../../src/lib/server/api/ports.ts';
import {
  STALE_COMMENTS_PER_INTERVAL_MAX,
  StaleNotifier,
} from '../../../../../src/lib/server/api/read/stale-notifier.ts';

const STALE = { staleness: { reason: 'no contact' } };

function start(t: TestContext, { staleness = null as object | null, silenceMs = 0, core = {} }) {
  t.mock.timers.enable({ apis: ['setInterval'] });
  const port = {
    core: { activeMaster: null, logId: 'L', masterSilenceMs: () => silenceMs, ...core },
    now: () => 0,
    staleness: () => staleness,
  };
  const notifier = new StaleNotifier(port as unknown as NodePort);
  const addTail = (state = {}) => {
    const written: string[] = [];
    const fields = { req: { socket: {} }, write: (text: string) => written.push(text), ...state };
    const res = Object.assign(new EventEmitter(), fields) as unknown as ServerResponse;
    return Object.assign(notifier.add(res), { written });
  };
  return { addTail, tick: () => t.mock.timers.tick(STALE_COMMENT_MS) };
}

describe('the comment :stale', () => {
  for (const [node, state, isSent] of [
    ['a stale node', STALE, true],
    ['a fenced master', { core: { activeMaster: { fencedBy: 2 } } }, true],
    [
      'a node that has waited 3 s for its first master',
      { silenceMs: 3000, core: { logId: null } },
      true,
    ],
    ['a node that has just started', { silenceMs: 2999, core: { logId: null } }, false],
    ['a secondary with a master', {}, false],
    ['a master', { silenceMs: 9000, core: { activeMaster: { fencedBy: null } } }, false],
  ] as const) {
    it(`is ${isSent ? 'sent every second' : 'not sent'} by ${node}`, (t) => {
      const { addTail, tick } = start(t, state);
      const { written } = addTail();
      tick();
      tick();
      assert.deepEqual(written, isSent ? [':stale\n\n', ':stale\n\n'] : []);
    });
  }

  it('skips a tail that is inside an event, is congested, has ended or has closed', (t) => {
    const { addTail, tick } = start(t, STALE);
    const [sending, closed] = [addTail(), addTail()];
    sending.isSendingEntries = true;
    (closed.res as ServerResponse).emit('close');
    const tails = [
      sending,
      closed,
      addTail({ writableNeedDrain: true }),
      addTail({ writableEnded: true }),
    ];
    tick();
    assert.deepEqual(
      tails.flatMap(({ written }) => written),
      [],
    );
  });

  it('goes to at most 1,000 tails a second, in turn', (t) => {
    const { addTail, tick } = start(t, STALE);
    const tails = Array.from({ length: 2 * STALE_COMMENTS_PER_INTERVAL_MAX }, () => addTail());
    tick();
    tick();
    assert(tails.every(({ written }) => written.length === 1));
  });
});
