/**
 * The cluster guard accepts or rejects a caller based on the two member lists and on which nodes
 * respond to probes.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { MemberList } from '../../../src/lib/core/member-list.ts';
import type { HeartbeatResponse } from '../../../src/lib/core/protocol.ts';
import { ClusterGuard } from '../../../src/lib/runtime/cluster-guard.ts';
import { Logger } from '../../../src/lib/runtime/logging/logger.ts';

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
async function check(
  id: string,
  theirs: MemberList,
  bootIds: Readonly<Record<string, string>> = {},
  ours = listOf('a b d'),
  isJoining = false,
) {
  const probed: string[] = [];
  const probe = async (url: string) => {
    const name = new URL(url).hostname;
    probed.push(name);
    const bootId = bootIds[name];
    if (bootId === undefined) return { reason: 'refused' };
    return { nodeId: bootId.split('/')[0], bootId } as HeartbeatResponse;
  };
  const guard = new ClusterGuard('d', probe, new Logger('d', 'error', 'json'));
  const caller = { id, bootId: `${id}/1` };
  const rejection = await guard.rejectionOf(caller, theirs, ours, isJoining);
  const first = probed.length;
  await guard.rejectionOf(caller, theirs, ours, isJoining);
  return { rejection, probed, isRemembered: probed.length === first };
}

async function assertAccepted(...args: Parameters<typeof check>): Promise<void> {
  const { rejection, isRemembered } = await check(...args);
  assert.deepEqual([rejection, isRemembered], [null, true]);
}

async function assertRejected(reason: RegExp, ...args: Parameters<typeof check>): Promise<void> {
  const { rejection } = await check(...args);
  assert.ok(rejection?.problem === 'other-cluster');
  assert.match(rejection.reason, reason);
}

describe('ClusterGuard accepts a caller', () => {
  it('without probing if its own address matches our list', async () => {
    const { rejection, probed } = await check('a', listOf('a b@moved d'));
    assert.deepEqual([rejection, probed], [null, []]);
    await assertAccepted('a', listOf('a b d', 'here', 0));
  });

  it('if no master has written a list yet, or if its list is empty', async () => {
    await assertAccepted('a', listOf('a b d', 'else'), {}, listOf('a b d', 'here', 0));
    await assertAccepted('r', { ...listOf('a', 'here', 0), members: [] });
  });

  it('if the same incarnation responds at both spellings of an address', async () => {
    await assertAccepted('a', listOf('a b d', 'full'), { 'a.here': 'a/1' });
    await assertAccepted('x', listOf('a b d x', 'full'), { 'a.here': 'a/1', 'a.full': 'a/1' });
  });

  it('if one member has moved, or members were added and removed', async () => {
    await assertAccepted('a', listOf('a@moved b d'), {}, listOf('a b d'), true);
    await assertAccepted('a', listOf('a@moved d'), {}, listOf('a d'));
    await assertAccepted('x', listOf('d x y'));
    await assertAccepted('c', listOf('a b c', 'here', 0));
  });
});

describe('ClusterGuard rejects a caller with other-cluster', () => {
  it('if a different incarnation with its id runs at the address in our list', async () => {
    const reason =
      /^a lists a at http:\/\/a.copy:8080, but in this cluster a runs at http:\/\/a.here/;
    await assertRejected(reason, 'a', listOf('a@copy b@copy d'), { 'a.here': 'a/9' });
  });

  it('if other members of its list have different incarnations at our addresses', async () => {
    await assertRejected(/in this cluster a runs at/, 'c', listOf('a@copy b@copy d'), {
      'a.here': 'a/9',
    });
  });

  it('if it has no log and its MEMBERS do not match this cluster', async () => {
    const reason = /has no log, and its MEMBERS are not those of this cluster/;
    await assertRejected(reason, 'a', listOf('a@new b@new d', 'here', 0));
    await assertRejected(reason, 'x', listOf('x y d', 'here', 0));
  });

  it('if members have moved without joining, even when the old addresses are dead', async () => {
    const moved = listOf('a@new b@new d');
    const reason =
      /^a from .*, b from .*: if these members have moved, update MEMBERS or JOIN on this node/;
    await assertRejected(reason, 'c', moved, { 'a.here': 'x/1' });
    await assertRejected(/^a from/, 'a', listOf('a@new b d'));
  });
});
