/**
 * The `Outbox` of each release, and of a commit of each format, leaves rows in every state in a real
 * Postgres. The current `Outbox` must open those tables, and append each row exactly once.
 */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { FORMATS, missingHistory, RELEASES, supports } from '../../../harness/releases/history.ts';
import { importLibraries } from '../../../harness/releases/libraries.ts';
import { OutboxRig, sharePostgres } from '../../../harness/support/outbox.ts';
import { skipWithoutPostgres } from '../../../harness/support/postgres.ts';
import { waitFor } from '../../../harness/support/wait.ts';
import type { ReplicatedLogClient } from '../../../src/client.ts';
import { FORMAT } from '../../../src/lib/sdk/postgres/table.ts';
import type { Outbox } from '../../../src/postgres.ts';

const HOUR_MS = 3_600_000;
const MAX_MESSAGE_BYTES = 1024;
const TOO_LARGE = 'x'.repeat(2 * MAX_MESSAGE_BYTES);
/** Bodies and names are stored with escapes. */
const ESCAPED = 'größe "1" \\ \0 🌍';
const SENT = ['sent', 'sent later'];
/** The relay stops after the append of the first, and before it has recorded that. */
const CLAIMED = ['claimed and appended', 'claimed'];
const WAITING = [ESCAPED, 'batch 1', 'batch 2', 'named'];
/** The log after all due rows are relayed. */
const RELAYED = [...SENT, ...CLAIMED, ...WAITING];

async function countUnsent(outbox: Outbox) {
  const { due, scheduled, failed } = await outbox.status();
  return { due, scheduled, failed };
}

async function relayUntil(outbox: Outbox, isDone: () => boolean | Promise<boolean>): Promise<void> {
  const controller = new AbortController();
  const ended = outbox.relay({ signal: controller.signal, onError: () => {} });
  await waitFor('the old relay', isDone).finally(() => controller.abort());
  await ended;
}

/**
 * Resolves with a rig whose tables only the code of this commit has created and written.
 * @param afterFirstRow runs when the log has only the first row
 */
async function writeTables(
  t: TestContext,
  url: string,
  revision: string,
  afterFirstRow = async (_: OutboxRig) => {},
): Promise<OutboxRig> {
  const { client, postgres } = await importLibraries(revision);
  assert(postgres !== undefined);
  const rig = await OutboxRig.start(t, url, { log: { env: { MAX_MESSAGE_BYTES } } });
  const { pool, table } = rig;
  await pool.query(`DROP TABLE ${table}, ${rig.relayTable}`);
  const log = new client.ReplicatedLogClient({ nodes: rig.server.urls });
  const old = new postgres.Outbox(pool, log, { table });
  await old.migrate();

  await old.add(pool, { message: TOO_LARGE });
  for (const message of SENT) {
    await old.add(pool, { message });
    await relayUntil(old, async () => (await old.status()).due === 0);
    if (message === SENT[0]) await afterFirstRow(rig);
  }

  for (const message of CLAIMED) await old.add(pool, { message }, { name: message });
  const append = log.append.bind(log);
  let isAppended = false;
  t.mock.method(log, 'append', async (...args: Parameters<ReplicatedLogClient['append']>) => {
    if (`${args[0]}` === CLAIMED[0]) {
      await append(...args);
      isAppended = true;
    }
    throw new Error('the connection was reset');
  });
  await relayUntil(old, () => isAppended);

  await old.add(pool, { message: ESCAPED, tags: ['größe:1'] });
  await old.add(pool, { messages: ['batch 1', 'batch 2'], tags: [['a', 'b'], ['c']] });
  await old.add(pool, { message: 'named' }, { name: ESCAPED });
  const runAt = new Date(Date.now() + HOUR_MS);
  await old.add(pool, { message: 'scheduled' }, { name: 'reminder', runAt });

  assert.deepEqual(await rig.read(), [...SENT, CLAIMED[0]]);
  assert.equal(await rig.countRows('turn IS NOT NULL AND seq IS NULL'), CLAIMED.length);
  return rig;
}

function listWriters(): string[] {
  const formats = Object.entries(FORMATS).filter(([name]) => name.startsWith('outbox tables'));
  const releases = RELEASES.filter((release) => supports(release, 'outbox tables 1'));
  return [...new Set([...formats.map(([, revision]) => revision), ...releases])];
}

it('FORMATS has a commit for the current format of the outbox', () => {
  assert(`outbox tables ${FORMAT}` in FORMATS);
});

describe('the current outbox', { skip: missingHistory || skipWithoutPostgres }, () => {
  const postgres = sharePostgres();

  for (const revision of missingHistory ? [] : listWriters()) {
    it(`appends each row of ${revision} once, in order, with its tags and when it is due`, async (t) => {
      const rig = await writeTables(t, postgres.url, revision);
      await rig.outbox.migrate();
      assert.deepEqual(await countUnsent(rig.outbox), { due: 5, scheduled: 1, failed: 1 });
      assert.deepEqual(await rig.relayAll(['new']), [...RELAYED, 'new']);
      const tagged = [];
      for await (const { message, tags = [] } of rig.log.readAll())
        if (tags.length > 0) tagged.push([message, ...tags]);
      assert.deepEqual(tagged, [
        [ESCAPED, 'größe:1'],
        ['batch 1', 'a', 'b'],
        ['batch 2', 'c'],
      ]);

      await rig.pool.query(`UPDATE ${rig.table} SET run_at = run_at - interval '1 hour'`);
      assert.deepEqual(await rig.relayAll(), [...RELAYED, 'new', 'scheduled']);
      assert.deepEqual(await countUnsent(rig.outbox), { due: 0, scheduled: 0, failed: 1 });
      assert.deepEqual([rig.errors, rig.warnings], [[], []]);
    });

    it(`replaces and cancels the named rows of ${revision}, unless they are claimed`, async (t) => {
      const rig = await writeTables(t, postgres.url, revision);
      await rig.outbox.migrate();
      await rig.add('replaced', { name: ESCAPED });
      assert.equal(await rig.outbox.cancel(rig.pool, 'reminder'), true);
      assert.equal(await rig.outbox.cancel(rig.pool, 'claimed'), false);
      assert.deepEqual(await rig.relayAll(), RELAYED.with(-1, 'replaced'));
      assert.deepEqual(await countUnsent(rig.outbox), { due: 0, scheduled: 0, failed: 1 });
    });

    it(`sends the lost rows of ${revision} again after a restore, and retries its failed row`, async (t) => {
      let backup = '';
      const rig = await writeTables(t, postgres.url, revision, async (rig) => {
        backup = await rig.backUp();
      });
      await rig.outbox.migrate();
      await rig.restore(backup);
      assert.deepEqual(await rig.relayAll(), RELAYED);
      // The restored log has the default `MAX_MESSAGE_BYTES`.
      await rig.pool.query(`UPDATE ${rig.table} SET waiting = true WHERE error IS NOT NULL`);
      assert.deepEqual(await rig.relayAll(), [...RELAYED, TOO_LARGE]);
    });
  }
});
