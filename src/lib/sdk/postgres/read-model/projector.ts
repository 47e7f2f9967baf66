/** The transactions of `project`. A failure closes the connection, which rolls back and cannot time out. */

import type { CancelScope } from '../../client/cancel-scope.ts';
import type { Entry } from '../../client/responses.ts';
import { emitWarning } from '../../client/stall-warning.ts';
import type { Driver } from '../database.ts';
import { LEAKED_TRANSACTION } from '../sessions.ts';
import { StatementGuard } from './statement-guard.ts';
import type { ProjectTransaction, Take } from './types.ts';

/** The SQLSTATE of the notice for a BEGIN inside a transaction. */
const ACTIVE_TRANSACTION = '25001';

interface PgPool extends Driver {
  /** A single `Client` also has `connect`, but not this. */
  readonly totalCount: number;
  connect(): Promise<ProjectTransaction>;
}

type Handler = (entry: Entry, tx: ProjectTransaction) => unknown;

export class Projector {
  readonly #pool: PgPool;
  readonly #label: string;
  readonly #handler: Handler;
  #hasWarned = false;

  /** @throws TypeError unless `pool` is a `Pool` of `pg` */
  constructor(pool: Driver, label: string, handler: Handler) {
    if (!isPgPool(pool)) {
      const advice = 'pass a pg.Pool without an adapter to new ReadModel(), or use follow()';
      throw new TypeError(`project() needs a Pool of pg; ${advice}`);
    }
    this.#pool = pool;
    this.#label = label;
    this.#handler = handler;
  }

  /** Applies one batch. It closes its connection as soon as `scope` ends, even if the handler hangs. */
  async transact(take: Take<Entry>, scope: CancelScope): Promise<void> {
    const client = await this.#pool.connect();
    // Without a listener, a lost connection ends the process. The next statement reports the loss.
    const ignoreError = () => {};
    client.on('error', ignoreError);
    try {
      scope.throwIfOver();
      await scope.within(this.#applyBatch(client, take, scope));
      await scope.within(client.query('COMMIT'));
    } catch (error) {
      client.release(true);
      throw error;
    }
    client.off('error', ignoreError);
    client.release();
  }

  async #applyBatch(client: ProjectTransaction, take: Take<Entry>, scope: CancelScope) {
    const handler = this.#handler;
    await begin(client);
    for (const entry of await take(client)) {
      const onIgnored = (rejection: Error) => this.#warnOfRejection(entry.seq, rejection);
      await new StatementGuard(client, scope, onIgnored).run((tx) => handler(entry, tx));
    }
  }

  #warnOfRejection(seq: number, { message }: Error): void {
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    const problem = `the handler of seq ${seq} has returned, but a statement on its tx did not run`;
    emitWarning(`${this.#label}: ${problem}: ${message}. Rebuild if the tables lack its effect`);
  }
}

function isPgPool(pool: Partial<PgPool>): pool is PgPool {
  return typeof pool.connect === 'function' && typeof pool.totalCount === 'number';
}

/** @throws Error if the connection's last user has left a transaction open, which our COMMIT would include */
async function begin(client: ProjectTransaction): Promise<void> {
  let wasOpen = false;
  const onNotice = ({ code }: { readonly code: string | undefined }) => {
    wasOpen ||= code === ACTIVE_TRANSACTION;
  };
  client.on('notice', onNotice);
  // The checkpoint's lock already serializes a read model. SERIALIZABLE would abort it while any long transaction runs.
  await client.query('BEGIN ISOLATION LEVEL READ COMMITTED');
  client.off('notice', onNotice);
  if (wasOpen) throw new Error(LEAKED_TRANSACTION);
}
