/** Bugs of a master at work: what it counts, answers, sends, and whom it believes. */
import type { Bugs } from './mutant.ts';

export const ON_MASTERS: Bugs = {
  'replication/cluster.ts': {
    'the same node is counted under two names': {
      text: 'if (other === undefined) return null;',
      replacement: 'if (other !== peer) return null;',
      breaks: ['committed-is-final', 'w-is-held'],
    },
    'w nodes hold an entry, the master not among them': {
      text: 'Math.min(own, (this.#members[i] as Peer).countedLength)',
      replacement: '(this.#members[i] as Peer).countedLength',
      breaks: ['w-is-held'],
    },
  },
  'replication/progress.ts': {
    'a new incarnation of a secondary keeps the length of the old one': {
      text: 'this.acked = isLogMatched ? length : 0;',
      replacement: 'this.acked = Math.max(asked.acked, isLogMatched ? length : 0);',
      breaks: ['acked-length-is-told'],
    },
    'the length of a log that was not compared with ours is counted': {
      text: 'this.acked = isLogMatched ? length : 0;',
      replacement: 'this.acked = length;',
      breaks: ['acked-length-is-told'],
    },
    'an old word lowers what a newer one has said': {
      text: 'if (length >= asked.acked || length === before || isOutdated)',
      replacement: 'if (length === before)',
      breaks: ['acked-length-is-told'],
    },
  },
  'replication/statements.ts': {
    'acks for an older epoch of the log are counted': {
      text: 'if (ack.epoch !== epoch) return',
      replacement: 'if (ack.epoch > epoch) return',
      breaks: ['acked-length-is-told', 'w-is-held'],
    },
  },
  'replication/peer.ts': {
    'acks of a stream that is over are taken for those of the present one': {
      text: 'return this.#stream?.number === stream;',
      replacement: 'return this.#stream !== null;',
      breaks: ['acked-length-is-told', 'bounded'],
    },
    'entries of an older epoch count on nodes that lack what was there at the takeover': {
      text: 'return acked >= start.firstSeq - 1 && isVoter ? acked : 0;',
      replacement: 'return acked > 0 ? acked : start.firstSeq * 0;',
      breaks: ['committed-is-final', 'w-is-held'],
    },
    'an ack of a part of the list of epochs counts as one of entries': {
      text: 'this.#learnLength(ack, isLogMatched, frame.asked);',
      replacement: 'this.#learnLength(ack, true, frame.asked);',
      breaks: ['acked-length-is-told'],
    },
    'heartbeats do not repair a lost ack': {
      text: 'this.#learn(answer, isLogMatched(answer, leadership), asked);',
      replacement: 'this.#learn(answer, false, asked);',
      breaks: ['retried-in-time'],
    },
    'a Suspected secondary does not count for the quorum': {
      text: "return this.status !== 'Unhealthy';",
      replacement: "return this.status === 'Healthy';",
      breaks: ['quorum-decides'],
    },
  },
  'log/replica.ts': {
    "the master's own word counts before it is on its disk": {
      text: 'return durableLength >= this.newest.firstSeq - 1 ? durableLength : 0;',
      replacement: 'return durableLength >= 0 ? this.log.length : 0;',
      breaks: ['w-is-held'],
    },
    'the keys of what is appended are not indexed': {
      text: 'for (const [seq, key] of keys) this.keys.record(key, seq);',
      breaks: ['keys-travel'],
    },
  },
  'concerns/write-concern.ts': {
    'w counts one node too few': {
      text: 'return seq <= (this.#lengths[w - 1] ?? 0);',
      replacement: 'return seq <= (this.#lengths[Math.max(0, w - 2)] ?? 0);',
      breaks: ['w-is-held'],
    },
    'a waiter is answered when the entry before its own is held': {
      text: `const acked = this.#lengths[index] as number;`,
      replacement: `const acked = (this.#lengths[index] as number) + 1;`,
      breaks: ['w-is-held'],
    },
    'the lengths are sorted the wrong way round': {
      text: '(this.#lengths[place - 1] as number) < length;',
      replacement: '(this.#lengths[place - 1] as number) > length;',
      breaks: ['w-is-held', 'waiters-are-answered'],
    },
  },
  'concerns/wait-queue.ts': {
    'a waiter is answered when the entry behind its own is held': {
      text: 'as Waiter) <= limit',
      replacement: 'as Waiter) < limit',
      breaks: ['waiters-are-answered'],
    },
  },
  'appends.ts': {
    'a batch is answered when its first message is held': {
      text: 'const last = seq + count - 1;',
      replacement: 'const last = seq + count - count;',
      breaks: ['w-is-held'],
    },
    'any number of clients may wait': {
      text: 'if (!this.isCrowded) return null;',
      replacement: 'if (this.#limits.waitingMax > 0) return null;',
      breaks: ['bounded'],
    },
    'a repeated key is appended again': {
      text: 'const earlier = key === null ? undefined : this.#replica.keys.find(key);',
      replacement: 'const earlier = key === "" ? this.#replica.keys.find(key) : undefined;',
      breaks: ['refused-is-not-appended', 'once-each'],
    },
    'the key is looked up after the append': {
      text: "return { kind: 'refused', problem: 'idempotency-key-reused', seq: earlier.seq };",
      replacement: `this.#replica.append(messages, this.#replica.ballot, []);
      return { kind: 'refused', problem: 'idempotency-key-reused', seq: earlier.seq };`,
      breaks: ['refused-is-not-appended'],
    },
    'of appends that travel together only the first has its key': {
      text: '? own.map((one, i) => [seq + i, one] as const)',
      replacement: '? own.slice(0, 1).map((one, i) => [seq + i, one] as const)',
      breaks: ['keys-travel'],
    },
    'appends that travel together have one key, like a batch': {
      text: '? own.map((one, i) => [seq + i, one] as const)',
      replacement: '? own.map((_, i) => [seq + i, own[0] as string] as const)',
      breaks: ['keys-travel'],
    },
    'a used key with another message is taken for a repeat': {
      text: 'if (!isSame || seq < 1) {',
      replacement: 'if (seq < 1) {',
      breaks: ['refused-is-not-appended'],
    },
  },
  'quorum.ts': {
    'a majority is half of the nodes': {
      text: 'return Math.floor(nodes / 2) + 1;',
      replacement: 'return Math.ceil(nodes / 2);',
      breaks: ['receipt-is-exact', 'committed-is-final'],
    },
  },
  'master.ts': {
    'w=1 waits for somebody else': {
      text: `this.#recount();
    const count = request.messages.ends.length;`,
      replacement: 'const count = request.messages.ends.length;',
      breaks: ['waiters-are-answered'],
    },
    'nobody is told that an entry has reached the disk': {
      text: `this.#tracker.endAll('trimmed', this.log.start - 1);
    this.#recount();`,
      replacement: `this.#tracker.endAll('trimmed', this.log.start - 1);`,
      breaks: ['waiters-are-answered'],
    },
    'waits have no end in time': {
      text: 'this.#tracker.expire(now);',
      breaks: ['time-passes'],
    },
    'a master without a quorum says it is read-only and appends': {
      text: 'this.#lacksQuorum() ? this.#cluster.refusalWithoutQuorum() : null',
      replacement: 'this.nodes === 0 ? this.#cluster.refusalWithoutQuorum() : null',
      breaks: ['quorum-decides'],
    },
    'a master is not fenced by a refusal as stale': {
      text: 'staleBy >= this.epoch)) this.#fence(staleBy);',
      replacement: 'staleBy >= this.epoch)) peer.fail(reason, now, random, isRestarted);',
      breaks: ['fenced-for-good'],
    },
    'a fenced master appends': {
      text: 'if (epoch !== null) return',
      replacement: 'if (epoch === 0) return',
      breaks: ['quorum-decides', 'waiters-are-answered'],
    },
    'a master is not fenced by anything': {
      text: 'this.#fencedBy = epoch;',
      replacement: 'if (epoch >= 0) return;',
      breaks: ['fenced-for-good'],
    },
    'those who wait at a fenced master wait for ever': {
      text: "this.#endWaits('fenced');",
      breaks: ['waiters-are-answered'],
    },
  },
  'replication/frame-end.ts': {
    'a keyed batch is split between two frames': {
      text: 'if (runEnd === end) return end;',
      replacement: 'if (runEnd >= end) return end;',
      breaks: ['keyed-append-is-whole'],
    },
  },
  'replication/outgoing-stream.ts': {
    'who lacks only what is trimmed is told nothing': {
      text: 'progress.acked < start - 1 && this.next > length',
      replacement: 'start < 0 && length < 0',
      breaks: ['convergence'],
    },
    'the window has no bound': {
      text: 'return this.inFlight.length < (this.isProbing ? 1 : WINDOW_FRAMES_MAX);',
      replacement: 'return this.inFlight.length < (this.isProbing ? 1 : WINDOW_FRAMES_MAX * 1000);',
      breaks: ['bounded'],
    },
    'the first frame of a stream carries no epochs': {
      text: 'if (!this.isProbing || this.inFlight.length > 0) {',
      replacement: 'if (this.#sentAt < Number.POSITIVE_INFINITY) {',
      breaks: ['works-again'],
    },
    'a stream without acks is waited for without limit': {
      text: 'return this.#quietSince + this.patienceMs;',
      replacement: 'return Number.POSITIVE_INFINITY;',
      breaks: ['works-again', 'convergence'],
    },
  },
  'replication/attempts.ts': {
    'a stream is never opened again after a failure': {
      text: 'this.retryAt = now + delayMs;',
      replacement: 'this.retryAt = now + delayMs * Number.POSITIVE_INFINITY;',
      breaks: ['works-again', 'convergence'],
    },
    'the backoff is not reset by a success': {
      text: 'this.failures = 0;\n    this.retryAt = 0;',
      replacement: 'this.retryAt = 0;',
      breaks: ['retried-in-time'],
    },
    'a secondary that is back waits for its backoff': {
      text: 'this.failures = 0;\n    this.retryAt = 0;',
      replacement: 'this.failures = 0;',
      breaks: ['retried-in-time'],
    },
  },
  'replication/backoff.ts': {
    'the backoff has no cap': {
      text: 'return random * Math.min(maxMs, baseMs * 2 ** doublings);',
      replacement: 'return random * Math.max(maxMs, baseMs * 2 ** doublings);',
      breaks: ['bounded'],
    },
  },
  'replication/failure-detector.ts': {
    'a secondary is never found to be Unhealthy': {
      text: 'this.#misses >= this.#config.unhealthyAfterMisses',
      replacement: 'this.#misses >= this.#config.unhealthyAfterMisses + 1000',
      breaks: ['quorum-decides'],
    },
    'an Unhealthy secondary stays so when it answers again': {
      text: 'this.#hasAnswered = true;\n    this.#misses = 0;',
      replacement: 'this.#hasAnswered = true;',
      breaks: ['quorum-decides', 'convergence'],
    },
  },
};
