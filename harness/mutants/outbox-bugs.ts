/** Bugs that break the guarantees of the outbox. */
import type { FeatureBugs } from './mutant.ts';

export const OUTBOX_BUGS: FeatureBugs = {
  'src/lib/sdk/postgres/append-rows.ts': {
    'outbox: the relay ignores its idempotency keys': {
      text: 'content, { key: row.key,',
      replacement: 'content, {',
      guarantee: 'Each committed row is appended exactly once',
    },
    'outbox: the relay appends at w=1': {
      text: "unless, w: 'majority'",
      replacement: 'unless, w: 1',
      guarantee: 'A row is appended at `majority`',
    },
    'outbox: a frozen relay is not fenced': {
      text: 'tags, unless,',
      replacement: 'tags,',
      guarantee: 'A frozen relay repeats no trimmed row',
    },
    'outbox: any rejection fails a row': {
      text: 'error.status === 413',
      replacement: 'error.status >= 400',
      guarantee: 'A wrong token fails no row',
    },
  },
  'src/postgres.ts': {
    'outbox: add ignores its transaction': {
      text: '(tx, this.#tables, name ===',
      replacement: '(this.#pool, this.#tables, name ===',
      guarantee: 'A rolled-back row is never appended',
    },
    "outbox: a row has the time of its transaction's start": {
      text: 'clock_timestamp()',
      replacement: 'now()',
      guarantee: 'A row that was committed and due before another was added is appended first',
    },
    'outbox: runAt is ignored': {
      text: '$2::float8 / 1000',
      replacement: '$2::float8 * 0',
      guarantee: 'A row waits for its `runAt`, and can be replaced or cancelled until then',
    },
    'outbox: add waits for the log': {
      text: 'const { name, runAt } = options;',
      replacement:
        'const { name, runAt } = options; await this.#log.read({ signal: AbortSignal.timeout(1000) });',
      guarantee: 'No transaction waits for the log',
    },
    'outbox: add wakes no relay': {
      text: 'relay.expectCommit();',
      replacement: '{}',
      guarantee: 'An `add` wakes its relay',
    },
  },
  'src/lib/sdk/postgres/relay-store.ts': {
    'outbox: a late commit gets a turn that is done': {
      text: 'array_position((SELECT ids FROM batch), id)',
      replacement: '2 * id - 3',
      guarantee: 'A transaction that commits late is not skipped',
    },
    'outbox: a claimed row keeps its name': {
      text: 'name = NULL,',
      guarantee: 'A row counts as sent once its append has begun',
    },
    'outbox: a claim is not durable': {
      text: "'off', 'on'",
      replacement: "'off', 'off'",
      guarantee: 'A crash of Postgres undoes no appended row',
    },
    'outbox: a receipt counts for any row with its turn': {
      text: 'key::text IS NOT DISTINCT FROM $6',
      replacement: '$6::text IS NOT NULL',
      guarantee: 'Only an appended row is recorded as sent',
    },
  },
  'src/lib/sdk/postgres/log-change.ts': {
    'outbox: nothing is sent again after a restore': {
      text: 'earlierLogs, unrelatedTurn: turn, doneTurn: turn }',
      replacement: 'earlierLogs, unrelatedTurn: turn, doneTurn: from.doneTurn }',
      guarantee: 'A restore of the log loses no row',
    },
  },
  'src/lib/sdk/postgres/relay.ts': {
    'outbox: a failed row is not reported': {
      text: 'rejections.push({ id, error: outcome.error });',
      guarantee: 'A rejected row is kept and reported, and blocks no other',
    },
    'outbox: a woken relay forgets its polls': {
      text: 'this.#watch.recordPoll(pollAt, state.lastTurn);',
      guarantee: 'A relay is idle again after a rollback',
    },
    'outbox: a woken relay does not release the lease that it took': {
      text: 'this.#mayHoldLease = true;',
      replacement: 'this.#mayHoldLease = !isStandby;',
      guarantee: 'A relay hands over when it stops',
    },
    'outbox: a relay does not rebuild its row': {
      text: 'await this.#store.repair();',
      guarantee: 'A relay outlasts emptied tables',
    },
  },
  'src/lib/sdk/postgres/relay-database.ts': {
    "outbox: a pooler may send the relay's reads to a replica": {
      text: '"no.rows") FOR SHARE',
      replacement: '"no.rows")',
      guarantee: 'A relay works behind a pooler with a stale replica',
    },
    "outbox: a replica accepts the relay's reads": {
      text: 'WHERE false FOR SHARE',
      replacement: 'WHERE false',
      guarantee: 'A relay never reads from a replica',
    },
    'outbox: each retry waits for a locked table': {
      text: 'this.#hasFailed = true;',
      guarantee: 'A relay piles up no server processes',
    },
  },
  'src/lib/sdk/postgres/repair.ts': {
    'outbox: a rebuild skips the claimed rows': {
      text: 'WHERE seq IS NULL AND',
      replacement: 'WHERE false AND',
      guarantee: 'A data-only dump loses and repeats no row',
    },
  },
};
