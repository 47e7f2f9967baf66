/** Bugs that break the guarantees of `restore`. */
import type { FeatureBugs } from './mutant.ts';

export const RESTORE_BUGS: FeatureBugs = {
  'src/lib/backup/restore.ts': {
    'restore: the log id is kept': {
      text: 'const plan = { logId, ...contents };',
      replacement: 'const plan = { logId: contents.backupLogId, ...contents };',
      guarantee: 'A restored log has a new log id',
    },
    'restore: each restore of a backup gets the same log id': {
      text: 'RESTORED_PREFIX + randomUUID()',
      replacement: 'RESTORED_PREFIX + contents.backupLogId',
      guarantee: 'A restored log has a new log id',
    },
    'restore: the newest segment is not copied': {
      text: 'const { segments } = files;',
      replacement: 'const segments = files.segments.slice(0, -1);',
      guarantee: 'A restore keeps seqs, times and tags, and leaves the backup unchanged',
    },
    'restore: damage is ignored': {
      text: 'if (ok)',
      guarantee: 'A restore rejects a damaged backup, and a directory that is not empty',
    },
  },
  'src/lib/backup/restore-paths.ts': {
    'restore: a directory with files is overwritten': {
      text: 'if (other === undefined) return;',
      replacement: 'return;',
      guarantee: 'A restore rejects a damaged backup, and a directory that is not empty',
    },
  },
  'src/lib/server/storage/storage.ts': {
    'restore: a node ignores the markers of an unfinished restore': {
      text: 'assertFinishedRestore(directory); assertFinishedBackup(directory);',
      guarantee: 'No node opens an unfinished restore, which can be run again',
    },
  },
  'src/lib/server/replication/backup-rules.ts': {
    'restore: the generation only increases by one': {
      text: 'state.generation = generation;',
      replacement: 'state.generation += 1;',
      guarantee: 'Restored jobs keep their idempotency keys, and no earlier delivery id counts',
    },
    'restore: deliveries stay in flight': {
      text: 'releaseIfInFlight(message)',
      replacement: 'message',
      guarantee: 'Jobs that were in flight come again at once, which costs no attempt',
    },
    'restore: a consumer stays ahead of the log': {
      text: 'rewind(state, length);',
      guarantee: 'Consumers deliver the new messages that take the seqs of lost messages',
    },
  },
  'src/lib/server/core/result-input.ts': {
    'restore: a result of the old log is appended': {
      text: 'inputs.logId !== logId',
      replacement: 'false',
      guarantee: 'The result of a job of the old log is rejected',
    },
  },
  'src/lib/server/core/log/log-position.ts': {
    'restore: a position of the old log is accepted': {
      text: 'digests.log(log.logId) !== position.log',
      replacement: 'false',
      guarantee: 'A tail of the old log is reset',
    },
  },
};
