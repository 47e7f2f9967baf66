/** A current read model continues the checkpoints in the fixtures, and applies each later event exactly once. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { BASELINE, missingHistory } from '../../harness/releases/history.ts';
import { importLibraries } from '../../harness/releases/libraries.ts';
import { sharePostgres } from '../../harness/support/outbox.ts';
import { skipWithoutPostgres } from '../../harness/support/postgres.ts';
import { range } from '../../harness/support/range.ts';
import { ReplicatedLogClient } from '../../src/client.ts';
import * as events from '../../src/events.ts';
import * as postgres from '../../src/postgres.ts';
import { openCluster } from './current-nodes.ts';
import { loadDatabase, openPool } from './database.ts';
import { FIXTURES, openFixture } from './fixtures.ts';
import { FORMATS } from './formats.ts';
import { append, CALLS, catchUp, openCopy, project, waitUntilCaughtUp } from './read-model.ts';

describe('a read model', { concurrency: 2, skip: skipWithoutPostgres }, () => {
  const server = sharePostgres();

  for (const commit of FIXTURES['read-model']) {
    for (const [name, call] of Object.entries(CALLS)) {
      it(`continues a checkpoint of ${commit} with ${name}`, { concurrency: 1 }, async (t) => {
        const fixture = openFixture(t, 'read-model', commit);
        const master = await openCluster(t, fixture).startRecovered();
        const pool = openPool(t, await loadDatabase(server.url, fixture.root));
        const options = { nodes: [master.url], signal: t.signal };
        const current = openCopy(pool, new ReplicatedLogClient(options), { events, postgres });
        await current.model.migrate();
        const openBaseline = async () => {
          const libraries = await importLibraries(BASELINE);
          return openCopy(pool, new libraries.client.ReplicatedLogClient(options), libraries);
        };
        const needsHistory = { skip: missingHistory };

        await t.test('and applies only the later events', async () => {
          assert.equal((await current.model.status()).nextSeq, 5);
          await append(current, 5, 6);
          assert.deepEqual(await catchUp(current, call), range(1, 6));
        });

        await t.test('in a format that is in FORMATS', async () => {
          const { rows } = await current.pool.query('SELECT format FROM read_models');
          assert(`read model checkpoints ${rows[0].format}` in FORMATS);
        });

        await t.test('so that the baseline can resume after a rollback', needsHistory, async () => {
          await append(current, 7);
          assert.deepEqual(await catchUp(await openBaseline(), project), range(1, 7));
        });

        await t.test(
          'and applies each event once while the baseline still runs',
          needsHistory,
          async () => {
            const old = await openBaseline();
            const appendEach = async () => {
              for (const n of range(8, 30)) {
                await append(n % 2 === 0 ? old : current, n);
                // Wakes both followers, which then compete for the event.
                await Promise.all([old, current].map(waitUntilCaughtUp));
              }
            };
            const applied = await catchUp(old, project, () => catchUp(current, call, appendEach));
            assert.deepEqual(applied, range(1, 30));
          },
        );
      });
    }
  }

  for (const commit of FIXTURES['lost-statement']) {
    it(`stays stopped at a statement that ${commit} has lost`, async (t) => {
      const fixture = openFixture(t, 'lost-statement', commit);
      const master = await openCluster(t, fixture).startRecovered();
      const pool = openPool(t, await loadDatabase(server.url, fixture.root));
      const options = { nodes: [master.url], signal: t.signal };
      const current = openCopy(pool, new ReplicatedLogClient(options), { events, postgres });
      await assert.rejects(waitUntilCaughtUp(current), { reason: 'statement-lost', seq: 4 });

      await t.test('also in a copy of the baseline', { skip: missingHistory }, async () => {
        const libraries = await importLibraries(BASELINE);
        const old = openCopy(pool, new libraries.client.ReplicatedLogClient(options), libraries);
        await assert.rejects(waitUntilCaughtUp(old), { name: 'ReadModelError' });
      });
    });
  }
});
