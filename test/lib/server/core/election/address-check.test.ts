/** Which addresses a node probes, and which one it then uses for a member. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { MEMBERS, NodeHarness } from '../../../../../harness/server/core/node-harness.ts';
import { electionConfig } from '../../../../../harness/simulator/world/config.ts';
import {
  AddressCheck,
  locateCaller,
} from '../../../../../src/lib/server/core/election/address-check.ts';
import type {
  ProbeResponse,
  Probing,
} from '../../../../../src/lib/server/core/election/probing.ts';
import type { HeartbeatResponse } from '../../../../../src/lib/server/core/rpc.ts';

const CONFIG = { ...electionConfig(['a', 'b', 'c'], MEMBERS), ownUrl: 'http://b' };
const IP = 'http://10.0.0.9';

/** By URL: the node that responds there. */
type Nodes = Readonly<Record<string, Partial<HeartbeatResponse>>>;

const nodeOf = (bootId: string, more: Partial<HeartbeatResponse> = {}) => {
  return { nodeId: bootId.slice(0, 1), bootId, logId: 'L', ...more };
};

/** @param onProbe is called while each probe is in flight */
function runProbes<Result>(probes: Probing<Result>, nodes: Nodes, onProbe = () => {}) {
  const probed: string[] = [];
  let step = probes.next();
  while (!step.done) {
    probed.push(step.value);
    onProbe();
    step = probes.next((nodes[step.value] ?? { reason: 'refused' }) as ProbeResponse);
  }
  return { probed, result: step.value };
}

/** Member b, with its address check. */
function createMember() {
  const harness = new NodeHarness({ texts: ['x'], config: { election: CONFIG } }).tick(0);
  const check = new AddressCheck(harness.node, CONFIG, () => harness.now);
  return {
    harness,
    check,
    run: (nodes: Nodes, onProbe?: () => void) => runProbes(check.run(), nodes, onProbe).probed,
    urlOf: (id: string) => harness.node.members?.find((member) => member.id === id)?.url,
  };
}

describe('AddressCheck on a member that follows a master', () => {
  /** Delivers a heartbeat of master a from `IP`, at this time. */
  function hearMaster(harness: NodeHarness, now: number): void {
    const prepare = { logId: 'L', epoch: 2, writer: 'a2' };
    const sender = { id: 'a', bootId: 'a/1', members: MEMBERS };
    const request = { prepare, sender, bootId: null, completeFrom: null, committed: 0 };
    harness.at(now).node.heartbeat(request, now, () => 0, IP);
  }

  it('probes only the listed address while the master responds there', () => {
    const { harness, check, run } = createMember();
    hearMaster(harness, 0);
    assert.deepEqual(run({ 'http://a': nodeOf('a/1') }), ['http://a']);
    assert.equal(check.pauseMs, CONFIG.timeoutMs);
  });

  it('uses the source address of the heartbeats after an election timeout of failures', () => {
    const { harness, run, urlOf } = createMember();
    const nodes = { [IP]: nodeOf('a/1', { ownUrl: 'http://a' }) };
    hearMaster(harness, 0);
    assert.deepEqual(run(nodes), ['http://a']);
    hearMaster(harness, CONFIG.timeoutMs);
    assert.deepEqual(run(nodes), ['http://a', IP]);
    assert.equal(urlOf('a'), IP);
  });

  it('reports that a different node responds at the listed address', () => {
    const { harness, run } = createMember();
    for (const now of [0, CONFIG.timeoutMs]) {
      hearMaster(harness, now);
      run({ 'http://a': nodeOf('c/1') });
    }
    assert.match(`${harness.node.noMasterReason(harness.now)}`, /a different node responded: c/);
  });

  for (const [bootId, url] of [
    ['a/1', 'http://a'],
    ['a/2', IP],
  ] as const) {
    it(`uses ${url} for master a/1 if ${bootId} responds at the master's own URL`, () => {
      const { harness, run, urlOf } = createMember();
      hearMaster(harness, 0);
      harness.node.setListedUrl({ id: 'a', url: IP });
      run({ [IP]: nodeOf('a/1', { ownUrl: 'http://a' }), 'http://a': nodeOf(bootId) });
      assert.equal(urlOf('a'), url);
    });
  }
});

