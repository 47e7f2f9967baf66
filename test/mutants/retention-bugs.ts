/**
 * Bugs in retention: entries that are trimmed too early, and nodes that fall behind the log start.
 */
import type { Bugs } from './mutant.ts';

export const RETENTION_BUGS: Bugs = {
  'retention.ts': {
    'retention trims uncommitted entries': {
      text: 'Math.min(wanted, committed + 1, this.#firstNeededBy(secondaries, now))',
      replacement: 'wanted',
      breaks: ['committed-is-final'],
    },
    'a trim request reports uncommitted entries as trimmed': {
      text: 'const start = Math.min(seq, this.#replica.committed + 1);',
      replacement: 'const start = seq;',
      breaks: ['trim-only-committed'],
    },
  },
  'log/replica.ts': {
    "a log that ends before the master's log starts is kept": {
      text: 'if (length < from - 1) return null;',
      replacement: 'if (length < from - 1) return length;',
      breaks: ['available-after-faults', 'convergence'],
    },
    'a member becomes incomplete when its log restarts after a trim': {
      text: 'const staysComplete = this.#isComplete && (neverHadLog || logId === this.#logId);',
      replacement: 'const staysComplete = this.#isComplete && neverHadLog;',
      breaks: ['completeness-flag'],
    },
  },
};
