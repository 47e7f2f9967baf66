/**
 * The search runs the core once per state fingerprint, and jumps between states by restoring
 * snapshots. This test replays random paths from the start on the unmodified core, without
 * snapshots, and expects the same results. That shows that states with the same fingerprint behave
 * alike, so the fingerprint omits nothing that matters.
 */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Cluster } from '../../harness/simulator/elections/small/cluster.ts';
import { Member } from '../../harness/simulator/elections/small/member.ts';
import type { MemberStates } from '../../harness/simulator/elections/small/member-states.ts';
import { IDS } from '../../harness/simulator/elections/small/messages.ts';
import { isInDepth } from '../../harness/support/depth.ts';
import { seededRandom } from '../../src/lib/server/runtime/random.ts';

const PATHS = isInDepth ? 40 : 5;
const STEPS_MAX = 200;
const BOUNDS = {
  candidacies: 6,
  restarts: 3,
  wipes: 1,
  slow: 6,
  cuts: 2,
  appends: 4,
  reads: 2,
  handovers: 2,
  ms: 12_000,
};

it('members whose states have the same fingerprint behave alike', (t) => {
  const cluster = new Cluster(['w', 'x', 'x', 'y'], true);
  const random = seededRandom(1);
  const distinctSteps = new Set<string>();
  let compared = 0;
  for (let path = 0; path < PATHS; path += 1) {
    const replayed = IDS.map((id) => new Member(id));
    let state = cluster.begin(BOUNDS);
    for (let step = 0; step < STEPS_MAX; step += 1) {
      const outcomes = cluster.next(state);
      // Prefer the first, fault-free successor; otherwise no master would ever be elected.
      const among = random() < 0.85 ? 1 : outcomes.length;
      const outcome = outcomes[Math.floor(random() * among)];
      if (outcome === undefined) break;
      const before = state;
      const { transition } = outcome;
      state = outcome.state;
      const ms = before.budget.ms - state.budget.ms;
      if (ms > 0) for (const member of replayed) member.apply({ kind: 'pass', ms });
      if (typeof transition === 'string') continue;
      const { id, event, after: view, outputs } = transition;
      const place = IDS.indexOf(id);
      const from = before.members[place] as number;
      const number = cluster.events.intern(event);
      const { sent } = (cluster.members[place] as MemberStates).step(from, number);
      const messages = sent.map((message) => cluster.events.at(message));
      const member = replayed[place] as Member;
      const replay = { ...member.apply(event), view: member.view() };
      // A JSON round trip treats absent and undefined fields alike, as the network does.
      const [actual, expected] = [replay, { sent: messages, outputs, view }].map((seen) => {
        return JSON.parse(JSON.stringify(seen));
      });
      assert.deepEqual(actual, expected, `path ${path}, step ${step}: ${JSON.stringify(event)}`);
      compared += 1;
      distinctSteps.add(`${id} ${from} ${number}`);
    }
  }
  t.diagnostic(`${compared} steps, ${distinctSteps.size} of them distinct`);
  assert(distinctSteps.size < compared, 'no step was reached by two different paths');
});
