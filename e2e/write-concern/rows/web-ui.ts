/** The append form of the web UI, in a real browser. It reports success by showing the append as acknowledged. */

import type { Member } from '../../../harness/support/nodes/processes.ts';
import { NEVER_MS } from '../../../harness/support/time.ts';
import { waitFor } from '../../../harness/support/wait.ts';
import { open, skip } from '../../../harness/ui/browser/browser.ts';
import { type Cell, limitBy, type Report, type Row } from '../table.ts';

/** The form offers no fraction of a second. */
const columns = limitBy('Wait for acks', [0, 5000]);

/** A gateway may share this log, so the form may ask for a confirmation at any time. */
const CONFIRM_AND_SUBMIT = `{
  document.querySelector('#composer-anyway:not(:checked)')?.click();
  if (document.querySelector('#text').value !== '') document.querySelector('#append').click();
}`;

export const WEB_UI_ROWS: readonly Row[] = [
  { name: 'web UI of the master', columns, skip, run: (cell) => append(cell, cell.nodes[0]) },
  { name: 'web UI of a member', columns, skip, run: (cell) => append(cell, cell.nodes[1]) },
];

async function append(cell: Cell, node: Member): Promise<Report> {
  // The filter keeps the message on the screen while other cells write.
  const page = await open(
    cell.t,
    { url: `${node.url}/#tags=${cell.id}` },
    { reducedMotion: 'reduce' },
  );
  const readReport = async () => {
    const [failure] = await page.locator('#outbox li:not([data-state="sent"])').allTextContents();
    if (failure !== undefined) throw new Error(failure);
    const [row = ''] = await page.row(cell.text).allTextContents();
    if (row.includes('acknowledged')) return 'success';
    return row.includes('stopped waiting') || !node.isRunning ? 'pending' : null;
  };
  try {
    const waitMs = cell.limitMs('Wait for acks');
    await page.click('#more-open');
    await page.selectOption('#wait', waitMs === undefined ? '' : `${waitMs / 1000}`);
    await page.selectOption('#w', 'majority');
    await page.fill('#tags', cell.id);
    await page.fill('#text', cell.text);
    await cell.waitForTurn();
    await waitFor('the form to send', async () => {
      await page.evaluate(CONFIRM_AND_SUBMIT);
      return page.requests.includes('POST /messages');
    });
    // This may span the whole partition. The harness has the deadlines.
    return await waitFor('the outcome', readReport, NEVER_MS);
  } finally {
    await page.context().close();
  }
}
