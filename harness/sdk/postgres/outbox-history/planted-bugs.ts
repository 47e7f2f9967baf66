/** Bugs in a copy of the outbox, by the check that must fail. Each bug gets only the faults that it needs. */

import type { Check } from './checks.ts';
import type { Edit } from './edits.ts';
import * as faults from './faults.ts';
import type { Fault } from './history.ts';

interface Bug {
  readonly name: string;
  readonly edits: readonly Edit[];
  readonly faults: readonly Fault[];
}

const OUTBOX = 'postgres.ts';
const APPEND = 'lib/sdk/postgres/append-rows.ts';
const LOG_CHANGE = 'lib/sdk/postgres/log-change.ts';
const RELAY = 'lib/sdk/postgres/relay.ts';
const STORE = 'lib/sdk/postgres/relay-store.ts';

/** These are no bugs. The first shortens the wait for a takeover, and the others rule out one on a slow machine. */
const SHORT_LEASE: Edit = [STORE, 'LEASE_MS = 15_000', 'LEASE_MS = 2000'];
const LONG_LEASE: Edit = [STORE, 'LEASE_MS = 15_000', 'LEASE_MS = 150_000'];
const LONG_TIMEOUT: Edit = [RELAY, 'TIMEOUT_MS = 10_000', 'TIMEOUT_MS = 100_000'];

/** No fault: the writers make enough calls to meet a bug. */
const keepWorking: Fault = (history) => history.waitForRelay(200);

export const BUGS: Record<Check, readonly Bug[]> = {
  missing: [
    {
      name: 'a relay that skips a late commit',
      edits: [
        [
          STORE,
          'AND (SELECT done_turn = last_turn',
          'AND id > ALL (SELECT id FROM outbox WHERE NOT waiting) AND (SELECT done_turn = last_turn',
        ],
      ],
      faults: [keepWorking],
    },
    {
      name: 'a relay that repeats nothing after a restore',
      edits: [
        [
          LOG_CHANGE,
          'unrelatedTurn: turn, doneTurn: turn }',
          'unrelatedTurn: turn, doneTurn: from.doneTurn }',
        ],
      ],
      faults: [faults.restore],
    },
  ],
  duplicate: [
    {
      name: 'a new key for each attempt',
      edits: [SHORT_LEASE, [APPEND, 'key: row.key,\n', 'key: crypto.randomUUID(),\n']],
      faults: [faults.killRelay('receipt')],
    },
  ],
  unexpected: [
    {
      name: 'an add outside the transaction',
      edits: [
        [
          OUTBOX,
          'await execute(tx, this.#tables, name',
          'await execute(this.#pool, this.#tables, name',
        ],
      ],
      faults: [keepWorking],
    },
    {
      name: 'a cancel of a row whose append has begun',
      edits: [
        [STORE, 'waiting = false, name = NULL,', 'waiting = false,'],
        [
          OUTBOX,
          'SET id = excluded.id,',
          'SET waiting = true, turn = NULL, log_id = NULL, seq = NULL, id = excluded.id,',
        ],
      ],
      faults: [keepWorking],
    },
  ],
  order: [
    {
      name: 'a frozen relay that is not fenced by a restore',
      edits: [LONG_LEASE, LONG_TIMEOUT, [APPEND, 'after: position', 'after: 0']],
      faults: [faults.restoreBehindRelay('request', 'at once')],
    },
  ],
  early: [
    {
      name: 'a runAt that is 2 s too soon',
      edits: [[OUTBOX, '$2::float8 / 1000', '$2::float8 / 1000 - 2']],
      faults: [keepWorking],
    },
  ],
  'cancel-result': [
    {
      name: 'a cancel that always returns false',
      edits: [[OUTBOX, 'return countRows(deleted) > 0', 'return false']],
      faults: [keepWorking],
    },
  ],
  waited: [
    {
      name: 'a lock that the relay holds while it appends',
      edits: [
        [
          RELAY,
          'const outcomes = await appendRows(',
          `const tx = await this.#pool.connect();
          await tx.query('BEGIN; LOCK outbox IN SHARE MODE');
          const outcomes = await appendRows(`,
        ],
        [RELAY, 'let doneTurn =', "await tx.query('COMMIT'); tx.release(); let doneTurn ="],
      ],
      faults: [faults.killRelay('request')],
    },
  ],
  'failed-transaction': [
    {
      name: 'an add that conflicts with the row that it should replace',
      edits: [[OUTBOX, 'name === undefined ? insert :', 'true ? insert :']],
      faults: [keepWorking],
    },
  ],
};
