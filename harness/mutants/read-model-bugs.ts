/** Bugs that break the guarantees of read models. */
import type { FeatureBugs } from './mutant.ts';

export const READ_MODEL_BUGS: FeatureBugs = {
  'src/lib/sdk/postgres/read-model/statement-guard.ts': {
    'read models: tx outlives its handler': {
      text: "this.#state !== 'running' || ",
      replacement: '',
      guarantee: '`tx` ends with its handler',
    },
    'read models: tx can commit': {
      text: 'keyword === undefined',
      replacement: 'true',
      guarantee: '`tx` cannot end the transaction',
    },
    'read models: a handler may catch a rejected statement': {
      text: 'else this.#fatalError ??= error;',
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
  },
  'src/lib/sdk/postgres/read-model/projector.ts': {
    'read models: a hung handler keeps its connection': {
      text: 'scope.within(this.#applyBatch(client, take, scope))',
      replacement: 'this.#applyBatch(client, take, scope)',
      guarantee: '`project` closes the connection of a failed handler',
    },
  },
  'src/lib/sdk/postgres/read-model/checkpoint-store.ts': {
    'read models: a failed transaction stays open': {
      text: 'if (id === null) return false;',
      replacement: 'return false;',
      guarantee: '`follow` ends a transaction whose ROLLBACK has timed out',
    },
    'read models: the table of checkpoints is scanned': {
      text: "'enable_seqscan', 'off'",
      replacement: "'enable_seqscan', 'on'",
      guarantee: 'Read models do not conflict',
    },
    'read models: the checkpoint is not compared': {
      text: "row.moved === '1'",
      replacement: 'true',
      guarantee: 'A read model applies each event once',
    },
    'read models: take accepts the pool': {
      text: 'this.#buildUpdate(isOpen)',
      replacement: "this.#buildUpdate('true')",
      guarantee: 'A checkpoint advances only in a transaction',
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
  'src/lib/sdk/postgres/read-model/batches.ts': {
    'read models: a batch ends anywhere': {
      text: 'last.time === entry.time',
      replacement: 'false',
      guarantee: 'No transaction ends inside an atomic append',
    },
  },
  'src/lib/sdk/postgres/read-model/applier.ts': {
    'read models: a handler may leave its loop': {
      text: '{ return: rejectExit }',
      replacement: '{}',
      guarantee: '`follow` rolls back if the handler leaves its loop',
    },
    'read models: a handler that returns has committed': {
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
