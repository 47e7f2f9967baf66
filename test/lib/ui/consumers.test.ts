/** The web UI's requests to `/consumers`. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { openPage } from '../../../harness/ui/page.ts';

it('does not count a message as discarded whose ack is ignored or superseded', async () => {
  const ids = ['late', 'retried', 'reset'];
  const pulled = { messages: [], expired: ids, ignored: ['retried'], superseded: ['reset'] };
  const load = openPage({ cluster: 'fixed' }, { fetch: async () => Response.json(pulled) });
  const { discardPending } = await load('data/consumers.js');
  const messages = ids.map((id) => ({ id }));
  assert.equal(await discardPending('jobs', messages), 1);
});