describe('AddressCheck on a master that lists a member by IP address', () => {
  function createMaster(reported: Partial<HeartbeatResponse>) {
    const member = createMember();
    member.harness.node.setListedUrl({ id: 'c', url: IP });
    const { harness } = member;
    const beat = () =>
      harness
        .tick(harness.now + 1000)
        .reply('a', 1)
        .reply('c', 1, reported);
    harness.elected().reply('c', 1, reported);
    beat();
    return { ...member, beat };
  }

  it("lists the member's own URL once that incarnation responds there", () => {
    const { run, beat, urlOf } = createMaster({ ownUrl: 'http://c' });
    assert.deepEqual(run({ 'http://c': nodeOf('c/1') }), ['http://c']);
    for (const _ of [1, 2]) beat();
    assert.equal(urlOf('c'), 'http://c');
    assert.deepEqual(run({}), []);
  });

  for (const [what, nodes] of [
    ['no node', {}],
    ['another member', { 'http://c': nodeOf('a/1') }],
    ['a copy of the member', { 'http://c': nodeOf('c/2') }],
  ] as const) {
    it(`keeps the address while ${what} responds at that URL`, () => {
      const { run, beat, urlOf } = createMaster({ ownUrl: 'http://c' });
      run(nodes);
      for (const _ of [1, 2]) beat();
      assert.equal(urlOf('c'), IP);
    });
  }

  it('keeps the address if the member restarts during the probe', () => {
    const { harness, run } = createMaster({ ownUrl: 'http://c' });
    const restart = () => harness.tick(harness.now + 1000).reply('c', 1, { bootId: 'c/2' });
    run({ 'http://c': nodeOf('c/1') }, restart);
    assert.equal(harness.master.addressOf(1)?.url, IP);
  });

  it('probes nothing for a member that was moved, and so reports no URL', () => {
    assert.deepEqual(createMaster({}).run({ 'http://c': nodeOf('c/1') }), []);
  });
});

describe('AddressCheck on a member without a master', () => {
  const MASTERLESS_MS = 5 * CONFIG.timeoutMs + 1;
  const AT_NAME = { 'http://c': nodeOf('c/2') };

  for (const [what, url, now, nodes] of [
    ['only the name responds', 'http://c', MASTERLESS_MS, AT_NAME],
    ['the master was lost only recently', IP, MASTERLESS_MS - 1, AT_NAME],
    ['both respond', IP, MASTERLESS_MS, { ...AT_NAME, [IP]: nodeOf('c/1') }],
    ['neither responds', IP, MASTERLESS_MS, {}],
    [
      'the name leads to another log',
      IP,
      MASTERLESS_MS,
      { 'http://c': nodeOf('c/2', { logId: 'X' }) },
    ],
  ] as const) {
    it(`uses ${url} for a member that is listed by IP address if ${what}`, () => {
      const { harness, run, urlOf } = createMember();
      harness.at(now).node.setListedUrl({ id: 'c', url: IP });
      run(nodes);
      assert.equal(urlOf('c'), url);
    });
  }

  it('keeps the listed address if a master appears during the probes', () => {
    const { harness, run, urlOf } = createMember();
    harness.at(MASTERLESS_MS).node.setListedUrl({ id: 'c', url: IP });
    run(AT_NAME, () => harness.heartbeat(2));
    assert.equal(urlOf('c'), IP);
  });
});

describe('locateCaller', () => {
  const announced = { id: 'c', url: 'http://c' };
  const locate = (nodes: Nodes, sourceUrl: string | null) =>
    runProbes(locateCaller(announced, 'c/1', sourceUrl), nodes).result;

  it('prefers the announced URL', () => {
    const nodes = { 'http://c': nodeOf('c/1'), [IP]: nodeOf('c/1') };
    assert.deepEqual(locate(nodes, IP), { address: announced, reason: null });
  });

  it('falls back to the source address, if there is one', () => {
    const nodes = { 'http://c': nodeOf('a/1'), [IP]: nodeOf('c/1') };
    assert.deepEqual(locate(nodes, IP), { address: { id: 'c', url: IP }, reason: null });
    assert.equal(locate(nodes, null).reason, 'http://c belongs to another node, a');
  });
});

it('a member reports its own URL in heartbeat responses', () => {
  const response = createMember().harness.request(null, null);
  assert.equal('ownUrl' in response && response.ownUrl, 'http://b');
});
