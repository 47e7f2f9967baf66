/** Members whose pods are replaced while DNS is late, and whose old addresses go to other pods. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { POLL } from '../../../../harness/simulator/addresses/pod-effects.ts';
import { StatefulSet } from '../../../../harness/simulator/addresses/stateful-set.ts';
import { isInDepth } from '../../../../harness/support/depth.ts';
import { range } from '../../../../harness/support/range.ts';
import type { MemberList } from '../../../../src/lib/server/core/member-list.ts';

const SEEDS = range(1, Number(process.env.SEEDS ?? (isInDepth ? 200 : 12)));
const REPLACEMENTS = 8;
/** CoreDNS caches an address for 30 s by default. */
const DNS_DELAYS_MS = [0, 30_000, 30_000, 120_000];
const NEVER_MS = 1e9;

/** Replaces one pod, or sometimes several. A volume is lost only while all others are in sync. */
function replacePods(set: StatefulSet): void {
  const { network, ids } = set;
  const losesVolume = network.random() < 0.15;
  if (losesVolume) set.waitUntilHealthy();
  const count = losesVolume ? 1 : network.pick([1, 1, 1, 2, ids.length + 1]);
  const replaced = new Set(range(1, count).map(() => network.pick(ids)));
  for (const id of replaced) set.kill(id);
  for (const id of replaced) {
    if (losesVolume) set.loseVolume(id);
    set.run(network.random() * 3000);
    set.start(id, { dnsDelayMs: network.pick(DNS_DELAYS_MS), mayReuseAddress: true });
  }
  set.run(network.random() * 40_000);
}

/** Replaces the pod of `id`, and waits until the lists have its IP address. */
function replaceWithLateDns(set: StatefulSet, id: string): void {
  set.kill(id);
  set.start(id, { dnsDelayMs: NEVER_MS });
  set.waitFor(`the address of ${id}`, () => set.listedByAddress.includes(id));
  set.waitUntilHealthy();
}

describe('members with late DNS and reused addresses', () => {
  it('elect a master while one is down, lose no append, and return to their names', () => {
    const reached = new Set<string>();
    for (const seed of SEEDS) {
      const set = new StatefulSet(seed, seed % 3 === 0 ? 5 : 3);
      const { network } = set;
      network.log(`seed ${seed}`);
      try {
        for (let step = 0; step < REPLACEMENTS; step += 1) {
          replacePods(set);
          if (set.listedByAddress.length > 1) reached.add('two-addresses');
        }
        // With a lost volume that has no voter slot yet, one more failure could cost the majority.
        const down =
          network.running.find(({ node }) => !node.isComplete)?.id ?? network.pick(set.ids);
        set.kill(down);
        set.run(Math.max(...DNS_DELAYS_MS));
        set.waitUntilHealthy();
        set.start(down);
        set.waitUntilHealthy();
        set.waitFor('all names', () => set.listedByAddress.length === 0);
      } catch (error) {
        throw new Error(`seed ${seed}: ${(error as Error).message}`, { cause: error });
      }
      for (const state of network.reached) reached.add(state);
    }
    for (const state of ['two-addresses', 'reused-address']) assert.ok(reached.has(state), state);
  });

  for (const hasVolume of [true, false]) {
    it(`accept a member ${hasVolume ? 'with' : 'without'} its volume while two are listed by IP address`, () => {
      const set = new StatefulSet(1);
      replaceWithLateDns(set, 'b');
      replaceWithLateDns(set, 'c');
      set.kill('b');
      if (!hasVolume) set.loseVolume('b');
      set.start('b');
      set.waitUntilHealthy();
      assert.deepEqual(set.listedByAddress, ['c']);
    });
  }

  it('return the master to its name once DNS has its address', () => {
    const set = new StatefulSet(1);
    for (const id of set.ids) set.kill(id);
    // The others cannot reach a, so only a can be elected by b.
    set.start('b');
    set.start('a', { dnsDelayMs: 120_000 });
    set.waitFor('the address of a', () => set.listedByAddress.includes('a'));
    assert.equal(set.master?.id, 'a');
    set.waitFor('the name of a', () => set.listedByAddress.length === 0);
    assert.equal(set.master?.id, 'a');
  });

  it('elect a master although the newest list has only old addresses for the survivors', () => {
    const set = new StatefulSet(1);
    replaceWithLateDns(set, 'b');
    replaceWithLateDns(set, 'c');
    const list = set.pod('a').node.memberList as MemberList;
    for (const id of set.ids) set.kill(id);
    for (const id of ['b', 'c']) {
      set.start(id);
      // A last heartbeat of a, whose newer list replaces the addresses from MEMBERS.
      const request = { ...POLL, list: { ...list, version: list.version + 1 } };
      set.pod(id).node.heartbeat(request, set.pod(id).now, set.network.random);
    }
    assert.deepEqual(set.listedByAddress, ['b', 'c']);
    set.waitUntilHealthy();
  });

  it('keep the address of a member that an operator has moved, although its old name leads to it', () => {
    const set = new StatefulSet(1);
    set.kill('c');
    set.start('c', { isMoved: true, dnsDelayMs: 30_000 });
    set.waitUntilHealthy();
    set.run(120_000);
    const { members } = set.pod('a').node;
    assert.equal(members?.find(({ id }) => id === 'c')?.url, set.pod('c').sourceUrl);
  });
});
