/** Clusters in which some nodes run the last release without tags. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { missingHistory } from '../../../harness/releases/history.ts';
import {
  append,
  assertStatus,
  health,
  messages,
  mustAppend,
  waitForMessages,
} from '../../../harness/support/http/client.ts';
import { PROCESSES } from '../../../harness/support/nodes/node-process.ts';
import { OldRelease } from '../../../harness/support/nodes/old-release.ts';
import { FAST, type Member, processes } from '../../../harness/support/nodes/processes.ts';
import { isClusterHealthy } from '../../../harness/support/nodes/starters.ts';
import { range } from '../../../harness/support/range.ts';
import { waitFor } from '../../../harness/support/wait.ts';

const WITHOUT_TAGS = '0.1.0';
const TAGGED = { message: 'ann', tags: ['name:ann'] };

describe('a node of a release without tags', { skip: missingHistory }, () => {
  it('as a secondary gets plain appends, and makes the first tags fail with 409', async (t) => {
    const release = await OldRelease.of(t, WITHOUT_TAGS);
    const secondary = await release.starters.startSecondary(t, { NODE_ID: 's1' });
    const master = await processes.startMaster(t, [secondary.port], FAST);
    await waitFor('the cluster to be ok', () => isClusterHealthy(master));
    assert.equal((await assertStatus('409 old-member', append(master, TAGGED))).feature, 'tags');
    await mustAppend(master, { message: 'plain', tags: [], unless: { after: 0 }, w: 2 });
    assert.deepEqual(await messages(secondary), ['plain']);
  });

  it('as the master makes forwarded tags fail with 409, but not the appends beside them', async (t) => {
    const release = await OldRelease.of(t, WITHOUT_TAGS);
    const members = await processes.startMembers(t, 3, {}, { runtime: release });
    const [upgraded] = members.others(await members.master()) as [Member];
    upgraded.runtime = PROCESSES;
    await upgraded.restart();
    await members.waitUntilHealthy();
    // Plain appends make the member open a bulk stream, which the first tags then arrive on.
    for (const round of range(1, 8)) {
      const bodies = range(1, 20).map((n) =>
        round > 6 && n % 4 === 0 ? TAGGED : { message: 'plain' },
      );
      const responses = await Promise.all(bodies.map((body) => append(upgraded, body)));
      assert.deepEqual(
        responses.map(({ status }) => status),
        bodies.map((body) => (body === TAGGED ? 409 : 201)),
      );
    }
    await Promise.all(members.nodes.map((member) => member.kill()));
  });

  it('as a member that returns stores no tagged entry, and blocks no election', async (t) => {
    const release = await OldRelease.of(t, WITHOUT_TAGS);
    const members = await processes.startMembers(t);
    const [old] = members.others(await members.master()) as [Member];
    await old.kill();
    await mustAppend(await members.master(), { ...TAGGED, w: 'majority' });
    old.runtime = release;
    await old.start();
    const master = await waitFor('lastError to name the cause', async () => {
      const current = await members.master();
      const { secondaries = [] } = await health(current);
      const { lastError } = secondaries.find(({ id }: Member) => id === old.id) ?? {};
      return /the log has tags/.test(lastError) && current;
    });
    const other = members.others(master).find((member) => member !== old) as Member;
    await master.kill();
    await waitFor('a new master', async () => (await health(other)).role === 'master');
    assert.deepEqual(await messages(old), []);
    old.runtime = PROCESSES;
    await old.restart();
    await waitForMessages([old], ['ann']);
    await assertStatus('412 conflict', append(old, { ...TAGGED, unless: { tags: TAGGED.tags } }));
    await Promise.all(members.nodes.map((member) => member.kill()));
  });
});
