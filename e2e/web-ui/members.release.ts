/**
 * The web UI in a cluster with elections: every member shows the master's log, also after a
 * failover.
 */
import assert from 'node:assert/strict';
import { describe, type TestContext } from 'node:test';
import { health, mustAppend, put, request } from '../../harness/support/http/client.ts';
import { type Member, processes } from '../../harness/support/nodes/processes.ts';
import { NEVER_MS } from '../../harness/support/time.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { browserTest, open, skip } from '../../harness/ui/browser/browser.ts';
import type { LogPage } from '../../harness/ui/browser/page.ts';

/** Requests fail while a node is down. */
const TOLERATED = { tolerated: /ERR_|Failed to load/ };
const EVERYWHERE = ['visible', 'visible', 'visible'];

/** Waits until the web UI marks this node, and no other, as the master. */
async function untilMaster(page: LogPage, id: string): Promise<void> {
  await page.locator(`th[data-role="master"][data-node="${id}"]`).waitFor();
  assert.equal(await page.locator('th[data-role="master"]').count(), 1);
}

async function cluster(t: TestContext, environment = {}) {
  const members = await processes.startMembers(t, 3, environment);
  const master = await members.waitUntilHealthy();
  const [one, two] = members.others(master) as [Member, Member];
  await mustAppend(master, { messages: ['m1', 'm2'], w: 'all' });
  return { members, master, one, two };
}

describe('the web UI with elections', { skip, concurrency: 2 }, () => {
  browserTest('shows an automatic failover and switches to the new master', async (t) => {
    const { members, master, one } = await cluster(t);
    const pages = await Promise.all([master, one].map((member) => open(t, member, TOLERATED)));
    // A secondary's web UI shows the same as the master's.
    for (const page of pages) {
      await page.untilMode('ok');
      await untilMaster(page, master.id);
      await page.untilStates('m2', ...EVERYWHERE);
    }
    await master.kill();
    const next = await members.master();
    const notice = new RegExp(`Failover from ${master.id} to ${next.id} after .* without a master`);
    for (const page of pages) {
      await page.untilMode('degraded');
      await untilMaster(page, next.id);
      await page.untilHeader(master.id, /Unhealthy.*was in sync/);
      await page.untilStatus(notice);
      await page.until('#history', notice);
    }
    const [page] = pages as [(typeof pages)[0]];
    await page.compose('by the new master', 'majority', 'acked');
    // After a split vote the epoch has increased by more than one.
    const { epoch } = await health(next);
    await page.row(new RegExp(`epoch ${epoch}: ${next.id}by the new master`)).waitFor();
    await master.restart();
    await page.untilStates('by the new master', ...EVERYWHERE);
    await page.untilMode('ok');
    await untilMaster(page, next.id);
  });

  browserTest('points the curl commands of open panels at the new master', async (t) => {
    const { members, master, one, two } = await cluster(t, { CLUSTER_TOKEN: 'a-token-of-nodes' });
    const options = { ...TOLERATED, mode: 'ok' };
    const [reads, ofOne, ofTwo] = await Promise.all([
      open(t, master, options),
      open(t, master, options),
      open(t, master, options),
    ]);
    await reads.click('#curl-open');
    await ofOne.openNode(one.id);
    await ofTwo.openNode(two.id);
    for (const page of [reads, ofOne, ofTwo]) await page.until('#panel code', master.url);
    await master.kill();
    const next = await members.master();
    const [ofMaster, ofSecondary] = next === one ? [ofOne, ofTwo] : [ofTwo, ofOne];
    await reads.until('#panel code', `${next.url}/messages?last=10`);
    await ofSecondary.until('#panel code', `-X POST ${next.url}/handover`);
    await ofMaster.until('#panel', 'Master: writes are available');
    assert.doesNotMatch(await ofMaster.innerText('#panel'), /curl/);
    for (const page of [reads, ofSecondary])
      assert(!(await page.innerText('#panel')).includes(master.url));
  });

  browserTest('transfers leadership with a button and switches to the new master', async (t) => {
    const { master, one } = await cluster(t);
    const page = await open(t, master, { mode: 'ok' });
    const panel = await page.openNode(one.id);
    await panel.getByRole('button', { name: 'Transfer leadership' }).click();
    await untilMaster(page, one.id);
    await page.untilStatus(`Failover from ${master.id} to ${one.id}`);
    await page.untilMode('ok');
    await page.compose('after the handover', 'all', 'acked');
  });

  browserTest(
    'shows curl commands instead of using CLUSTER_TOKEN, and marks uncommitted messages',
    async (t) => {
      const { members, master, one, two } = await cluster(t, { CLUSTER_TOKEN: 'a-token-of-nodes' });
      const page = await open(t, master, { mode: 'ok' });
      const panel = await page.openNode(one.id);
      await panel.getByText('Leadership transfer and removal require the CLUSTER_TOKEN').waitFor();
      await panel.getByText(`-X DELETE ${master.url}/members/${one.id}`).waitFor();
      assert.equal(await panel.getByRole('button', { name: /Transfer leadership/ }).count(), 0);
      assert.doesNotMatch(await page.content(), /a-token-of-nodes/);
      for (const { id } of [one, two]) {
        await page.openNode(id);
        await panel.getByRole('slider', { name: `Delay, ${id}` }).fill('8000');
        await panel.locator('.slider', { hasText: '8 s' }).waitFor();
        await waitFor('the delay to be set', async () => {
          const { body } = await request(`${master.url}/secondaries/${id}/faults`);
          return body.delayMs === 8000;
        });
        // The slider ends at a delay that a busy machine could outlast.
        await put(`${master.url}/secondaries/${id}/faults`, { delayMs: NEVER_MS });
      }
      await mustAppend(master, { message: 'm3', w: 1 });
      const states = members.nodes.map((member) => (member === master ? 'uncommitted' : 'sent'));
      await page.untilStates('m3', ...states);
      await page.untilStates('m2', ...EVERYWHERE);
      await page.untilStatus('2 committed');
    },
  );
});
