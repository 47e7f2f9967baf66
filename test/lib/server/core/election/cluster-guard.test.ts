/**
 * The cluster guard accepts or rejects a caller based on the two member lists and on which nodes
 * respond to probes.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ClusterGuard } from '../../../../../src/lib/server/core/election/cluster-guard.ts';
import type { ProbeResponse } from '../../../../../src/lib/server/core/election/probing.ts';
import type { Member, MemberList } from '../../../../../src/lib/server/core/member-list.ts';
import type { LogEvent } from '../../../../../src/lib/server/core/rejection.ts';
import type { HeartbeatResponse } from '../../../../../src/lib/server/core/rpc.ts';

/**
 * `listOf('a b', 'other')` is a master-written list with a at host `a.other` and b at `b.other`.
 */
function listOf(ids: string, place = 'here', epoch = 3): MemberList {
  const members = ids.split(' ').map((named) => {
    const [id = '', at = place] = named.split('@');
    return { id, url: `http://${id}.${at}:8080`, disk: `disk ${id}` };
  });
  return { logId: epoch === 0 ? null : 'L', epoch, writer: 'w', version: 0, members };
}

/**
 * Runs node `d`'s guard twice for caller `id`. `bootIds` maps each live host to the incarnation
 * that responds there.
 */
function check(
  id: string,
  theirs: MemberList,
  bootIds: Readonly<Record<string, string>> = {},
  ours = listOf('a b d'),
  isJoining = false,
  configured: readonly Member[] = [],
) {
  const probed: string[] = [];
  const probe = (url: string): ProbeResponse => {
    const name = new URL(url).hostname;
    probed.push(name);
    const bootId = bootIds[name];
    if (bootId === undefined) return { reason: 'refused' };
    const logId = bootId.endsWith('/foreign') ? 'another log' : 'L';
    return { nodeId: bootId.split('/')[0], bootId, logId } as HeartbeatResponse;
  };
  const events: LogEvent[] = [];
  const guard = new ClusterGuard('d', (event) => events.push(event), configured);
  const caller = { id, bootId: `${id}/1` };
  const rejection = runProbes(guard.checkCaller(caller, theirs, ours, isJoining), probe);
  const first = probed.length;
  runProbes(guard.checkCaller(caller, theirs, ours, isJoining), probe);
  return { rejection, probed, events, isRemembered: probed.length === first };
}

function runProbes(
  probes: ReturnType<ClusterGuard['checkCaller']>,
  probe: (url: string) => ProbeResponse,
) {
  if (probes === null) return null;
  let step = probes.next();
  while (!step.done) step = probes.next(probe(step.value));
  return step.value;
}

function assertAccepted(...args: Parameters<typeof check>): void {
  const { rejection, isRemembered } = check(...args);
  assert.deepEqual([rejection, isRemembered], [null, true]);
}

function assertRejected(reason: RegExp, ...args: Parameters<typeof check>): void {
  const { rejection, events } = check(...args);
  assert.ok(rejection?.problem === 'other-cluster');
  assert.match(rejection.reason, reason);
  const fields = { asker: args[0], reason: rejection.reason };
  assert.deepEqual(events, [{ level: 'warn', event: 'other-cluster', fields }]);
}

describe('ClusterGuard accepts a caller', () => {
  it('without probing if its own address matches our list', () => {
    const { rejection, probed } = check('a', listOf('a b@moved d'));
    assert.deepEqual([rejection, probed], [null, []]);
    assertAccepted('a', listOf('a b d', 'here', 0));
  });

  it('if no master has written a list yet, or if its list is empty', () => {
    assertAccepted('a', listOf('a b d', 'else'), {}, listOf('a b d', 'here', 0));
    assertAccepted('r', { ...listOf('a', 'here', 0), members: [] });
  });

  it('if the same incarnation responds at both spellings of an address', () => {
    assertAccepted('a', listOf('a b d', 'full'), { 'a.here': 'a/1' });
    assertAccepted('x', listOf('a b d x', 'full'), { 'a.here': 'a/1', 'a.full': 'a/1' });
  });

  it('if one member has moved, or members were added and removed', () => {
    assertAccepted('a', listOf('a@moved b d'), {}, listOf('a b d'), true);
    assertAccepted('a', listOf('a@moved d'), {}, listOf('a d'));
    assertAccepted('x', listOf('d x y'));
    assertAccepted('c', listOf('a b c', 'here', 0));
  });
});

