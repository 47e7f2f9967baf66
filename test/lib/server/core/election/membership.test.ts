import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Membership } from '../../../../../src/lib/server/core/election/membership.ts';
import { MEMORY } from '../../../../../src/lib/server/core/log/journal.ts';
import { Replica } from '../../../../../src/lib/server/core/log/replica.ts';
import type { MemberList } from '../../../../../src/lib/server/core/member-list.ts';

const STORED: MemberList = {
  logId: 'L',
  epoch: 1,
  writer: 'W',
  version: 2,
  members: [
    { id: 'a', url: 'http://old', disk: 'disk of a' },
    { id: 'd', url: 'http://d', disk: 'disk of d' },
  ],
};

/** Member a, on a full disk that has `STORED`. */
function restartedMember(): Membership {
  const members = { disk: 'disk of a', mayBeFirst: false, list: STORED, save: () => false };
  const replica = new Replica(Object.assign(Object.create(MEMORY), { members }));
  const config = {
    members: [{ id: 'a', url: 'http://new' }],
    addresses: [],
    ownUrl: null,
    membersDigest: 'digest',
    timeoutMs: 3000,
    heartbeatIntervalMs: 1000,
  };
  return new Membership(config, { id: 'a', bootId: 'a/2' }, replica, () => {});
}

describe('Membership on a disk', () => {
  it('resumes with the stored list and disk id, but prefers configured addresses', () => {
    const { list, disk, isMember } = restartedMember();
    assert.deepEqual(
      list.members.map(({ url }) => url),
      ['http://new', 'http://d'],
    );
    assert.deepEqual([list.version, disk, isMember], [2, 'disk of a', true]);
  });

  it('keeps its list if the disk has no room for a newer one', () => {
    const membership = restartedMember();
    assert.equal(membership.write({ ...STORED, version: 3 }), false);
    assert.equal(membership.list.version, 2);
  });
});
