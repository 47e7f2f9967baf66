/** Master discovery: which node is chosen for each combination of health responses. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { range } from '../../../../../harness/support/range.ts';
import { DEADLINE_MS } from '../../../../../harness/support/wait.ts';
import { type Health, readHealth } from '../../../../../src/lib/sdk/client/admin/health.ts';
import { CancelScope } from '../../../../../src/lib/sdk/client/cancel-scope.ts';
import { NoAnswerError } from '../../../../../src/lib/sdk/client/errors.ts';
import { findMaster } from '../../../../../src/lib/sdk/client/routing/master-discovery.ts';

type ReportedMaster = readonly [id: string, epoch: number] | null;

const MEMBERS = ['a', 'b', 'c'].map((id) => ({ id, url: `http://${id}` }));

/** The health of a member that reports this master, which may be the member itself. */
function member(nodeId: string, reported: ReportedMaster, more: object = {}): Health {
  const master = reported && { id: reported[0], url: `http://${reported[0]}`, epoch: reported[1] };
  const role = reported?.[0] === nodeId ? 'master' : 'secondary';
  const parts = role === 'master' ? { secondaries: [] } : { held: 0 };
  const base = { status: 'ok', nodeId, role, master, members: MEMBERS, length: 0 };
  return readHealth({ ...base, epoch: reported?.[1] ?? 0, ...parts, ...more });
}

/** The health of nodes in a cluster with a fixed master. */
const fixed = {
  secondary: (nodeId: string) => readHealth({ status: 'ok', nodeId, epoch: 1, length: 0, held: 0 }),
  master: (epoch: number, more: object = {}) =>
    readHealth({ status: 'ok', nodeId: 'master', epoch, length: 0, secondaries: [], ...more }),
};

/**
 * Runs discovery on nodes that respond with these healths, in order. Null is a failed request, and
 * `never` hangs.
 */
async function discover(t: TestContext, healths: readonly (Health | null | 'never')[]) {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const scope = new CancelScope([]);
  const urls = healths.map((_, index) => `http://node-${index}`);
  const fetchHealth = async (url: string): Promise<Health> => {
    const at = urls.indexOf(url);
    const health = healths[at] as Health | null | 'never';
    if (health === 'never') return scope.within(new Promise(() => {}));
    for (const _ of range(0, at)) await new Promise(setImmediate);
    if (health === null) throw new NoAnswerError('away');
    return health;
  };
  // The grace period ends only after every node that responds has done so.
  const endGracePeriod = async () => {
    for (const _ of range(0, urls.length + 1)) await new Promise(setImmediate);
    t.mock.timers.tick(DEADLINE_MS);
  };
  const ticking = endGracePeriod();
  try {
    const { url, isKnown, epoch } = await findMaster(urls, fetchHealth, scope);
    return [urls.indexOf(url), isKnown, epoch];
  } catch (error) {
    assert(error instanceof NoAnswerError);
    return null;
  } finally {
    scope.close();
    await ticking;
  }
}

const A1: ReportedMaster = ['a', 1];
const A2: ReportedMaster = ['a', 2];
const B2: ReportedMaster = ['b', 2];
const TABLE: Record<string, [(Health | null | 'never')[], Awaited<ReturnType<typeof discover>>]> = {
  'the master that all members report': [
    [member('c', A1), member('a', A1), member('b', A1)],
    [1, true, 1],
  ],
  'the master after a grace period if the other members hang': [
    ['never', member('a', A1), 'never'],
    [1, true, 1],
  ],
  'the master with the higher epoch if two claim the role': [
    [member('a', A1), member('b', B2), member('c', A1)],
    [1, true, 2],
  ],
  "no master if a member reports a higher epoch than the claimant's": [
    [member('a', A1), null, member('c', B2)],
    null,
  ],
  'no master during an election': [
    [member('a', null), member('b', null, { role: 'candidate' }), member('c', null)],
    null,
  ],
  'no master if the reported master is unreachable': [
    [member('b', A1), member('c', A1), null],
    null,
  ],
  'a read-only master if there is no other': [
    [member('a', A2, { status: 'read-only' }), member('b', A2), null],
    [0, true, 2],
  ],
  'a member that knows the master, if the master is not among the nodes': [
    [member('b', null), member('c', A1)],
    [1, false, null],
  ],
  'a fixed master without waiting for the other nodes': [
    [fixed.master(3), 'never', 'never'],
    [0, true, null],
  ],
  'the fixed master with the highest epoch if none is writable': [
    [
      fixed.master(3, { status: 'recovering' }),
      fixed.master(4, { status: 'recovering' }),
      fixed.secondary('s1'),
    ],
    [1, true, null],
  ],
  'no master if the fixed master is fenced': [
    [fixed.master(3, { fenced: { byEpoch: 4 } }), fixed.secondary('s1')],
    null,
  ],
  'the first node if all are secondaries of a fixed master': [
    [fixed.secondary('s1'), fixed.secondary('s2')],
    [0, false, null],
  ],
  'no master if an unreachable node may be the master': [[fixed.secondary('s1'), null], null],
};

describe('master discovery finds', () => {
  for (const [name, [healths, expected]] of Object.entries(TABLE)) {
    it(name, async (t) => assert.deepEqual(await discover(t, healths), expected));
  }
});