describe('ClusterGuard, whose list has old IP addresses for members of its MEMBERS,', () => {
  const named = listOf('a b d');
  const ours = listOf('a@ip b@ip d');
  const checkArguments = (theirs: MemberList, bootIds = {}, id = 'a'): Parameters<typeof check> => {
    return [id, theirs, bootIds, ours, false, named.members];
  };

  it('accepts a member at its configured address, with or without a log', () => {
    assertAccepted(...checkArguments(named));
    assertAccepted(...checkArguments(listOf('a b d', 'here', 0)));
  });

  it('accepts a read replica that lists the members at their configured addresses', () => {
    assertAccepted(...checkArguments(named, {}, 'r'));
  });

  it('accepts a member whose old address now belongs to another member, or to another cluster', () => {
    assertAccepted(...checkArguments(named, { 'a.ip': 'b/1' }));
    assertAccepted(...checkArguments(named, { 'a.ip': 'a/foreign' }));
  });

  it('rejects a copy at the configured address while the member responds at the listed one', () => {
    assertRejected(/in this cluster a runs at/, ...checkArguments(named, { 'a.ip': 'a/9' }));
  });

  it('rejects members that have moved to other addresses', () => {
    assertRejected(/if these members have moved/, ...checkArguments(listOf('a@new b@new d')));
  });

  it('rejects a node without a log if the other members of its MEMBERS were removed', () => {
    const theirs = listOf('a b d', 'here', 0);
    assertRejected(/has no log/, 'a', theirs, {}, listOf('d x y'), false, named.members);
  });
});

describe('ClusterGuard caches accepted incarnations', () => {
  it('and probes them again after 100 others', () => {
    const guard = new ClusterGuard('d', () => {});
    const isProbed = (boot: number) => {
      const caller = { id: 'a', bootId: `a/${boot}` };
      const probes = guard.checkCaller(caller, listOf('a@moved d'), listOf('a d'), false);
      assert.equal(
        runProbes(probes, () => ({ reason: 'refused' })),
        null,
      );
      return probes !== null;
    };
    for (let boot = 0; boot < 100; boot += 1) assert.ok(isProbed(boot));
    assert.deepEqual([0, 100, 0].map(isProbed), [false, true, true]);
  });
});

describe('ClusterGuard rejects a caller with other-cluster', () => {
  it('if a different incarnation with its id runs at the address in our list', () => {
    const reason =
      /^a lists a at http:\/\/a.copy:8080, but in this cluster a runs at http:\/\/a.here/;
    assertRejected(reason, 'a', listOf('a@copy b@copy d'), { 'a.here': 'a/9' });
  });

  it('if other members of its list have different incarnations at our addresses', () => {
    assertRejected(/in this cluster a runs at/, 'c', listOf('a@copy b@copy d'), {
      'a.here': 'a/9',
    });
  });

  it('if it has no log and its MEMBERS do not match this cluster', () => {
    const reason = /has no log, and its MEMBERS are not those of this cluster/;
    assertRejected(reason, 'a', listOf('a@new b@new d', 'here', 0));
    assertRejected(reason, 'x', listOf('x y d', 'here', 0));
  });

  it('if members have moved without joining, even when the old addresses are dead', () => {
    const moved = listOf('a@new b@new d');
    const reason =
      /^a from .*, b from .*: if these members have moved, update MEMBERS or JOIN on this node/;
    assertRejected(reason, 'c', moved, { 'a.here': 'x/1' });
    assertRejected(/^a from/, 'a', listOf('a@new b d'));
  });
});
