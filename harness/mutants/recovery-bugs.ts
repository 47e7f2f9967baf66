/** Bugs in the recovery of a starting master: the poll, the prepare, and the choice of the log. */
import type { Bugs } from './mutant.ts';

export const RECOVERY_BUGS: Bugs = {
  'server/core/recovery/best-log.ts': {
    'recovery picks the longest log, regardless of its ballot': {
      text: '(ballotsCompatible(a.lastBallot, b.lastBallot) ? 0 : compareBallots(b.lastBallot, a.lastBallot)) ||',
      breaks: ['no-data-loss', 'best-log-wins'],
      test: [
        'server/core/recovery/recovery.test.ts',
        'is the one whose last entry has the highest epoch, however short',
      ],
    },
    'recovery picks the shortest log': {
      text: 'b.length - a.length ||',
      replacement: 'a.length - b.length ||',
      breaks: ['no-data-loss', 'best-log-wins'],
    },
    'recovery picks the log of the first responder': {
      text: '(ballotsCompatible(a.lastBallot, b.lastBallot) ? 0 : compareBallots(b.lastBallot, a.lastBallot)) || b.length - a.length ||',
      breaks: ['no-data-loss', 'best-log-wins'],
    },
    'recovery picks the log with the oldest ballot': {
      text: 'compareBallots(b.lastBallot, a.lastBallot)',
      replacement: 'compareBallots(a.lastBallot, b.lastBallot)',
      breaks: ['no-data-loss', 'best-log-wins', 'takeover-liveness'],
    },
    'recovery prefers an old log to a new one with a quorum of complete nodes': {
      text: 'logs.find((offered) => hasCompleteQuorum(offered.logId)) ??',
      breaks: ['majority-writes-survive', 'takeover-liveness'],
      test: [
        'server/core/recovery/recovery.test.ts',
        'is the one with a complete quorum, even if another log has a higher epoch',
      ],
    },
    'a log is ranked by the promised ballot instead of its last written ballot': {
      text: 'epoch: prepareReply.lastEpoch, writer: prepareReply.lastWriter',
      replacement: 'epoch, writer: prepareReply.writer',
      breaks: ['no-data-loss'],
    },
  },
  'server/core/recovery/recovery.ts': {
    'recovery always keeps the local log': {
      text: 'planFetches(this.#replica, this.#responses, this.#best)',
      replacement: '[]',
      breaks: ['no-data-loss', 'fetched-log-verified'],
    },
    'a secondary that missed the poll counts as a responder': {
      text: "state: isDown ? 'down' : 'unresponsive',",
      replacement: "state: 'responded',",
      breaks: ['takeover-safety'],
    },
    'a recovery attempt reuses the epoch of an earlier attempt': {
      text: 'let seen = newerBallot(this.#replica.ballot, this.#newestSeen);',
      replacement: 'let seen = NO_BALLOT;',
      breaks: ['epoch-is-new'],
      test: [
        'server/core/recovery/recovery-promises.test.ts',
        'blocks recovery if it times out between poll and promise, but not if it goes down',
      ],
    },
    'a poll ends at the first response': {
      text: `if (this.#outstanding.size > 0 && !this.#isDecided()) return;
`,
      replacement: `if (this.#outstanding.size > 0 && this.#responses.size === 0) return;
`,
      breaks: ['available-after-faults', 'takeover-liveness'],
    },
    'the next epoch ignores the epochs that the secondaries report': {
      text: 'if (other === null || other === logId) seen = newerBallot(seen, newestReportedBallot(response));',
      replacement: 'if (other === null || other === logId) seen = newerBallot(seen, NO_BALLOT);',
      breaks: ['epoch-is-new'],
    },
    'a new log is created although a secondary has one': {
      text: 'logId ?? knownLogId ?? this.#config.newLogId',
      replacement: 'this.#replica.logId ?? this.#config.newLogId',
      breaks: ['no-second-log'],
    },
    'the prepare is never sent': {
      text: 'prepare: this.#prepare,',
      replacement: 'prepare: null,',
      breaks: ['takeover-liveness'],
    },
    'a superseded candidate continues its recovery': {
      text: '        isSuperseded = true;',
      breaks: ['takeover-safety'],
      test: [
        'server/core/recovery/recovery.test.ts',
        'yields to a master that prepares a higher epoch',
      ],
    },
    'a secondary that ignored the prepare counts as a promise': {
      text: 'this.#polled.get(secondary)?.bootId || ignoredPrepare(response, prepare)',
      replacement: 'this.#polled.get(secondary)?.bootId',
      breaks: ['takeover-safety'],
    },
    'a response from an incarnation other than the polled one counts': {
      text: 'response.bootId !== this.#polled.get(secondary)?.bootId || ignoredPrepare(response, prepare)',
      replacement: 'response.bootId === response.logId && ignoredPrepare(response, prepare)',
      breaks: ['takeover-safety'],
    },
    'a candidate sends its prepare without promising its own ballot': {
      text: `    this.#candidate.applier.lead(prepare);
    return compareBallots(replica.durableBallot, prepare) === 0;`,
      replacement: 'return true;',
      breaks: ['promise-before-prepare', 'convergence'],
    },
    'a candidate sends its prepare although its own promise is not durable': {
      text: 'return compareBallots(replica.durableBallot, prepare) === 0;',
      replacement: 'return true;',
      breaks: ['promise-before-prepare'],
      test: [
        'server/core/recovery/recovery-promises.test.ts',
        'must be on disk before any prepare is sent, with a log',
      ],
    },
    'a candidate sends its prepare after an insufficient poll': {
      text: `if (verdict.rule === null) this.#retryWithoutQuorum(verdict.reason);
    else if (this.#newestTableSource()`,
      replacement: 'if (this.#newestTableSource()',
      breaks: ['takeover-safety'],
    },
    'a candidate takes over based on the poll instead of the promises': {
      text: `else if (verdict.rule === null) this.#retryLater(verdict.reason);
    else {`,
      replacement: 'else {',
      breaks: ['takeover-safety'],
    },
    'a fetch continues after its source has promised a newer ballot': {
      text: 'return compareBallots(frame, this.#prepare as Prepare) > 0 ? COMPETING_MASTER : null;',
      replacement: 'return null;',
      breaks: ['fetched-log-verified'],
      test: [
        'server/core/recovery/recovery-promises.test.ts',
        'is rejected if it has promised a newer epoch',
      ],
    },
    'an interrupted fetch counts as finished': {
      text: 'if (this.#isCompared && this.#replica.log.length >= source.length) this.#fetchNext();',
      replacement: 'if (this.#isCompared && source.length >= 0) this.#fetchNext();',
      breaks: ['no-data-loss', 'best-log-wins'],
    },
    'a fetch that never started counts as finished if the local log is long enough': {
      text: 'if (this.#isCompared && this.#replica.log.length >= source.length) this.#fetchNext();',
      replacement: 'if (this.#replica.log.length >= source.length) this.#fetchNext();',
      breaks: ['fetched-log-verified', 'no-data-loss'],
    },
    'a recovered master writes no epoch start marker': {
      text: 'this.#replica.beginEpoch(prepare) &&',
      breaks: ['ack-matches-log'],
    },
    'a failed recovery is not retried': {
      text: 'this.attemptAt = this.#now + this.#retryDelayMs;',
      breaks: ['available-after-faults'],
    },
  },
  'server/core/recovery/completeness.ts': {
    'recovery proceeds with any set of responders': {
      text: "if (!needsQuorum) return { rule: 'whoever-answers' };",
      replacement: "if (!needsQuorum || nodes > 0) return { rule: 'whoever-answers' };",
      breaks: ['takeover-safety'],
    },
    'a complete node with a different log counts towards this log': {
      text: 'member.isComplete && member.logId === logId);',
      replacement: 'member.isComplete);',
      breaks: ['takeover-safety'],
      test: [
        'server/core/recovery/completeness.test.ts',
        'matches a model that enumerates every majority, for all clusters of up to 4 nodes',
      ],
    },
  },
  'server/core/ballot.ts': {
    'the epoch is not incremented': {
      text: 'epoch: seen.epoch + 1, writer',
      replacement: 'epoch: Math.max(1, seen.epoch), writer',
      breaks: ['epoch-is-new'],
    },
  },
  'server/replication/unreachable.ts': {
    'a temporary DNS failure marks a secondary as down': {
      text: "'EAI_NODATA',",
      replacement: "'EAI_NODATA', 'EAI_AGAIN',",
      breaks: ['takeover-safety'],
      test: ['server/replication/peer-rpc.test.ts', 'returns false for EAI_AGAIN'],
    },
  },
};
