/** Bugs that break the guarantees of `backup` and `verify`. */
import type { FeatureBugs } from './mutant.ts';

export const BACKUP_BUGS: FeatureBugs = {
  'src/lib/backup/sources.ts': {
    'backup: a response that ends early counts as whole': {
      text: "throw new Error('the response has ended early');",
      guarantee: 'A backup has all acknowledged messages and their keys, also through a failover',
    },
    'backup: no majority confirms the end': {
      text: "mustConfirm ? 'linearizable' : 'majority'",
      replacement: "'majority'",
      guarantee:
        'A backup has only committed messages, and fails unless a majority confirms its end',
    },
  },
  'src/lib/backup/replacements.ts': {
    'backup: a new text goes to the next message': {
      text: 'edits.get(from + index)',
      replacement: 'edits.get(from + index - 1)',
      guarantee: 'Only the texts of the listed messages change',
    },
    'backup: the original texts are stored': {
      text: 'if (parts.length === 0) return frame;',
      replacement: 'return frame;',
      guarantee: 'No file or table keeps the secret, and the application keeps its state',
    },
    'backup: the errors of replaced messages stay': {
      text: 'dropErrors(table, edits)',
      replacement: 'table',
      guarantee: "The consumers' errors for replaced messages are dropped",
    },
    'backup: any file continues a backup with replaced texts': {
      text: '{ format: FORMAT, sha256 }',
      replacement: '{ format: FORMAT }',
      guarantee: 'Every run into a directory needs the same file',
    },
  },
  'src/lib/cli/replacement-file.ts': {
    'backup: a trimmed line hides that nothing was edited': {
      text: 'changed === 0 && unchanged > 0',
      replacement: 'changed + trimmed === 0',
      guarantee: 'Every line is checked before anything is written',
    },
  },
  'src/lib/backup/backup-directory.ts': {
    'backup: idempotency keys are not copied': {
      text: '{ epoch, writer }, keys)',
      replacement: '{ epoch, writer }, [])',
      guarantee: 'A backup has all acknowledged messages and their keys, also through a failover',
    },
    'backup: consumers are not copied': {
      text: 'if (table === undefined) return;',
      replacement: 'return;',
      guarantee: 'A backup has the consumers, also of nodes without disks',
    },
    'backup: the consumers are saved before the entries': {
      text: 'this.#require((!isNew',
      replacement: 'if (!isNew) this.#saveTable(head); this.#require((!isNew',
      guarantee: 'A killed run leaves the previous backup whole',
    },
    'backup: a new directory is not marked': {
      text: 'markBackup(this.#directory);',
      guarantee: 'No node starts from a backup',
    },
    'backup: a full disk is ignored': {
      text: 'if (!isWritten)',
      replacement: 'if (false)',
      guarantee: 'A failed run leaves the previous backup whole',
    },
  },
  'src/lib/server/api/backup.ts': {
    'backup: uncommitted messages are copied': {
      text: 'writeFrames(res, core, from, committed)',
      replacement: 'writeFrames(res, core, from, log.length)',
      guarantee:
        'A backup has only committed messages, and fails unless a majority confirms its end',
    },
  },
  'src/lib/backup/backup.ts': {
    'backup: any node counts as the master': {
      text: 'master === null && hasConsumers',
      replacement: 'false',
      guarantee: 'A backup prefers the master, and fails with consumers from another node',
    },
    'backup: each run starts over': {
      text: 'this.#end = end; this.#isFirst = isBlank;',
      replacement: 'this.#end = null; this.#isFirst = isBlank;',
      guarantee: 'A second backup fetches only what is new',
    },
    'backup: trims are always followed': {
      text: 'followsTrims && master !== null',
      replacement: 'master !== null',
      guarantee: 'A backup keeps trimmed messages, unless `--trim` is given',
    },
    'backup: a trim by mistake is followed': {
      text: 'Math.min(clusterStart, retainedStart)',
      replacement: 'mayTrim ? clusterStart : 1',
      guarantee: '`--trim` keeps what the retention would keep',
    },
  },
  'src/lib/server/storage/storage.ts': {
    'backup: a first backup is not marked as unfinished': {
      text: 'else if (directory.segments().length === 0) markUnfinishedBackup(directory);',
      guarantee: '`verify` and the nodes reject an unfinished first backup',
    },
  },
  'src/lib/server/storage/checkpoint.ts': {
    'backup: a shared checkpoint is overwritten': {
      text: 'disk.fstatSync(fd).nlink > 1',
      replacement: 'false',
      guarantee: 'A later backup does not change a copy with hard links',
    },
  },
  'src/lib/server/replication/backup-rules.ts': {
    'backup: a diverged log continues a backup': {
      text: '&& ballotsCompatible(written, end)',
      guarantee: 'A backup that cannot be continued stays unchanged',
    },
  },
  'src/lib/server/storage/verify/verify.ts': {
    'verify: indexes are not checked': {
      text: 'checkIndexes(directory, findings, needed, checker.buffer);',
      guarantee: '`verify` checks every checksum',
    },
    'verify: gaps are not checked': {
      text: 'checkForGaps(directory, findings, replayed);',
      guarantee: '`verify` finds a missing segment',
    },
    'verify: an outdated patch is removed': {
      text: 'withoutRemoval(options.disk ?? DISK)',
      replacement: 'options.disk ?? DISK',
      guarantee: '`verify` changes nothing',
    },
  },
};
