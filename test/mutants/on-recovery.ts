/** Bugs of a master that starts: whom it asks, what it prepares, which log it goes on with. */
import type { Bugs } from './mutant.ts';

export const ON_RECOVERY: Bugs = {
  'recovery/best-log.ts': {
    'the longest log is taken for the best, whoever wrote it': {
      text: '(goTogether(a.newest, b.newest) ? 0 : compareBallots(b.newest, a.newest)) ||',
      breaks: ['no-loss', 'best-log-wins'],
    },
    'the shortest log is taken for the best': {
      text: 'b.length - a.length ||',
      replacement: 'a.length - b.length ||',
      breaks: ['no-loss', 'best-log-wins'],
    },
    'the log of the first to answer is taken for the best': {
      text: '(goTogether(a.newest, b.newest) ? 0 : compareBallots(b.newest, a.newest)) || b.length - a.length ||',
      breaks: ['no-loss', 'best-log-wins'],
    },
    'the oldest epoch is taken for the best': {
      text: 'compareBallots(b.newest, a.newest)',
      replacement: 'compareBallots(a.newest, b.newest)',
      breaks: ['no-loss', 'best-log-wins', 'waits-only-if-it-must'],
    },
    'an old log wins over a new one that enough complete nodes have': {
      seed: 605,
      text: 'logs.find((one) => isVouchedFor(one.logId)) ??',
      breaks: ['majority-survives', 'waits-only-if-it-must'],
    },
    'a log counts as written under the newest epoch its node has heard of': {
      text: 'epoch: prepareReply.lastEpoch, writer: prepareReply.lastWriter',
      replacement: 'epoch, writer: prepareReply.writer',
      breaks: ['no-loss'],
    },
  },
  'recovery/recovery.ts': {
    'only its own log is gone on with': {
      text: 'if (best === null || best.secondary === null) {',
      replacement: 'if (best === null || best.length >= 0) {',
      breaks: ['no-loss', 'fetched-log-is-compared'],
    },
    'a secondary that did not answer the poll counts as one that did': {
      text: "state: isDown ? 'down' : 'silent',",
      replacement: "state: 'answered',",
      breaks: ['takeover-by-rule'],
    },
    'an attempt to recover takes the epoch of an earlier one again': {
      text: 'let seen = newerBallot(this.#replica.ballot, this.#met);',
      replacement: 'let seen = NO_BALLOT;',
      breaks: ['epoch-is-new'],
    },
    'a poll ends with the first answer': {
      text: 'if (this.#asked.size > 0 && !this.#isDecided()) return;\n',
      replacement: 'if (this.#asked.size > 0 && this.#answers.size === 0) return;\n',
      breaks: ['works-again', 'waits-only-if-it-must'],
    },
    'the next epoch is that after its own, whatever the secondaries have seen': {
      text: 'if (other === null || other === logId) seen = newerBallot(seen, ballotOf(answer));',
      replacement: 'if (other === null || other === logId) seen = newerBallot(seen, NO_BALLOT);',
      breaks: ['epoch-is-new'],
    },
    'a new log is begun though somebody has one': {
      text: 'logId ?? name ?? this.#config.newLogId',
      replacement: 'this.#replica.logId ?? this.#config.newLogId',
      breaks: ['no-second-log'],
    },
    'a prepare is made to nobody': {
      text: 'prepare: this.#prepare,',
      replacement: 'prepare: null,',
      breaks: ['waits-only-if-it-must'],
    },
    'a master that was outbid while it started goes on': {
      text: '        isOutbid = true;',
      breaks: ['takeover-by-rule'],
    },
    'a secondary that could not keep the promise counts as one that did': {
      text: 'this.#polled.get(secondary)?.bootId || isDeaf(answer, prepare);',
      replacement: 'this.#polled.get(secondary)?.bootId;',
      breaks: ['takeover-by-rule'],
    },
    'the answer of another incarnation than the one that was asked counts': {
      text: 'return answer.bootId !== this.#polled.get(secondary)?.bootId || isDeaf(answer, prepare);',
      replacement: 'return answer.bootId === answer.logId && isDeaf(answer, prepare);',
      breaks: ['takeover-by-rule'],
    },
    'a candidate does not promise its own ballot before it asks': {
      text: `    this.#candidate.applier.lead(prepare);
    return compareBallots(replica.durableBallot, prepare) === 0;`,
      replacement: 'return true;',
      breaks: ['promised-before-asked', 'convergence'],
    },
    'a candidate that could not keep its own promise asks all the same': {
      text: 'return compareBallots(replica.durableBallot, prepare) === 0;',
      replacement: 'return true;',
      breaks: ['promised-before-asked'],
    },
    'a candidate prepares though the poll was not enough': {
      text: 'if (verdict.rule === null) this.#retryLater(verdict.reason);\n    else this.#beginPrepare',
      replacement: 'this.#beginPrepare',
      breaks: ['takeover-by-rule'],
    },
    'a candidate takes over by what the poll has said, not by what was promised': {
      text: 'else if (verdict.rule === null) this.#retryLater(verdict.reason);\n    else {',
      replacement: 'else {',
      breaks: ['takeover-by-rule'],
    },
    'a fetch goes on though its source has promised a newer ballot': {
      text: 'return compareBallots(frame, this.#prepare as Prepare) > 0 ? ANOTHER_STARTS : null;',
      replacement: 'return null;',
      breaks: ['fetched-log-is-compared'],
    },
    'a fetch that broke in the middle is taken for complete': {
      text: 'if (this.#isCompared && this.#replica.log.length >= best.length) this.#takeOver();',
      replacement: 'if (this.#isCompared && best.length >= 0) this.#takeOver();',
      breaks: ['no-loss', 'best-log-wins'],
    },
    'a fetch that never began is taken for complete if our own log is long enough': {
      seed: 364,
      text: 'if (this.#isCompared && this.#replica.log.length >= best.length) this.#takeOver();',
      replacement: 'if (this.#replica.log.length >= best.length) this.#takeOver();',
      breaks: ['fetched-log-is-compared'],
    },
    'a master that has recovered begins no epoch of its own': {
      text: 'this.#replica.beginEpoch(prepare) &&',
      breaks: ['ack-is-a-fact'],
    },
    'a recovery that came to nothing is not tried again': {
      text: 'this.attemptAt = this.#now + this.#retryDelayMs;',
      breaks: ['works-again'],
    },
  },
  'recovery/completeness.ts': {
    'a recovery goes on with whoever answers': {
      text: "if (!needsQuorum) return { rule: 'whoever-answers' };",
      replacement: "if (!needsQuorum || nodes > 0) return { rule: 'whoever-answers' };",
      breaks: ['takeover-by-rule'],
    },
    'a complete node with another log counts for this one': {
      text: 'one.isComplete && one.logId === logId);',
      replacement: 'one.isComplete);',
      breaks: ['takeover-by-rule'],
    },
  },
  'ballot.ts': {
    'the epoch is not increased': {
      text: 'epoch: seen.epoch + 1, writer',
      replacement: 'epoch: Math.max(1, seen.epoch), writer',
      breaks: ['epoch-is-new'],
    },
  },
  '../replication/unreachable.ts': {
    'a secondary counts as down whose name nobody can look up now': {
      text: "'EAI_NODATA',",
      replacement: "'EAI_NODATA', 'EAI_AGAIN',",
      breaks: ['takeover-by-rule'],
    },
  },
};
