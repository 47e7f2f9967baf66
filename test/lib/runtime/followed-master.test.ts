import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { HeartbeatRequest } from '../../../src/lib/core/protocol.ts';
import { FollowedMaster, identifyFixedMaster } from '../../../src/lib/runtime/followed-master.ts';
import { Logger } from '../../../src/lib/runtime/logging/logger.ts';

const BALLOT = { epoch: 4, writer: 'w' };
const [S1, S2] = [
  { id: 's1', url: 'http://one:8081' },
  { id: 's2', url: 'http://two:8081' },
];
const POLL = { prepare: null, bootId: null, completeFrom: null, committed: 0 };
const FIRST: HeartbeatRequest = {
  ...POLL,
  prepare: { ...BALLOT, logId: 'log' },
  intervalMs: 2000,
  fixedMaster: identifyFixedMaster('master', [S1, S2]),
};
const COPY: HeartbeatRequest = { ...POLL, fixedMaster: identifyFixedMaster('test', [S2]) };

function following() {
  const lines: string[] = [];
  const followed = new FollowedMaster(new Logger('s2', 'warn', 'json', (line) => lines.push(line)));
  followed.record(FIRST, BALLOT, 0);
  return { followed, lines };
}

describe('FollowedMaster', () => {
  it('protects its master for three heartbeat intervals', () => {
    const { followed } = following();
    assert.deepEqual(followed.liveMasterAgainst(COPY, BALLOT, 5999), { id: 'master', epoch: 4 });
    assert.equal(followed.liveMasterAgainst(COPY, BALLOT, 6000), null);
  });

  it('accepts the same secondaries in any order and scheme, and a master of an older version', () => {
    const { followed } = following();
    const fixedMaster = identifyFixedMaster('other', [{ ...S2, url: 'https://two:8081' }, S1]);
    assert.equal(followed.liveMasterAgainst({ ...POLL, fixedMaster }, BALLOT, 1), null);
    assert.equal(followed.liveMasterAgainst(POLL, BALLOT, 1), null);
  });

  it('does not protect a master that has been replaced, even if it still sends heartbeats', () => {
    const { followed } = following();
    const newer = { epoch: 5, writer: 'x' };
    followed.record(FIRST, newer, 1);
    assert.equal(followed.liveMasterAgainst(COPY, newer, 2), null);
  });

  it('logs a second master once, and only after the first has proved to be running', () => {
    const { followed, lines } = following();
    followed.liveMasterAgainst(COPY, BALLOT, 1);
    followed.liveMasterAgainst(COPY, BALLOT, 2);
    assert.deepEqual(lines, []);
    for (const now of [3, 5]) {
      followed.record(FIRST, BALLOT, now);
      followed.liveMasterAgainst(COPY, BALLOT, now + 1);
    }
    assert.deepEqual(
      lines.map((line) => JSON.parse(line).event),
      ['other-cluster'],
    );
  });
});
