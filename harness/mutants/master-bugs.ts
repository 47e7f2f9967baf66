/**
 * Bugs in an active master: counting acks, completing waits, sending frames, retries and fencing.
 */
import type { Bugs } from './mutant.ts';

export const MASTER_BUGS: Bugs = {
  'server/core/replication/cluster.ts': {
    'one node is counted twice under two ids': {
      text: 'if (other === undefined) return null;',
      replacement: 'if (other !== peer) return null;',
      breaks: ['committed-is-final', 'write-concern-met'],
      test: [
        'server/core/master-incarnations.test.ts',
        'goes back to a poll after another node responded at that address',
      ],
    },
    'copies count towards w before the entry is durable on the master': {
      text: 'Math.min(ownLength, (this.#members[i] as Peer).countedLength)',
      replacement: '(this.#members[i] as Peer).countedLength',
      breaks: ['write-concern-met'],
      test: [
        'server/core/master-disk.test.ts',
        'counts no copy toward w until the entry is durable on its own disk',
      ],
    },
  },
  'server/core/replication/progress.ts': {
    'a restarted secondary keeps the acked length of its previous incarnation': {
      text: 'this.acked = isLogMatched ? length : 0;',
      replacement: 'this.acked = Math.max(atSend.acked, isLogMatched ? length : 0);',
      breaks: ['acked-length-matches-acks'],
    },
    'the length of an unmatched log counts as acked': {
      text: 'this.acked = isLogMatched ? length : 0;',
      replacement: 'this.acked = length;',
      breaks: ['acked-length-matches-acks'],
    },
    'a stale response lowers the acked length': {
      text: 'if (length >= atSend.acked || length === before || isOutdated)',
      replacement: 'if (length === before)',
      breaks: ['acked-length-matches-acks'],
    },
  },
  'server/core/replication/response-validation.ts': {
    'acks from an older epoch are counted': {
      text: 'if (ack.epoch !== epoch) return',
      replacement: 'if (ack.epoch > epoch) return',
      breaks: ['acked-length-matches-acks', 'write-concern-met'],
      test: [
        'server/core/master.test.ts',
        'with a lower epoch aborts the stream, and seq 2 is retried with backoff',
      ],
    },
  },
  'server/core/replication/peer.ts': {
    'a Suspected secondary keeps its backoff when it responds again': {
      text: "if (statusBefore !== 'Healthy' || change === 'raised')",
      replacement: "if (statusBefore === 'Unhealthy' || change === 'raised')",
      breaks: ['replication-resumes'],
      test: ['server/core/master.test.ts', 'reset the backoff of a secondary that was Suspected'],
    },
    'acks from a closed stream are attributed to the current stream': {
      text: 'return this.#stream?.number === stream;',
      replacement: 'return this.#stream !== null;',
      breaks: ['acked-length-matches-acks', 'bounded'],
      test: [
        'server/core/master-slow-link.test.ts',
        'gets no credit for the progress of another incarnation or an earlier stream',
      ],
    },
    'a secondary counts towards w before it has the whole log that the master took over': {
      text: 'return acked >= start.firstSeq - 1 && this.counts ? acked : 0;',
      replacement: 'return acked > 0 ? acked : start.firstSeq * 0;',
      breaks: ['committed-is-final', 'write-concern-met'],
    },
    'an ack of a partial epoch list counts as an ack of entries': {
      text: 'this.#recordLength(ack, isLogMatched, frame.atSend);',
      replacement: 'this.#recordLength(ack, true, frame.atSend);',
      breaks: ['acked-length-matches-acks'],
    },
    'heartbeats do not repair a lost ack': {
      text: 'this.#recordResponse(response, isLogMatched(response, leadership), atSend);',
      replacement: 'this.#recordResponse(response, false, atSend);',
      breaks: ['replication-resumes'],
    },
    'a Suspected secondary does not count towards the quorum': {
      text: "return this.status !== 'Unhealthy';",
      replacement: "return this.status === 'Healthy';",
      breaks: ['appends-need-quorum'],
    },
  },
  'server/core/log/replica.ts': {
    'the master counts its own entries before they are durable': {
      text: 'return durableLength >= this.newestEpochStart.firstSeq - 1 ? durableLength : 0;',
      replacement: 'return durableLength >= 0 ? this.log.length : 0;',
      breaks: ['write-concern-met'],
    },
    'the idempotency keys of appended entries are not indexed': {
      text: 'for (const [seq, key] of keys) this.keys.record(key, seq);',
      breaks: ['keys-replicated'],
    },
  },
  'server/core/concerns/write-concern.ts': {
    'a write concern is met with one node too few': {
      text: 'return seq <= (this.#lengths[w - 1] ?? 0);',
      replacement: 'return seq <= (this.#lengths[Math.max(0, w - 2)] ?? 0);',
      breaks: ['write-concern-met'],
    },
    'a waiter completes when the previous entry is acknowledged': {
      text: 'const acked = this.#lengths[index] as number;',
      replacement: 'const acked = (this.#lengths[index] as number) + 1;',
      breaks: ['write-concern-met'],
    },
    'the acked lengths are sorted in the wrong order': {
      text: '(this.#lengths[slot - 1] as number) < length;',
      replacement: '(this.#lengths[slot - 1] as number) > length;',
      breaks: ['write-concern-met', 'waits-complete'],
    },
  },
  'server/core/concerns/wait-queue.ts': {
    'a waiter completes only when the next entry is acknowledged': {
      text: 'as Waiter) > limit',
      replacement: 'as Waiter) >= limit',
      breaks: ['waits-complete'],
    },
  },
  'server/core/appends.ts': {
    'a batch completes when its first message is acknowledged': {
      text: 'const last = seq + count - 1;',
      replacement: 'const last = seq + count - count;',
      breaks: ['write-concern-met'],
    },
    'the number of waiting clients is unbounded': {
      text: 'if (!this.isAtWaiterLimit) return null;',
      replacement: 'if (this.#limits.waitingMax > 0) return null;',
      breaks: ['bounded'],
    },
    'an append with a known idempotency key is not deduplicated': {
      text: 'const run = key === null ? undefined : this.#replica.keys.find(key);',
      replacement: 'const run = key === "" ? this.#replica.keys.find(key) : undefined;',
      breaks: ['rejection-has-no-effect', 'no-duplicates'],
    },
    'an append that is rejected for a reused key is written anyway': {
      text: "return { kind: 'rejected', problem: 'idempotency-key-reused', seq: earlier.seq };",
      replacement: `this.#replica.append(messages, this.#replica.ballot, []);
      return { kind: 'rejected', problem: 'idempotency-key-reused', seq: earlier.seq };`,
      breaks: ['rejection-has-no-effect'],
    },
    'only the first append of a bulk request keeps its key': {
      text: '? entryKeys.map((entryKey, i) => [seq + i, entryKey] as const)',
      replacement: '? entryKeys.slice(0, 1).map((entryKey, i) => [seq + i, entryKey] as const)',
      breaks: ['keys-replicated'],
    },
    'the appends of a bulk request share one key, like a batch': {
      text: '? entryKeys.map((entryKey, i) => [seq + i, entryKey] as const)',
      replacement: '? entryKeys.map((_, i) => [seq + i, entryKeys[0] as string] as const)',
      breaks: ['keys-replicated'],
    },
    'a reused key with a different message is treated as a retry': {
      text: 'const seq = earlier.duplicateOf;',
      replacement: 'const seq = earlier.duplicateOf ?? earlier.seq;',
      breaks: ['rejection-has-no-effect'],
    },
  },
  'server/core/quorum.ts': {
    'half of the nodes count as a majority': {
      text: 'return Math.floor(nodes / 2) + 1;',
      replacement: 'return Math.ceil(nodes / 2);',
      breaks: ['receipt-is-exact', 'committed-is-final'],
    },
  },
  'server/core/master.ts': {
    'an append with w=1 waits for an ack': {
      text: `this.#advanceCommit();
    const count = request.messages.ends.length;`,
      replacement: 'const count = request.messages.ends.length;',
      breaks: ['waits-complete'],
    },
    'a completed fsync does not advance the commit': {
      text: `this.#tracker.endAll('trimmed', this.log.start - 1);
    this.#advanceCommit();`,
      replacement: "this.#tracker.endAll('trimmed', this.log.start - 1);",
      breaks: ['waits-complete'],
    },
    'waiters never time out': {
      text: 'this.#tracker.expire(now);',
      breaks: ['no-livelock'],
    },
    'a master without a quorum reports read-only but accepts appends': {
      text: 'this.#isQuorumMissing() ? this.#cluster.noQuorumRejection(',
      replacement: 'this.nodes === 0 ? this.#cluster.noQuorumRejection(',
      breaks: ['appends-need-quorum'],
    },
    'a stale-epoch rejection does not fence the master': {
      text: 'staleBy >= this.epoch)) this.#fence(staleBy);',
      replacement: 'staleBy >= this.epoch)) peer.fail(reason, now, random, isRestarted);',
      breaks: ['fencing-is-permanent'],
    },
    'a fenced master accepts appends': {
      text: 'if (epoch !== null) return',
      replacement: 'if (epoch === 0) return',
      breaks: ['appends-need-quorum', 'waits-complete'],
    },
    'a master is never fenced': {
      text: 'this.#fencedBy = epoch;',
      replacement: 'if (epoch >= 0) return;',
      breaks: ['fencing-is-permanent'],
    },
    'fencing does not end the pending waits': {
      text: "this.#endWaits('fenced');",
      breaks: ['waits-complete'],
    },
  },
  'server/core/replication/frame-end.ts': {
    'a batch with an idempotency key is split across two frames': {
      text: 'if (runEnd === end) return end;',
      replacement: 'if (runEnd >= end) return end;',
      breaks: ['keyed-append-atomic'],
    },
  },
  'server/core/replication/outgoing-stream.ts': {
    'a secondary that is missing only trimmed entries is sent nothing': {
      text: 'progress.acked < start - 1 && this.next > length',
      replacement: 'start < 0 && length < 0',
      breaks: ['convergence'],
      test: [
        'server/core/master-trims.test.ts',
        'sends an empty frame to a secondary that is missing only trimmed entries',
      ],
    },
    'the send window is unbounded': {
      text: 'return this.inFlight.length < (this.isProbing ? 1 : WINDOW_FRAMES_MAX);',
      replacement: 'return this.inFlight.length < (this.isProbing ? 1 : WINDOW_FRAMES_MAX * 1000);',
      breaks: ['bounded'],
    },
    'the first frame of a stream omits the epoch list': {
      text: 'if (!this.isProbing || this.inFlight.length > 0) {',
      replacement: 'if (this.#sentAt < Number.POSITIVE_INFINITY) {',
      breaks: ['available-after-faults'],
    },
    'a stream without acks never times out': {
      text: 'return this.#lastActivityAt + this.ackTimeoutMs;',
      replacement: 'return Number.POSITIVE_INFINITY;',
      breaks: ['available-after-faults', 'convergence'],
      test: [
        'server/core/master-slow-link.test.ts',
        'gets no credit for the progress of another incarnation or an earlier stream',
      ],
    },
  },
  'server/core/replication/retry-state.ts': {
    'a failed stream is never reopened': {
      text: 'this.retryAt = now + delayMs;',
      replacement: 'this.retryAt = now + delayMs * Number.POSITIVE_INFINITY;',
      breaks: ['available-after-faults', 'convergence'],
      test: [
        'server/core/master-commit-notices.test.ts',
        'is repeated on a new stream, which may reach a different incarnation',
      ],
    },
    'a success does not reset the failure count': {
      text: `this.failures = 0;
    this.retryAt = 0;`,
      replacement: 'this.retryAt = 0;',
      breaks: ['replication-resumes'],
    },
    'a secondary that is back up still waits out its backoff': {
      text: `this.failures = 0;
    this.retryAt = 0;`,
      replacement: 'this.failures = 0;',
      breaks: ['replication-resumes'],
      test: [
        'server/core/master-incarnations.test.ts',
        'triggers an immediate heartbeat for the new bootId, regardless of earlier failures',
      ],
    },
  },
  'protocol/outbound/backoff.ts': {
    'the backoff is not capped': {
      text: 'return random * Math.min(maxMs, baseMs * 2 ** doublings);',
      replacement: 'return random * Math.max(maxMs, baseMs * 2 ** doublings);',
      breaks: ['bounded'],
      test: [
        'server/core/master-commit-notices.test.ts',
        'is repeated on a new stream, which may reach a different incarnation',
      ],
    },
  },
  'server/core/replication/failure-detector.ts': {
    'a secondary never becomes Unhealthy': {
      text: 'this.#misses >= this.#config.unhealthyAfterMisses',
      replacement: 'this.#misses >= this.#config.unhealthyAfterMisses + 1000',
      breaks: ['appends-need-quorum'],
      test: [
        'server/core/master.test.ts',
        'mark a secondary Suspected after 1 miss, Unhealthy after 3, and Healthy after 1 response',
      ],
    },
    'an Unhealthy secondary stays Unhealthy after it responds': {
      text: `this.#hasResponded = true;
    this.#misses = 0;`,
      replacement: 'this.#hasResponded = true;',
      breaks: ['appends-need-quorum', 'convergence'],
    },
  },
};
