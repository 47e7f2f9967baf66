/** Bugs in live tails: which entries a client receives, and when its tail is reset. */
import type { Bugs } from './mutant.ts';

export const TAIL_BUGS: Bugs = {
  'server/core/concerns/tail-cursor.ts': {
    'a live tail is not reset after a truncation': {
      text: 'if (kept < this.#matched) {',
      replacement: 'if (kept < 0) {',
      breaks: ['tail-matches-log'],
      test: [
        'server/core/concerns/tail-cursor.test.ts',
        'waits on an emptied log and resets only once the new log has an epoch',
      ],
    },
    'a live tail resumes one entry too late after a truncation': {
      text: 'divergenceReset(log, kept + 1),',
      replacement: 'divergenceReset(log, kept + 2),',
      breaks: ['tail-matches-log'],
      test: [
        'server/core/concerns/tail-cursor.test.ts',
        'detects a truncation from a bare seq only within the entries that were visible',
      ],
    },
  },
  'server/core/log/log-position.ts': {
    'a tail resumes by seq alone, without comparing epochs': {
      text: "if (end >= position.seq) return 'same';",
      replacement: "if (log.length >= position.seq) return 'same';",
      breaks: ['tail-matches-log'],
      test: [
        'server/core/log/log-position.test.ts',
        'truncated by another ballot: {"from":3,"reason":"cut"}',
      ],
    },
    'a tail resumes in a different log': {
      text: 'if (digests.log(log.logId) !== position.log)',
      replacement: 'if (position.log === null)',
      breaks: ['tail-matches-log'],
      test: [
        'server/core/log/log-position.test.ts',
        'in a different log: {"from":1,"reason":"other-log"}',
      ],
    },
    'a resumed tail overestimates the common prefix': {
      text: 'Math.min(lastSeqInEpoch(log, before), position.firstSeq - 1)',
      replacement: 'position.firstSeq - 1',
      breaks: ['tail-matches-log'],
    },
  },
  'protocol/reads/read-concern.ts': {
    'a tail with read concern majority receives uncommitted entries': {
      text: "return concern === 'majority' ? Math.min(committed, length) : length;",
      replacement: 'return Math.max(committed, length, Number(concern.length < 0));',
      breaks: ['committed-is-final'],
      test: [
        'protocol/reads/read-concern.test.ts',
        'shows uncommitted entries to a local read, but not to a majority read',
      ],
    },
  },
};
