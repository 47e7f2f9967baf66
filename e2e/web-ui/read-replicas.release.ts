/** Read replicas and members that join and leave while the web UI is open. */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, type TestContext } from 'node:test';
import type { Page } from 'playwright-core';
import { mustAppend } from '../../harness/support/http/client.ts';
import { type Member, processes } from '../../harness/support/nodes/processes.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { browserTest, open, skip } from '../../harness/ui/browser/browser.ts';
import { assertAccessible } from './axe.ts';

/** No election, however long the browser stalls the members. */
const LONG_TIMEOUTS = { ELECTION_TIMEOUT_MS: 30_000 };
/**
 * A fault request can hit a slow or removed node, and the browser logs every error status to the
 * console.
 */
const TOLERATED = { tolerated: /404|409|503/ };

/** Starts a read replica that joins the cluster through the given node. */
function startReader(t: TestContext, id: string, at: { readonly url: string }, more = {}) {
  return processes.startSecondary(t, { NODE_ID: id, JOIN: at.url, FAULT_INJECTION: true, ...more });
}

/** Waits for exactly these columns, in order: `a master, b secondary`. */
async function untilColumns(page: Page, ...expected: string[]): Promise<void> {
  const shown = `[...document.querySelectorAll('th.node')].map(({ dataset: { node, role } }) => node + ' ' + role)`;
  const now = async () => String(await page.evaluate(shown));
  await waitFor('the columns', async () => (await now()) === String(expected)).catch(async () =>
    assert.fail(`expected the columns ${expected}, got ${await now()}`),
  );
}

describe('the web UI during membership changes', { skip, concurrency: 2 }, () => {
  browserTest(
    'shows a column per read replica, promotes a replica, and removes a member',
    async (t) => {
      const members = await processes.startMembers(t, 3, {
        ...LONG_TIMEOUTS,
        READER_GONE_MS: 3000,
      });
      const master = await members.waitUntilHealthy();
      const [, two] = members.others(master) as [Member, Member];
      const listed = members.nodes.map(
        ({ id }) => `${id} ${id === master.id ? 'master' : 'secondary'}`,
      );
      await mustAppend(master, { messages: ['m1', 'm2'], w: 'all' });
      const page = await open(t, master, TOLERATED);
      await untilColumns(page, ...listed);

      // Until it has joined, a read replica does not know whether it can be promoted.
      const directory = fs.mkdtempSync(join(tmpdir(), 'reader-'));
      const r1 = await startReader(t, 'r1', master, { ...LONG_TIMEOUTS, DATA_DIR: directory });
      t.after(() => fs.rmSync(directory, { recursive: true, force: true }));
      await untilColumns(page, ...listed, 'r1 reader');
      const r2 = await startReader(t, 'r2', master);
      await untilColumns(page, ...listed, 'r1 reader', 'r2 reader');
      await page.untilStates('m2', ...Array(5).fill('visible'));
      const panel = await page.openNode('r2');
      await panel.getByText('does not count toward w or the quorum').waitFor();
      await panel.getByRole('button', { name: 'Promote to member' }).click();
      await panel.getByText('“Promote to member” failed: A member needs').waitFor();
      await page.selectOption('#w', { label: 'w=1 master only' });
      await page.openNode('r1');
      await panel.getByRole('button', { name: 'Promote to member' }).click();
      await untilColumns(page, ...listed, 'r1 secondary', 'r2 reader');
      await page.until('#history', 'Node r1 is now a member. The quorum is 3 of 4.');
      assert.equal(await page.inputValue('#w'), '1');

      await page.openNode(two.id);
      await panel.getByRole('button', { name: 'Remove member' }).click();
      const left = listed.filter((text) => !text.startsWith(two.id));
      await page.locator(`th[data-node="${two.id}"][data-role="reader"]`).waitFor();
      await r2.stop();
      await untilColumns(page, ...left, 'r1 secondary', `${two.id} reader`);
      await page.until('#history', 'Read replica r2 was down for too long and has been removed.');
      await r1.stop();
    },
  );

  browserTest('shows six read replicas of a fixed master without axe violations', async (t) => {
    const { master } = await processes.startCluster(t, { master: { FAULT_INJECTION: true } });
    const ids = ['r1', 'r2', 'r3', 'r4', 'r5', 'r6'];
    await Promise.all(ids.map((id) => startReader(t, id, master)));
    await mustAppend(master, { messages: Array(30).fill('x'.repeat(300)), w: 'all' });
    const options = { ...TOLERATED, hasTouch: true, bypassCSP: true };
    const page = await open(t, master, options);
    for (const id of ids) await page.untilHeader(id, /reader(?!was).*in sync/);
    const panel = await page.openNode('r1');
    await panel.locator('input:enabled').first().waitFor();
    assert.equal(await panel.getByRole('button', { name: /member/ }).count(), 0);
    await assertAccessible(page);
  });
});
