/** Bugs in elections: promises, votes, leader stickiness, step-down and linearizable reads. */
import type { Bugs } from './mutant.ts';

export const ELECTION_BUGS: Bugs = {
  'server/core/recovery/recovery.ts': {
    'a candidate in an election does not promise its own ballot': {
      text: 'this.#candidate.applier.lead(prepare);',
      replacement:
        'if (!this.#voters.isElection) this.#candidate.applier.lead(prepare); else return true;',
      breaks: ['promise-before-prepare'],
      breaksInSmallWorlds: ['committed-is-final'],
    },
    'an elected master writes no epoch start marker': {
      text: 'this.#replica.beginEpoch(prepare) &&',
      replacement: '(this.#voters.isElection || this.#replica.beginEpoch(prepare)) &&',
      breaks: ['total-order', 'crash'],
      breaksInSmallWorlds: ['committed-is-final'],
    },
  },
  'server/core/log/apply.ts': {
    'a member accepts a prepare without promising its ballot': {
      text: `this.#promise(prepare);
    return true;`,
      replacement: 'return true;',
      breaks: ['takeover-safety', 'available-after-faults', 'convergence'],
      breaksInSmallWorlds: ['available-after-faults'],
    },
    'a member applies a prepare addressed to another incarnation': {
      text: 'if (prepare === null || (bootId !== null && bootId !== this.#bootId)) return;',
      replacement: 'if (prepare === null) return;',
      breaks: ['stale-incarnation-ignored'],
    },
    "the master's committed length is adopted before the logs are compared": {
      text: `    if (this.#masterEpochs === null) return;
    this.#replica.commit(this.#masterCommitted);`,
      replacement: '    this.#replica.commit(this.#masterCommitted);',
      breaks: ['committed-is-final'],
      test: [
        'server/core/log/apply.test.ts',
        'trims nothing before the logs are matched, or beyond the end of this log',
      ],
    },
  },
  'server/core/recovery/best-log.ts': {
    'the longest log wins an election, regardless of its ballot': {
      text: `(ballotsCompatible(a.lastBallot, b.lastBallot) ? 0 : compareBallots(b.lastBallot, a.lastBallot)) ||
    b.length - a.length ||`,
      replacement: 'b.length - a.length ||',
      breaks: [
        'best-log-wins',
        'majority-writes-survive',
        'committed-is-final',
        'trim-only-committed',
      ],
      test: [
        'server/core/recovery/recovery.test.ts',
        'is the one whose last entry has the highest epoch, however short',
      ],
    },
  },
  'server/core/recovery/completeness.ts': {
    'an election requires one complete member too few': {
      text: 'const required = majorityOf(members.length);',
      replacement: 'const required = majorityOf(members.length) - 1;',
      breaks: ['takeover-safety'],
      breaksInSmallWorlds: ['majority-writes-survive'],
    },
    'an incomplete member is elected': {
      text: 'if (members[0] === undefined || !isComplete(members[0])) {',
      replacement: 'if (members[0] === undefined) {',
      breaks: ['takeover-safety'],
      test: [
        'server/core/recovery/completeness.test.ts',
        'for ICC returns: this node may lack acknowledged messages',
      ],
    },
    'incomplete members vote': {
      text: 'return member.isComplete && (member.logId ?? logId) === logId;',
      replacement: 'return (member.logId ?? logId) === logId;',
      breaks: ['takeover-safety'],
    },
  },
  'server/core/node.ts': {
    'a member that has only promised a bootstrap campaigns': {
      text: 'return this.isComplete && this.replica.hasLog;',
      replacement: 'return this.isComplete;',
      breaks: ['takeover-safety', 'no-second-log'],
      test: [
        'server/core/node-promises.test.ts',
        'is complete, and does not campaign until it has received the log',
      ],
    },
    'an active master considers any candidate': {
      text: 'if (this.#handover?.isOfferedTo(request)) return null;',
      replacement: 'if (request.sender !== undefined) return null;',
      breaks: ['sticky-master'],
      test: [
        'server/core/node.test.ts',
        'is offered to the named member, accepts only its prepare, and ends with the new master',
      ],
    },
    'a candidate keeps campaigning after contact with a master': {
      text: "if (!isSuccessor) this.#master?.stepDown('another master is active');",
      replacement: 'if (isSuccessor) return;',
      breaks: ['sticky-master'],
      test: [
        'server/core/node.test.ts',
        'abandons its campaign on a heartbeat or a frame from a master',
      ],
    },
    'a heartbeat addressed to another incarnation counts as contact with the master': {
      text: 'if (isPromised && this.#isForThisIncarnation(request)) {',
      replacement: 'if (isPromised) {',
      breaks: ['stale-incarnation-ignored'],
      test: [
        'server/core/node.test.ts',
        'does not count a heartbeat for another incarnation as contact',
      ],
    },
    'a master keeps its role after stepping down': {
      text: `this.#master = null;
    if (wasMaster) this.#handover?.steppedDown();`,
      replacement: `if (!wasMaster) this.#master = null;
    if (wasMaster) this.#handover?.steppedDown();`,
      breaks: ['acked-length-matches-acks', 'check-quorum', 'available-after-faults'],
    },
  },
  'server/core/election/election-timer.ts': {
    'a member with a live master considers a candidate': {
      text: 'if (known === null || isSameBallot(handover, known)) return null;',
      replacement: 'if (known === null || sender !== undefined) return null;',
      breaks: ['sticky-master'],
    },
  },
  'server/core/election/quorum-check.ts': {
    'a master that has lost its majority does not step down': {
      text: 'Math.min(Math.max(sentAt, this.#tookOverAt), this.#syncedAt);',
      replacement: 'this.#syncedAt + 0 * (sentAt > 0 ? 1 : 0);',
      breaks: ['check-quorum'],
    },
    'a master with a hung disk does not step down': {
      text: 'Math.min(Math.max(sentAt, this.#tookOverAt), this.#syncedAt);',
      replacement: 'Math.max(sentAt, this.#tookOverAt);',
      breaks: ['check-quorum'],
      test: [
        'server/core/node.test.ts',
        'steps down when its disk hangs, without busy-waiting in the meantime',
      ],
    },
    'the quorum check spins while the master waits for its disk': {
      text: 'return this.#checkedAt + CHECK_MS;',
      replacement: 'return this.#syncedAt + CHECK_MS;',
      breaks: ['no-livelock'],
      test: [
        'server/core/node.test.ts',
        'steps down when its disk hangs, without busy-waiting in the meantime',
      ],
    },
  },
  'server/core/replication/heartbeat.ts': {
    'a heartbeat response confirms heartbeats that were sent later': {
      text: 'heartbeatId: this.#heartbeatId,',
      replacement: 'heartbeatId: this.#heartbeatId + 9,',
      breaks: ['member-change-safety'],
      test: [
        'server/core/membership-changes.test.ts',
        'adds a member, and succeeds once a majority has the new list',
      ],
    },
  },
  'server/core/concerns/read-index.ts': {
    'a linearizable read is served without a confirmation': {
      text: 'checkId > confirmedId || length > committed;',
      replacement: 'checkId < 0 * confirmedId || length > committed;',
      breaks: ['linearizable'],
    },
  },
  'server/core/replication/cluster.ts': {
    'members that lost their disks confirm a master': {
      text: '(peer.isComplete ? peer.progress.confirmedCheck : 0)',
      replacement: 'peer.progress.confirmedCheck',
      breaks: ['check-quorum', 'linearizable'],
    },
  },
  'server/core/replication/peer.ts': {
    'the ack of an earlier frame confirms a read': {
      text: 'progress.confirm(ack.bootId, frame.atSend);',
      replacement:
        'progress.confirm(ack.bootId, progress.snapshot(now, this.#context.awaitedCheck()));',
      breaks: ['linearizable'],
    },
    'the response to an earlier heartbeat confirms a read': {
      text: 'this.progress.confirm(response.bootId, atSend);',
      replacement:
        'this.progress.confirm(response.bootId, { ...atSend, checkId: this.#context.awaitedCheck() });',
      breaks: ['linearizable'],
    },
    'leadership is offered to a member that is incomplete or lags': {
      text: "return this.status === 'Healthy' && this.isComplete && this.countedLength >= length;",
      replacement: "return this.status === 'Healthy' && length >= 0;",
      breaks: ['handover-target-in-sync'],
      test: ['server/core/election/handover.test.ts', 'is not offered to a member that lags'],
    },
    'an entry of an older epoch is committed by counting replicas': {
      text: 'return acked >= start.firstSeq - 1 && this.counts ? acked : 0;',
      replacement: 'return start.firstSeq > 0 && this.counts ? acked : 0;',
      breaks: [
        'committed-is-final',
        'majority-writes-survive',
        'no-split-brain',
        'write-concern-met',
      ],
    },
  },
  'server/core/election/handover.ts': {
    'an offer of leadership is sent after the transfer has ended': {
      text: 'this.#master.withdrawHandover();',
      breaks: ['handover-target-in-sync'],
    },
  },
  'server/core/log/replica.ts': {
    'the idempotency keys of truncated entries survive an election': {
      text: `truncate();
    this.keys.truncate(length);`,
      replacement: 'truncate();',
      breaks: ['keys-replicated'],
      test: [
        'server/core/log/replica.test.ts',
        'truncates entries, keys and epochs together, and counts the discarded entries',
      ],
    },
  },
  'server/core/log/log.ts': {
    'an empty epoch leaves the previous epoch in the list twice': {
      text: 'if (!continuesPrevious) this.#epochs.push({ epoch, firstSeq, writer });',
      replacement:
        'this.#epochs.push({ epoch, firstSeq, writer: continuesPrevious ? writer : writer });',
      breaks: ['epochs-in-order'],
    },
  },
  'server/core/concerns/tail-cursor.ts': {
    'uncommitted entries reset a tail with read concern majority': {
      text: `const length = this.#concern === 'majority' ? visibleLength : log.length;
    const starts =
      this.#concern === 'majority'
        ? log.epochs.slice(0, countStarts(log.epochs, visibleLength))
        : log.epochs;`,
      replacement: `const { length, epochs: starts } = log;
    if (this.#concern === 'majority') countStarts(starts, visibleLength);`,
      breaks: ['committed-is-final', 'tail-matches-log'],
    },
  },
  'server/replication/unreachable.ts': {
    'a temporary DNS failure marks the master as down': {
      text: "'EAI_NODATA',",
      replacement: "'EAI_NODATA', 'EAI_AGAIN',",
      breaks: ['sticky-master'],
      test: ['server/replication/peer-rpc.test.ts', 'returns false for EAI_AGAIN'],
    },
  },
};
