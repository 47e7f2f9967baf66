/** Transactions on a `Pool` of `pg`. A failure closes the connection, which rolls back and cannot time out. */
import type { Driver } from '../../database.ts';
import { LEAKED_TRANSACTION } from '../../sessions.ts';
import type { ProjectTransaction } from '../types.ts';
import type { Gate } from './fence.ts';
import type { Transactor } from './transactor.ts';

/** The SQLSTATE of the notice for a BEGIN inside a transaction. */
const ACTIVE_TRANSACTION = '25001';
const UNSUPPORTED = 'tx.query takes SQL and its values, but no callback, cursor or stream';

export interface PgPool {
  connect(): Promise<ProjectTransaction>;
}

/** The argument of `query`, unless that is a string. */
interface QueryConfig {
  readonly text: string;
  readonly submit?: unknown;
  readonly callback?: unknown;
}

export function transactWithPg(pool: PgPool): Transactor {
  return {
    closesConnection: true,
    async run(fence, work, scope) {
      const client = await pool.connect();
      // Without a listener, a lost connection ends the process. The next statement reports the loss.
      client.on('error', doNothing);
      try {
        scope.throwIfOver();
        await scope.within(begin(client));
        await work((gate) => createTx(client, gate), createTx(client, fence));
        await scope.within(client.query('COMMIT'));
      } catch (error) {
        client.release(true);
        throw error;
      }
      client.off('error', doNothing);
      client.release();
    },
  };
}

/** @throws Error if the connection's last user has left a transaction open, which our COMMIT would include */
async function begin(client: ProjectTransaction): Promise<void> {
  let wasOpen = false;
  const onNotice = ({ code }: { readonly code: string | undefined }) => {
    wasOpen ||= code === ACTIVE_TRANSACTION;
  };
  client.on('notice', onNotice);
  await client.query('BEGIN ISOLATION LEVEL READ COMMITTED');
  client.off('notice', onNotice);
  if (wasOpen) throw new Error(LEAKED_TRANSACTION);
}

function createTx(client: ProjectTransaction, gate: Gate): Driver {
  const query = (given: string | QueryConfig, values?: unknown[], callback?: unknown) => {
    const config: QueryConfig = typeof given === 'string' ? { text: given } : Object(given);
    const usesCallback = [values, callback, config.callback, config.submit].some(
      (value) => typeof value === 'function',
    );
    // Such a caller would not see a rejected promise.
    if (usesCallback || typeof config.text !== 'string')
      throw gate.fail(new TypeError(UNSUPPORTED));
    return gate.send(config.text, () => client.query(given, values));
  };
  const { escapeIdentifier, escapeLiteral } = client;
  // Kysely releases its connection after each statement, and Prisma 8 connects its client and listens to it.
  const unused = {
    release: doNothing,
    connect: async () => {},
    on: doNothing,
    once: doNothing,
    off: doNothing,
  };
  const tx = { query, escapeIdentifier, escapeLiteral, ...unused };
  return tx;
}

function doNothing(): void {}
