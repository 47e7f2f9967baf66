/** The writers that an earlier build has stored are served as `by`, also without `TOKENS_FILE`. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ReplicatedLogClient } from '../../src/client.ts';
import { openCluster } from './current-nodes.ts';
import { FIXTURES, openFixture } from './fixtures.ts';
import { NAMED_ENTRIES } from './named-tokens.ts';

for (const commit of FIXTURES['named-tokens']) {
  it(`the messages of ${commit} keep their writers, and a filter finds them`, async (t) => {
    const master = await openCluster(t, openFixture(t, 'named-tokens', commit)).startRecovered();
    const log = new ReplicatedLogClient({ nodes: [master.url], signal: t.signal });
    const read = (options = {}) =>
      Array.fromAsync(log.readAll(options), ({ seq: _, time: __, ...entry }) => entry);
    assert.deepEqual(await read(), NAMED_ENTRIES);
    assert.deepEqual(await read({ tags: ['t1', '~by:mail.eu-1'] }), NAMED_ENTRIES.slice(2));
  });
}
