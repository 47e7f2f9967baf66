import assert from 'node:assert/strict';
import { it } from 'node:test';
import { untilHealth } from '../../harness/support/http/client.ts';
import { openRaw, rawAppend } from '../../harness/support/http/raw.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { waitFor } from '../../harness/support/wait.ts';

it('a second signal ends a graceful shutdown with exit code 1', async (t) => {
  const { master } = await processes.startDegraded(t);
  openRaw(t, master).send(rawAppend({ message: 'waits', w: 3 }));
  await untilHealth(master, { waiting: 1 });
  master.signal('SIGTERM');
  await waitFor('the shutdown to begin', () => master.events('stopping').length === 1);
  assert.equal(await master.stop('SIGTERM'), 1);
});
