/**
 * The `Outbox` of an earlier build leaves rows in every state. The fixture also has its log, and a backup
 * of that log with only the first row. The fixtures contain these messages, so do not change them.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { importLibraries } from '../../harness/releases/libraries.ts';
import { messages } from '../../harness/support/http/client.ts';
import { kill } from '../../harness/support/nodes/processes.ts';
import { startPostgres } from '../../harness/support/postgres.ts';
import { waitFor } from '../../harness/support/wait.ts';
import type { ReplicatedLogClient } from '../../src/client.ts';
import type { Outbox } from '../../src/postgres.ts';
import type { Build } from './build.ts';
import { dumpDatabase, openPool } from './database.ts';

const HOUR_MS = 3_600_000;
export const MAX_MESSAGE_BYTES = 1024;
export const TOO_LARGE = 'x'.repeat(2 * MAX_MESSAGE_BYTES);
/** Bodies and names are stored with escapes. */
export const ESCAPED = 'größe "1" \\ \0 🌍';
const SENT = ['sent', 'sent later'];
/** The relay stops after the append of the first, and before it has recorded that. */
const CLAIMED = ['claimed and appended', 'claimed'];
const WAITING = [ESCAPED, 'batch 1', 'batch 2', 'named'];
/** The log after all due rows are relayed. */
export const RELAYED = [...SENT, ...CLAIMED, ...WAITING];

async function relayUntil(outbox: Outbox, isDone: () => boolean | Promise<boolean>): Promise<void> {
  const controller = new AbortController();
  const ended = outbox.relay({ signal: controller.signal, onError: () => {} });
  await waitFor('the old relay', isDone).finally(() => controller.abort());
  await ended;
}

export async function writeOutbox(build: Build, root: string): Promise<void> {
  const { t } = build;
  const { client, postgres } = await importLibraries(build.commit);
  assert(postgres !== undefined);
  const master = await build.newCluster(root, { MAX_MESSAGE_BYTES }).startRecovered();
  const { url } = await startPostgres(t);
  const pool = openPool(t, url);
  const log = new client.ReplicatedLogClient({ nodes: [master.url] });
  const old = new postgres.Outbox(pool, log);
  await old.migrate();

  await old.add(pool, { message: TOO_LARGE });
  for (const message of SENT) {
    await old.add(pool, { message });
    await relayUntil(old, async () => (await old.status()).due === 0);
    if (message === SENT[0])
      await build.startCommand('backup', join(root, 'backup'), '--nodes', master.url).succeeded();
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

  assert.deepEqual(await messages(master), [...SENT, CLAIMED[0]]);
  const claimed = await pool.query('SELECT FROM outbox WHERE turn IS NOT NULL AND seq IS NULL');
  assert.equal(claimed.rowCount, CLAIMED.length);
  await kill(master);
  await dumpDatabase(url, root);
}
