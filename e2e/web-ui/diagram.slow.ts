/** The diagram of the cluster: heartbeats, the quorum and a failover, shown by clicking alone. */
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { append, messages, mustAppend, setFaults } from '../../harness/support/http/client.ts';
import { startCluster, startDegraded, startElected } from '../../harness/support/nodes/local.ts';
import { SHORT_ELECTION_TIMEOUT } from '../../harness/support/nodes/timeouts.ts';
import { NEVER_MS } from '../../harness/support/time.ts';
import { browserTest, open, skip } from '../../harness/ui/browser/browser.ts';
import { assertAccessible } from './axe.ts';

const WITH_FAULTS = { master: { FAULT_INJECTION: true } };
/** On a busy machine the web UI may take the master for hung, and probe the secondaries. */
const PROBES = /\/health/;

const IS_UNSCROLLED = `{
  const { scrollHeight, clientHeight } = document.getElementById('nodes');
  scrollHeight <= clientHeight;
}`;

describe('the diagram of the web UI', { skip, concurrency: 3 }, () => {
  browserTest('shows Healthy, Suspected and Unhealthy after one click', async (t) => {
    const { master } = await startCluster(t, {
      master: { FAULT_INJECTION: true, UNHEALTHY_AFTER_MISSES: 30 },
    });
    const page = await open(t, master, { mode: 'ok' });
    await page.untilCard('s2', 's2 secondary Healthy 0 messages · lag 0');
    await page.untilLink('s2', 'in sync');
    await page.untilShownBy(/s2\s+secondary\s+Suspected/, () =>
      page.button('Take down s2').click(),
    );
    await page.untilCard('s2', /Unhealthy .*back in \d+ s/);
    await page.untilLink('s2', 'no heartbeats');
    await page.compose('missed', 'majority', 'acked');
    await page.untilCard('s2', '0 messages · lag 1');
    await page.untilLink('s2', /retry in \d\.\d s/);
    await page.button('Bring back s2').click();
    await page.untilCard('s2', 'Healthy 1 message · lag 0');
    await page.untilLink('s2', 'in sync');
  });

  browserTest('shows a read-only master and why after a second click', async (t) => {
    const { master } = await startCluster(t, WITH_FAULTS);
    const page = await open(t, master, { mode: 'ok', bypassCSP: true, tolerated: /503|\/health/ });
    await page.button('Take down s2').click();
    await page.untilCard('master', /writable .*2 of 3 up · quorum 2/);
    await page.button('Take down s1').click();
    await page.untilCard('master', /read-only .*1 of 3 up · quorum 2/);
    await page.untilStatus('The quorum is 2 of 3 nodes, and 1 is up. Reads still work.');
    await page.submit('rejected', '1');
    await page.getByText(/Nothing was appended/).waitFor();
    await assertAccessible(page);
    // A new page knows nothing of the clicks, and must learn of the faults from the nodes.
    await page.reload();
    await page.untilCard('s1', /back in \d+ s/);
    await page.button('Bring back s1').click();
    await page.untilCard('master', 'writable');
  });

  browserTest('shows a fixed master that is taken down as read-only', async (t) => {
    const { master } = await startCluster(t, WITH_FAULTS);
    const page = await open(t, master, { mode: 'ok' });
    await page.button('Take down master').click();
    await page.untilStatus('Node master is taken down · writes unavailable');
    await page.untilCard('s1', /Unhealthy .*Take down$/);
    await page.button('Bring back master').click();
    await page.untilMode('ok');
  });

  browserTest('shows an election when the master is taken down, and keeps the focus', async (t) => {
    const [members, old, ...others] = await startElected(t, SHORT_ELECTION_TIMEOUT);
    await mustAppend(old, { message: 'before', w: 'all' });
    const page = await open(t, old, { mode: 'ok', tolerated: /\/health|503/ });
    await page.button(`Take down ${old.id}`).focus();
    await page.untilShownBy(/will elect a new master|election is in progress/, () =>
      page.keyboard.press('Enter'),
    );
    const newMaster = `[${others.map(({ id }) => id).join('')}]`;
    await page.untilStatus(new RegExp(`Failover from ${old.id} to ${newMaster} after`));
    await page.until('[data-place="hub"]', new RegExp(`^${newMaster} ★ master writable`));
    await page.untilCard(old.id, /secondary Unhealthy .*back in/);
    await mustAppend(others[0], { message: 'after', w: 2 });
    await page.keyboard.press('Enter');
    await page.untilStates('after', 'visible', 'visible', 'visible');
    await members.waitUntilHealthy();
    assert.deepEqual(await messages(old), ['before', 'after']);
  });

  browserTest('explains that two members that are taken down leave no quorum', async (t) => {
    const [, master, other] = await startElected(t);
    const page = await open(t, master, { mode: 'ok', tolerated: /\/health|503/ });
    await page.button(`Take down ${other.id}`).click();
    await page.untilCard(other.id, 'back in');
    await page.button(`Take down ${master.id}`).click();
    await page.untilStatus(/No quorum.*Taken down: \w and \w\. An election needs 2 of 3 members/s);
  });

  browserTest('marks the rows of blocked appends of other clients', async (t) => {
    const { master, s2 } = await startCluster(t, WITH_FAULTS);
    const page = await open(t, master, { mode: 'ok' });
    await setFaults(s2, { delayMs: NEVER_MS });
    const blocked = append(master, { messages: ['first', 'second'], w: 3 });
    await page.untilAppend('second', 'waiting');
    await mustAppend(master, { message: 'passes', w: 2 });
    await page.untilLink('s2', 'delayed');
    await page.until('#rows tr[data-state=""]', 'passes');
    for (const text of ['first', 'second'])
      await page.untilAppend(`${text}w=3 waits for s2`, 'waiting');
    await setFaults(s2, { delayMs: 0 });
    await blocked;
    await page.locator('#rows [data-state="waiting"]').first().waitFor({ state: 'detached' });
  });

  for (const [STARTED_BY, command] of [
    ['make', 'make start NODE=s2'],
    ['compose', 'docker compose up -d --no-recreate s2'],
  ] as const) {
    browserTest(`shows the ${STARTED_BY} command that starts a stopped node`, async (t) => {
      const { master } = await startDegraded(t, { FAULT_INJECTION: true, STARTED_BY });
      const page = await open(t, master, { mode: 'degraded', tolerated: /(503|404).*\/faults/ });
      await page.button('Bring back s2').click();
      await page.until('#panel', `To start this node: ${command}`);
    });
  }

  browserTest('reports that the token may not take a node down', async (t) => {
    const tokens = { API_TOKEN: 'everything', READ_TOKEN: 'reads', FAULT_INJECTION: true };
    const { master } = await startCluster(t, { master: tokens, secondary: tokens });
    const page = await open(t, master, { mode: 'ok', tolerated: /403/ });
    await page.enter('#token', 'reads');
    await page.untilCard('s2', 'no faults');
    await page.button('Take down s2').click();
    await page.until(
      '#cluster-note',
      /^Taking down s2 failed: .*needs API_TOKEN.*Use another token/,
    );
  });

  browserTest('fits nine nodes on a laptop, and stays collapsed after a reload', async (t) => {
    const { master } = await startCluster(t, { count: 8, ...WITH_FAULTS });
    const viewport = { width: 1366, height: 768 };
    const page = await open(t, master, {
      mode: 'ok',
      viewport,
      bypassCSP: true,
      tolerated: PROBES,
    });
    await page.untilCard('s8', /Healthy/);
    assert.equal(await page.evaluate(IS_UNSCROLLED), true);
    await assertAccessible(page);
    await page.click('#cluster-toggle');
    await page.reload();
    await page.untilMode('ok');
    assert.equal(await page.getAttribute('#cluster-toggle', 'aria-expanded'), 'false');
    assert.equal(await page.isHidden('#nodes'), true);
  });
});
