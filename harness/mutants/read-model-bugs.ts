/** Bugs that break the guarantees of read models. */
import type { FeatureBugs } from './mutant.ts';

export const READ_MODEL_BUGS: FeatureBugs = {
  'src/lib/sdk/postgres/read-model/transactions/fence.ts': {
    'read models: tx outlives its handler': {
      text: 'call.isRunning && !this',
      replacement: '!this',
      guarantee: 'A late statement fails its transaction',
    },
    'read models: a statement after the commit is dropped': {
      text: 'this.#isCommitting = true;',
      replacement: '',
      guarantee: 'A statement after the commit stops the read model',
    },
    'read models: a late statement is rejected before it is recorded': {
      text: 'recording = fence.#onLost(seq)',
      replacement: 'void fence.#onLost(seq)',
      guarantee: 'A lost statement is recorded before the process ends',
    },
    'read models: tx can commit': {
      text: 'keyword === undefined',
      replacement: 'true',
      guarantee: '`tx` cannot end the transaction',
    },
    'read models: a handler may catch a rejected statement': {
      text: 'else fence.failure ??= { error, seq };',
      replacement: '',
      guarantee: 'A rejected statement fails its event',
    },
    'read models: savepoints outlive their event': {
      text: 'hasSavepoint(text)',
      replacement: 'false',
      guarantee: 'An event cannot roll back an earlier one',
    },
    'read models: a query_timeout counts as an SQL error': {
      text: 'findSqlState(error) === undefined',
      replacement: 'false',
      guarantee: 'A caught `query_timeout` fails the event',
    },
    'read models: a handler runs without the fence': {
      text: '!this.#hasSeenOwnStatement',
      replacement: 'false',
      guarantee: 'No handler runs on a client that bypasses the checks of `tx`',
    },
    'read models: a ROLLBACK is sent behind a statement that has timed out': {
      text: 'while (this.#hasTimedOut)',
      replacement: 'while (false)',
      guarantee: 'A library rolls back only on an idle connection',
    },
  },
  'src/lib/sdk/postgres/read-model/transactions/pg.ts': {
    'read models: transactions have the default isolation level': {
      text: "'BEGIN ISOLATION LEVEL READ COMMITTED'",
      replacement: "'BEGIN'",
      guarantee: 'Read models do not conflict',
    },
  },
  'src/lib/sdk/postgres/read-model/checkpoint-store.ts': {
    'read models: the checkpoint is not compared': {
      text: '.length === 1',
      replacement: '.length >= 0',
      guarantee: 'A read model applies each event once',
    },
    'read models: an idle transaction keeps its lock': {
      text: ", 'idle_in_transaction_session']",
      replacement: ']',
      guarantee: 'A hung handler loses its lock',
    },
    'read models: the filter is not compared': {
      text: 'row.filter !== this.#filter',
      replacement: 'false',
      guarantee: 'A changed filter is reported',
    },
  },
  'src/lib/sdk/client/read/batcher.ts': {
    'read models: a batch ends anywhere': {
      text: 'last.time === entry.time',
      replacement: 'false',
      guarantee: 'No transaction ends inside an atomic append',
    },
  },
  'src/lib/sdk/postgres/read-model/applier.ts': {
    'read models: a hung handler keeps its connection': {
      text: 'scope.within(this.#applyEvents(attempt, events, createTx))',
      replacement: 'this.#applyEvents(attempt, events, createTx)',
      guarantee: '`project` closes the connection of a failed handler',
    },
    'read models: a call gets a whole append': {
      text: 'events.slice(at, at + entriesPerCall)',
      replacement: 'events.slice(at)',
      guarantee: '`projectBatches` passes at most `max` entries',
    },
    'read models: a COMMIT that returns has committed': {
      text: 'if (seq !== from.seq) return attempt',
      replacement: 'return attempt',
      guarantee: 'A rollback without an error is reported',
    },
    'read models: the checkpoint before a failing event lies inside an append': {
      text: 'seq: (group.at(-1) as Entry).seq',
      replacement: 'seq: (group.at(0) as Entry).seq',
      guarantee: 'A failing event is reported after the earlier appends are applied',
    },
    'read models: a failing event blocks its whole batch': {
      text: 'groups.length === 1',
      replacement: 'true',
      guarantee: 'A failing event is reported after the earlier appends are applied',
    },
  },
  'src/lib/sdk/postgres/read-model/follow-settings.ts': {
    'read models: an unknown type is skipped': {
      text: 'InvalidEventError)) throw error;',
      replacement: 'InvalidEventError)) return null;',
      guarantee: 'An unknown type waits for newer code',
    },
  },
  'src/lib/sdk/postgres/read-model/source.ts': {
    'read models: caughtUp waits for one page': {
      text: 'page.length === BACKLOG_PAGE_ENTRIES',
      replacement: 'false',
      guarantee: '`caughtUp` waits for the whole backlog',
    },
    'read models: only the log id is compared': {
      text: "isSameEntry(page.position ?? '', position)",
      replacement: 'true',
      guarantee: 'A read model reports a log that has lost its events',
    },
  },
};
