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
    'restore: the directories are not checked under their locks': {
      text: 'await forEachTarget(targets, ({ directory }) => assertFree(directory.path));',
      guarantee: '`--over` notices a node that has run since its first check',
    },
  },
  'src/lib/backup/restore-over.ts': {
    'restore: one later message is overwritten': {
      text: 'end.length > backup.length',
      replacement: 'end.length > backup.length + 1',
      guarantee: '`--over` changes no directory if one has a later message',
    },
    'restore: only the lengths of the logs are compared': {
      text: 'end.length < backup.start',
      replacement: 'true',
      guarantee: '`--over` rejects a directory that has diverged from the backup',
    },
    'restore: a node of another log is overwritten': {
      text: 'logId !== backup.logId',
      replacement: 'false',
      guarantee: '`--over` rejects another log, and files that no node writes',
    },
  },
  'src/lib/backup/restore-directory.ts': {
    'restore: a log is deleted before the plan is stored': {
      text: "directory.readText(RESTORING_NAME) === ''",
      replacement: 'false',
      guarantee: 'An interrupted `--over` can be run again',
    },
  },
  'src/lib/server/core/recovery/best-log.ts': {
    'restore: a fixed master adopts the old log of its secondaries': {
      text: 'return logs.find((offered) => offered.logId === logId) as OfferedLog;',
      replacement: 'logs.sort((a, b) => Number(b.logId === logId) - Number(a.logId === logId));',
      guarantee: 'A fixed master keeps its restored log, and reports the mismatch',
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
