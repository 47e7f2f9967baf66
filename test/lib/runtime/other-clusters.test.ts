/**
 * The cluster guard accepts or rejects a caller based on the two member lists and on which nodes
 * respond to probes.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { MemberList } from '../../../src/lib/core/member-list.ts';
import type { Heartbeat } from '../../../src/lib/core/protocol.ts';
import { Logger } from '../../../src/lib/runtime/logger.ts';
import { OtherClusters } from '../../../src/lib/runtime/other-clusters.ts';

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
async function seen(
  id: string,
  theirs: MemberList,
  runs: Readonly<Record<string, string>> = {},
  ours = listOf('a b d'),
  isJoining = false,
) {
  const probed: string[] = [];
  const look = async (url: string) => {
    const name = new URL(url).hostname;
    probed.push(name);
    const bootId = runs[name];
    if (bootId === undefined) return { reason: 'refused' };
    return { nodeId: bootId.split('/')[0], bootId } as Heartbeat;
  };
  const clusters = new OtherClusters('d', look, new Logger('d', 'error', 'json'));
  const asker = { id, bootId: `${id}/1` };
  const rejection = await clusters.refusalOf(asker, theirs, ours, isJoining);
  const first = probed.length;
  await clusters.refusalOf(asker, theirs, ours, isJoining);
  return { rejection, probed, isRemembered: probed.length === first };
}

async function belongs(...asked: Parameters<typeof seen>): Promise<void> {
  const { rejection, isRemembered } = await seen(...asked);
  assert.deepEqual([rejection, isRemembered], [null, true]);
}

async function isOther(why: RegExp, ...asked: Parameters<typeof seen>): Promise<void> {
  const { rejection } = await seen(...asked);
  assert.ok(rejection?.problem === 'other-cluster');
  assert.match(rejection.reason, why);
}

describe('ClusterGuard accepts a caller', () => {
  it('without probing if its own address matches our list', async () => {
    const { rejection, probed } = await seen('a', listOf('a b@moved d'));
    assert.deepEqual([rejection, probed], [null, []]);
    await belongs('a', listOf('a b d', 'here', 0));
  });

  it('if no master has written a list yet, or if its list is empty', async () => {
    await belongs('a', listOf('a b d', 'else'), {}, listOf('a b d', 'here', 0));
    await belongs('r', { ...listOf('a', 'here', 0), members: [] });
  });

  it('if the same incarnation responds at both spellings of an address', async () => {
    await belongs('a', listOf('a b d', 'full'), { 'a.here': 'a/1' });
    await belongs('x', listOf('a b d x', 'full'), { 'a.here': 'a/1', 'a.full': 'a/1' });
  });

  it('if one member has moved, or members were added and removed', async () => {
    await belongs('a', listOf('a@moved b d'), {}, listOf('a b d'), true);
    await belongs('a', listOf('a@moved d'), {}, listOf('a d'));
    await belongs('x', listOf('d x y'));
    await belongs('c', listOf('a b c', 'here', 0));
  });
});

describe('ClusterGuard rejects a caller with other-cluster', () => {
  it('if a different incarnation with its id runs at the address in our list', async () => {
    const why = /^a lists a at http:\/\/a.copy:8080, but in this cluster a runs at http:\/\/a.here/;
    await isOther(why, 'a', listOf('a@copy b@copy d'), { 'a.here': 'a/9' });
  });

  it('if other members of its list have different incarnations at our addresses', async () => {
    await isOther(/in this cluster a runs at/, 'c', listOf('a@copy b@copy d'), { 'a.here': 'a/9' });
  });

  it('if it has no log and its MEMBERS do not match this cluster', async () => {
    const why = /has no log, and its MEMBERS are not those of this cluster/;
    await isOther(why, 'a', listOf('a@new b@new d', 'here', 0));
    await isOther(why, 'x', listOf('x y d', 'here', 0));
  });

  it('if members have moved without joining, even when the old addresses are dead', async () => {
    const moved = listOf('a@new b@new d');
    const why =
      /^a from .*, b from .*: if these members have moved, update MEMBERS or JOIN on this node/;
    await isOther(why, 'c', moved, { 'a.here': 'x/1' });
    await isOther(/^a from/, 'a', listOf('a@new b d'));
  });
});
