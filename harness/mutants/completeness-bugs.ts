/**
 * Bugs in completeness (a node has lost nothing that it acknowledged) and in incarnation checks.
 */
import type { Bugs } from './mutant.ts';

export const COMPLETENESS_BUGS: Bugs = {
  'server/core/recovery/completeness.ts': {
    'a majority of responders is enough, even if they are incomplete': {
      text: 'logId !== null && complete.length >= nodes - majority + 1;',
      replacement: 'logId !== null;',
      breaks: ['takeover-safety'],
    },
    'two of four nodes are enough to take over': {
      text: 'responders.length >= majority || nodes === 2;',
      replacement: 'true;',
      breaks: ['takeover-safety'],
      test: [
        'server/core/recovery/completeness.test.ts',
        'matches a model that enumerates every majority, for all clusters of up to 4 nodes',
      ],
    },
    'recovery requires one complete node too few': {
      text: 'complete.length >= nodes - majority + 1;',
      replacement: 'complete.length >= nodes - majority;',
      breaks: ['takeover-safety'],
    },
    'incomplete nodes count as complete': {
      text: `member.isComplete && member.logId === logId);
  if`,
      replacement: `member.logId === logId);
  if`,
      breaks: ['takeover-safety'],
      test: [
        'server/core/recovery/completeness.test.ts',
        'matches a model that enumerates every majority, for all clusters of up to 4 nodes',
      ],
    },
    'all nodes but one count as all nodes': {
      text: 'if (responders.length === nodes)',
      replacement: 'if (responders.length >= nodes - 1)',
      breaks: ['takeover-safety'],
    },
    'a new log is created while a node is unresponsive': {
      text: 'responders.length >= majority && !isAnyUnresponsive)',
      replacement: 'responders.length >= majority)',
      breaks: ['takeover-safety'],
    },
    'a minority creates a new log': {
      text: 'if (logId === null && responders.length >= majority && !isAnyUnresponsive)',
      replacement: 'if (logId === null && !isAnyUnresponsive)',
      breaks: ['takeover-safety'],
      test: [
        'server/core/recovery/completeness.test.ts',
        'matches a model that enumerates every majority, for all clusters of up to 4 nodes',
      ],
    },
    'a node becomes complete before it has caught up': {
      text: 'compareBallots(newestMarker, promised) === 0 && durableLength >= completeFrom;',
      replacement: 'compareBallots(newestMarker, promised) === 0;',
      breaks: ['completeness-flag'],
    },
  },
  'server/core/recovery/recovery.ts': {
    'a secondary that refuses connections is treated as unresponsive forever': {
      text: 'else if (isDown) this.#down.add(secondary);',
      breaks: ['takeover-liveness'],
      test: [
        'server/core/recovery/recovery-promises.test.ts',
        'blocks recovery if it times out between poll and promise, but not if it goes down',
      ],
    },
    'an unresponsive secondary is treated as down': {
      text: 'else if (isDown) this.#down.add(secondary);',
      replacement: 'else this.#down.add(secondary);',
      breaks: ['takeover-safety'],
    },
  },
  'server/core/replication/progress.ts': {
    'a late secondary becomes complete at the length that the master took over': {
      text: 'this.completeFrom = this.#ownLength();',
      breaks: ['completeness-flag'],
    },
  },
  'server/core/log/apply.ts': {
    'a node applies a completeness update addressed to another incarnation': {
      text: 'if (prepare === null || (bootId !== null && bootId !== this.#bootId)) return;',
      replacement: 'if (prepare === null) return;',
      breaks: ['stale-incarnation-ignored'],
    },
    'a node accepts a stream addressed to another incarnation': {
      text: 'if (frame.bootId !== undefined && frame.bootId !== this.#bootId) {',
      replacement: 'if (frame.bootId !== undefined && this.#bootId === undefined) {',
      breaks: ['stale-incarnation-ignored', 'completeness-flag'],
    },
  },
  'server/core/log/replica.ts': {
    'joining another log discards the promise': {
      text: 'if (!this.#journal.begin(logId, this.#ballot, base)) return false;',
      replacement: `this.#ballot = NO_BALLOT;
    if (!this.#journal.begin(logId, this.#ballot, base)) return false;`,
      breaks: ['ballot-monotonic'],
    },
    'completeness is not persisted': {
      text: 'this.#isComplete = this.#journal.markComplete();',
      replacement: 'this.#isComplete = true;',
      breaks: ['completeness-flag'],
    },
    'a secondary treats its whole log as committed': {
      text: 'Math.max(this.#committed, Math.min(length, this.log.length));',
      replacement: 'length === 0 ? 0 : this.log.length;',
      breaks: ['committed-is-final'],
    },
  },
  'server/core/readiness.ts': {
    'a node is ready at its first contact with a master': {
      text: 'if (!hasCaughtUp) {',
      replacement: 'if (!hasSeenMaster) {',
      breaks: ['rolling-restart-lossless', 'available-after-faults'],
    },
  },
  'server/core/voters.ts': {
    'a master does not become complete when it takes over': {
      text: 'return this.#replica.becomeComplete();',
      replacement: 'return this.#replica.hasLog;',
      breaks: ['completeness-flag'],
    },
  },
  'server/core/master.ts': {
    'an entry stored by a minority is committed': {
      text: 'this.#tracker.lengthOn(majorityOf(this.nodes))',
      replacement: 'this.#tracker.lengthOn(Math.max(1, majorityOf(this.nodes) - 1))',
      breaks: ['committed-is-final'],
    },
  },
};
