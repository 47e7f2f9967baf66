/** The state of the nodes and of the cluster, which the web UI derives from health and faults. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { healthOf, openPage } from '../../../harness/ui/page.ts';

const LOG = { status: 'ok', epoch: 1, logId: 'L', start: 1, length: 5, committed: 5 };
const MEMBERS = ['a', 'b', 'c'].map((id) => ({ id, url: `http://${id}:8080` }));
const PARTITIONED = { partitionedUntil: '2030-01-01T00:00:00.000Z' };
const MASTERLESS = { ...LOG, nodeId: 'a', role: 'secondary', master: null, members: MEMBERS };

/** The health of a master whose secondaries b and c have these statuses. */
function masterWith(...statuses: string[]) {
  const secondaries = statuses.map((status, i) => ({ ...MEMBERS[i + 1], status, length: 5 }));
  const available = 1 + statuses.filter((status) => status !== 'Unhealthy').length;
  const quorum = { required: 2, available, nodes: 3 };
  return { ...LOG, status: available === 3 ? 'ok' : 'degraded', nodeId: 'a', quorum, secondaries };
}
const FIXED = masterWith('Healthy', 'Healthy');
const ELECTED = { ...FIXED, role: 'master', master: MEMBERS[0], members: MEMBERS };

/** The responses to a read of a node's faults. */
const READS = {
  none: () => Response.json({ delayMs: 0 }),
  partition: () => Response.json({ delayMs: 0, partitionMs: 60_000 }),
  'no-answer': () => Response.json({ type: '/problems/no-answer' }, { status: 503 }),
  'not-found': () => Response.json({ type: '/problems/not-found' }, { status: 404 }),
  proxy: () => new Response('', { status: 503 }),
};
type Reads = [id: string, response: keyof typeof READS][];

async function open(setup: Record<string, string>, health: object, reads: Reads) {
  const responses = reads.map(([, name]) => READS[name]());
  const load = openPage(setup, { fetch: async () => responses.shift() });
  const { applyHealth, nodeViews } = await load('data/cluster.js');
  const { nodeState } = await load('data/cluster-state.js');
  const { getFaults } = await load('data/faults.js');
  const { clusterStatus } = await load('views/cluster/cluster-status.js');
  applyHealth(healthOf(health));
  for (const [id] of reads) await getFaults(id).catch(() => {});
  const { summary, detail } = clusterStatus();
  return { states: nodeViews().map(nodeState), header: `${summary}: ${detail}` };
}

describe('the state of an Unhealthy secondary', () => {
  const withFaults = { cluster: 'fixed', faults: 'on' };
  const cases: [string, Record<string, string>, Reads[number][1][], string][] = [
    ['without fault injection', { cluster: 'fixed', faults: 'off' }, [], 'stopped'],
    ["in a secondary's web UI", { cluster: 'secondary' }, [], 'unknown'],
    ['before its faults are read', withFaults, [], 'unknown'],
    ['with a partition', withFaults, ['partition'], 'taken-down'],
    ['after its partition', withFaults, ['partition', 'none'], 'up'],
    ['if it stops during a partition', withFaults, ['partition', 'no-answer'], 'stopped'],
    ['if a later read fails at a proxy', withFaults, ['partition', 'proxy'], 'taken-down'],
    ['if it has no fault injection', withFaults, ['not-found'], 'stopped'],
  ];
  for (const [name, setup, reads, state] of cases)
    it(`is ${state} ${name}`, async () => {
      const ofC: Reads = reads.map((read) => ['c', read]);
      const { states } = await open(setup, masterWith('Healthy', 'Unhealthy'), ofC);
      assert.deepEqual(states, ['up', 'up', state]);
    });
});

describe('the cluster status', () => {
  const cases: [string, object, Record<string, Reads[number][1]>, RegExp][] = [
    ['no election while the members are unknown', MASTERLESS, {}, /^No master: An election needs/],
    ['an election with a majority', MASTERLESS, { b: 'none' }, /election is in progress/],
    [
      'no majority if members are taken down or stopped',
      MASTERLESS,
      { b: 'partition', c: 'no-answer' },
      /^No quorum.*Taken down: b\. Node c is unreachable\..*no majority/,
    ],
    [
      'a known master despite earlier outages',
      { ...MASTERLESS, master: { ...MEMBERS[1], epoch: 1 } },
      { b: 'no-answer', c: 'no-answer' },
      /^Node a is a secondary/,
    ],
    [
      'no election on a partitioned member',
      { ...MASTERLESS, ...PARTITIONED },
      { b: 'none', c: 'none' },
      /^Node a is taken down: It exchanges nothing/,
    ],
    [
      'a secondary that is taken down before it misses a heartbeat',
      FIXED,
      { c: 'partition' },
      /^Node c is down · writes available: Nodes catch up/,
    ],
    [
      'the loss of the quorum before the master notices it',
      FIXED,
      { b: 'partition', c: 'partition' },
      /^Nodes b and c are down · losing the quorum/,
    ],
    [
      'a fixed master that is taken down',
      { ...FIXED, ...PARTITIONED },
      {},
      /^Node a is taken down · losing the quorum/,
    ],
    [
      'available writes if such a master needs no quorum',
      { ...FIXED, ...PARTITIONED, quorum: { required: 1, available: 3, nodes: 3 } },
      {},
      /^Node a is taken down · writes available/,
    ],
    [
      'an elected master that is taken down',
      { ...ELECTED, ...PARTITIONED },
      {},
      /^The master, a, is taken down/,
    ],
  ];
  for (const [name, health, reads, header] of cases)
    it(`reports ${name}`, async () => {
      const page = await open({ faults: 'on' }, health, Object.entries(reads));
      assert.match(page.header, header);
    });
});

describe("the master's URL in a secondary's web UI", () => {
  for (const [page, configured, expected] of [
    ['http://localhost:8081', 'http://127.0.0.1:8080', 'http://127.0.0.1:8080'],
    ['http://host:8081', 'http://host:8080/', 'http://host:8080'],
    ['http://host:8081', 'http://127.0.0.1:8080', ''],
  ] as const)
    it(`is '${expected}' at ${page} for ${configured}`, async () => {
      const load = openPage({ masterUrl: configured, port: '0' }, { location: new URL(page) });
      assert.equal((await load('data/setup.js')).masterUrl, expected);
    });
});
