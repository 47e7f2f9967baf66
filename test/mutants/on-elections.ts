/** Bugs in a cluster that elects its master: who is promised, who is admitted, who steps down, what confirms a read. */
import type { Bugs } from './mutant.ts';

export const ON_ELECTIONS: Bugs = {
  'recovery/recovery.ts': {
    'a candidate of an election does not promise its own ballot': {
      text: 'this.#candidate.applier.lead(prepare);',
      replacement:
        'if (!this.#voters.isElection) this.#candidate.applier.lead(prepare); else return true;',
      breaks: ['promised-before-asked'],
      breaksInSmallWorlds: ['committed-is-final'],
    },
    'an elected master begins no epoch in its log': {
      text: 'this.#replica.beginEpoch(prepare) &&',
      replacement: '(this.#voters.isElection || this.#replica.beginEpoch(prepare)) &&',
      breaks: ['total-order', 'crash'],
      breaksInSmallWorlds: ['committed-is-final'],
    },
  },
  'log/apply.ts': {
    'a member that is asked for a promise does not make it': {
      text: 'this.#promise(prepare);\n    return true;',
      replacement: 'return true;',
      breaks: ['takeover-by-rule', 'works-again', 'convergence'],
      breaksInSmallWorlds: ['works-again'],
    },
    'an elected member obeys what was said to another run of it': {
      text: 'if (prepare === null || (bootId !== null && bootId !== this.#bootId)) return;',
      replacement: 'if (prepare === null) return;',
      breaks: ['meant-for-one-run'],
    },
    'what is committed is believed before the logs were compared': {
      text: `    if (this.#starts === null) return;
    this.#replica.commit(this.#committed);`,
      replacement: '    this.#replica.commit(this.#committed);',
      breaks: ['committed-is-final'],
    },
  },
  'recovery/best-log.ts': {
    'the longest log wins an election, whoever wrote it last': {
      text: `(goTogether(a.newest, b.newest) ? 0 : compareBallots(b.newest, a.newest)) ||
    b.length - a.length ||`,
      replacement: 'b.length - a.length ||',
      breaks: ['best-log-wins', 'majority-survives', 'committed-is-final', 'trims-committed'],
    },
  },
  'recovery/completeness.ts': {
    'one complete member less is enough to be elected': {
      text: 'const required = majorityOf(members.length);',
      replacement: 'const required = majorityOf(members.length) - 1;',
      breaks: ['takeover-by-rule'],
      breaksInSmallWorlds: ['majority-survives'],
    },
    'a member without a complete log is elected': {
      text: 'if (members[0] === undefined || !isComplete(members[0])) {',
      replacement: 'if (members[0] === undefined) {',
      breaks: ['takeover-by-rule'],
    },
    'members without a complete log vote': {
      text: 'return one.isComplete && (one.logId ?? logId) === logId;',
      replacement: 'return (one.logId ?? logId) === logId;',
      breaks: ['takeover-by-rule'],
    },
  },
  'node.ts': {
    'a member that has only promised the birth of a log stands': {
      text: 'return this.isComplete && this.replica.hasLog;',
      replacement: 'return this.isComplete;',
      breaks: ['takeover-by-rule', 'no-second-log'],
    },
    'a master listens to any candidate': {
      text: 'if (this.#handover?.isOfferedTo(request)) return null;',
      replacement: 'if (request.sender !== undefined) return null;',
      breaks: ['sticky'],
    },
    'who stands goes on though it hears a master': {
      text: `if (!isSuccessor) this.#master?.stepDown('it hears a master');`,
      replacement: 'if (isSuccessor) return;',
      breaks: ['sticky'],
    },
    'what was said to another run of a member counts as hearing the master': {
      text: 'if (isPromised && this.#isFor(request)) {',
      replacement: 'if (isPromised) {',
      breaks: ['meant-for-one-run'],
    },
    'a member that was a master stays one': {
      text: 'this.#master = null;\n    if (wasMaster) this.#handover?.steppedDown();',
      replacement: `if (!wasMaster) this.#master = null;
    if (wasMaster) this.#handover?.steppedDown();`,
      breaks: ['acked-length-is-told', 'steps-down', 'works-again'],
    },
  },
  'election/election-timer.ts': {
    'a candidate is listened to though the master is heard': {
      text: 'if (known === null || isSameBallot(handover, known)) return null;',
      replacement: 'if (known === null || sender !== undefined) return null;',
      breaks: ['sticky'],
    },
  },
  'election/quorum-check.ts': {
    'a master without a majority goes on': {
      text: 'Math.min(Math.max(askedAt, this.#tookOverAt), this.#syncedAt);',
      replacement: 'this.#syncedAt + 0 * (askedAt > 0 ? 1 : 0);',
      breaks: ['steps-down'],
    },
    'a master whose disk hangs goes on': {
      text: 'Math.min(Math.max(askedAt, this.#tookOverAt), this.#syncedAt);',
      replacement: 'Math.max(askedAt, this.#tookOverAt);',
      breaks: ['steps-down'],
    },
    'a master that waits for its disk looks at it without pause': {
      text: 'return this.#checkedAt + CHECK_MS;',
      replacement: 'return this.#syncedAt + CHECK_MS;',
      breaks: ['time-passes'],
    },
  },
  'replication/heartbeat.ts': {
    'an answer confirms what was asked after its question': {
      text: 'question: this.#number,',
      replacement: 'question: this.#number + 9,',
      breaks: ['linearizable', 'admitted-by-rule'],
    },
  },
  'concerns/read-index.ts': {
    'a linearizable read is answered without a round of questions': {
      text: 'question >= answered || length > committed;',
      replacement: 'question < 0 * answered || length > committed;',
      breaks: ['linearizable'],
    },
  },
  'replication/cluster.ts': {
    'members that have lost their disk confirm a master': {
      text: 'this.#members.filter((peer) => peer.isComplete)',
      replacement: 'this.#members',
      breaks: ['steps-down', 'linearizable'],
    },
  },
  'replication/peer.ts': {
    'a master hands over to a member that is not complete': {
      text: `return this.status === 'Healthy' && this.isComplete && this.countedLength >= length;`,
      replacement: `return this.status === 'Healthy' && length >= 0;`,
      breaks: ['handover-to-the-whole'],
    },
    'an entry of an older epoch counts by copies alone': {
      text: 'return acked >= start.firstSeq - 1 && isVoter ? acked : 0;',
      replacement: 'return start.firstSeq > 0 && isVoter ? acked : 0;',
      breaks: ['committed-is-final', 'majority-survives', 'one-acknowledges', 'w-is-held'],
    },
  },
  'election/handover.ts': {
    'a member is told of a handover that is over': {
      seed: 470,
      text: 'this.#master.withdrawHandover();',
      breaks: ['handover-to-the-whole'],
    },
  },
  'log/replica.ts': {
    'the keys of entries that were cut off are remembered': {
      text: 'truncate();\n    this.keys.truncate(length);',
      replacement: 'truncate();',
      breaks: ['keys-travel'],
    },
  },
  'log/log.ts': {
    'an epoch that wrote nothing leaves the one before it in the list twice': {
      seed: 1598,
      text: 'if (!goesOn) this.#epochs.push({ epoch, firstSeq, writer });',
      replacement: 'this.#epochs.push({ epoch, firstSeq, writer: goesOn ? writer : writer });',
      breaks: ['epochs-in-order'],
    },
  },
  'concerns/follower.ts': {
    'a tail of committed entries is reset by what is not committed': {
      seed: 1423,
      text: `const length = this.#concern === 'majority' ? shown : log.length;
    const starts =
      this.#concern === 'majority'
        ? log.epochs.slice(0, countStarts(log.epochs, shown))
        : log.epochs;`,
      replacement: `const { length, epochs: starts } = log;
    if (this.#concern === 'majority') countStarts(starts, shown);`,
      breaks: ['committed-is-final', 'tail-is-true'],
    },
  },
  '../replication/unreachable.ts': {
    'a master counts as gone whose name nobody can look up now': {
      text: "'EAI_NODATA',",
      replacement: "'EAI_NODATA', 'EAI_AGAIN',",
      breaks: ['sticky'],
    },
  },
};
