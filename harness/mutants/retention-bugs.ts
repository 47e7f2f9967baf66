/**
 * Bugs in retention: entries that are trimmed too early, and nodes that fall behind the log start.
 */
import type { Bugs } from './mutant.ts';

export const RETENTION_BUGS: Bugs = {
  'server/core/retention.ts': {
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
  'server/core/log/replica.ts': {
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

/** Bugs that need members with different retentions. */
export const RETENTION_AGREEMENT_BUGS: Bugs = {
  'server/core/retention.ts': {
    'agreement: an elected master applies a retention that no majority has': {
      text: 'this.#agreement?.isReached ?? true',
      replacement: 'true',
      breaks: ['retention-needs-majority'],
    },
  },
  'server/core/retention-agreement.ts': {
    'agreement: a member that has not responded counts as agreeing': {
      text: 'isAvailable && progress.hasSameRetention',
      replacement: 'progress.hasSameRetention !== false',
      breaks: ['retention-needs-majority'],
    },
  },
};

/** Bugs in trims of a log that has consumers. */
export const CONSUMER_TRIM_BUGS: Bugs = {
  'server/consumers/retention/trim-gate.ts': {
    'trims: a consumer skips messages that another consumer holds': {
      text: 'Math.min(wanted, dropsBefore, this.#replica.table.heldFrom)',
      replacement: 'Math.min(wanted, dropsBefore)',
      breaks: ['holds-are-kept'],
    },
    'trims: a limit by count or size drops unfinished messages': {
      text: 'Math.min(wanted, dropsBefore, this.#replica.table.heldFrom)',
      replacement: 'Math.min(wanted, this.#replica.table.heldFrom)',
      breaks: ['limits-wait-for-consumers'],
    },
    'trims: a trim waits only until a majority has the progress in memory': {
      text: 'savedVersion: this.#feed.checkpoint()',
      replacement: 'savedVersion: (this.#feed.endVersion(), progressVersion)',
      breaks: ['progress-outlives-trim'],
    },
    'trims: a checkpoint stays valid after a consumer is created': {
      text: 'this.#safeStart = 1;',
      breaks: ['holds-are-kept', 'progress-outlives-trim', 'crash'],
      test: [
        'server/consumers/retention/trim-gate.test.ts',
        'does not cover a consumer that is created later',
      ],
    },
  },
  'server/consumers/table/table.ts': {
    'trims: a secondary acknowledges a checkpoint without saving it': {
      text: 'const mustSave = checkpoint > count;',
      replacement: 'const mustSave = false;',
      breaks: ['progress-outlives-trim'],
      test: [
        'server/consumers/retention/trim-gate.test.ts',
        'is saved once by a secondary that reaches it with a delta',
      ],
    },
  },
  'server/core/recovery/recovery.ts': {
    'trims: a member that has trimmed held messages is elected': {
      text: 'if (voter === undefined) return false;',
      replacement: 'return false;',
      breaks: ['holds-are-kept'],
      test: ['server/core/recovery/held-messages.test.ts', 'sends no prepare if a voter has them'],
    },
    "trims: a new master adopts a former master's trim of held messages": {
      text: 'Math.min(Math.max(1, ...starts), this.#replica.table.neededFrom)',
      replacement: 'Math.max(1, ...starts)',
      breaks: ['holds-are-kept'],
      test: [
        'server/core/recovery/held-messages.test.ts',
        'first fetches the held messages from a node that has them',
      ],
    },
  },
  'server/core/recovery/held-messages.ts': {
    'trims: a consumer without holdRetention blocks an election': {
      text: 'replica.table.heldFrom >= start',
      replacement: 'replica.table.neededFrom >= start',
      breaks: ['available-after-faults'],
      test: [
        'server/core/recovery/held-messages.test.ts',
        'is elected if the consumer has no holdRetention',
      ],
    },
  },
  'server/core/log/apply.ts': {
    'trims: a candidate trims held messages when it fetches from a former master': {
      text: 'Math.max(this.#masterStart, allowed)',
      replacement: 'Math.max(this.#masterStart, start)',
      breaks: ['holds-are-kept'],
      test: [
        'server/core/recovery/held-messages.test.ts',
        'first fetches the held messages from a node that has them',
      ],
    },
  },
};
