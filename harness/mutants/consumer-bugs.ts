/** Bugs in consumers: their state machine, its replication and its recovery. */
import type { Bugs } from './mutant.ts';

export const CONSUMER_BUGS: Bugs = {
  'server/consumers/delivery/pull.ts': {
    'consumers: a settlement does not wait for a majority': {
      text: 'if (ack.length + nack.length + extend.length + release.length + snooze.length > 0)',
      replacement: 'if (false)',
      breaks: ['acks-are-final', 'attempts-reach-workers'],
      test: [
        'server/consumers/delivery/pull.test.ts',
        'waits for a majority even if its settlement changes nothing',
      ],
    },
  },
  'server/consumers/consumer.ts': {
    'consumers: a finished message does not unblock the next one of its key': {
      text: 'if (successor !== undefined) this.#open(successor, { isNewKey: false });',
      replacement: 'if (successor !== undefined) void successor;',
      breaks: ['matches-are-delivered', 'keys-in-order', 'backlog-is-exact'],
    },
    'consumers: a timed-out message is delivered with others': {
      text: 'if (timedOut || !wantsMore) return; isFirst = false;',
      replacement: 'if (!wantsMore) return;',
      breaks: ['timed-out-alone'],
    },
    'consumers: an uncommitted message is delivered': {
      text: 'for (let isFirst',
      replacement: 'committed = Math.min(committed + 1, log.log.length); for (let isFirst',
      breaks: ['matches-are-delivered'],
    },
    'consumers: a failed message without a key is dropped': {
      text: 'if (isPermanent ||',
      replacement:
        'if (this.matches.orderKeys === null) this.#close(message); else if (isPermanent ||',
      breaks: ['matches-are-delivered'],
      test: ['server/consumers/access.test.ts', 'succeeds when a majority has its change'],
    },
    'turns: a released last attempt loses its turn': {
      text: '(hasFailed || wasPrefetched)',
      replacement: 'this.#timedOut.has(message)',
      breaks: [],
      test: [
        '../../e2e/jobs/consume/turns.slow.ts',
        'runs every attempt of a failing job soon, while it prefetches the backlogs of other keys',
      ],
    },
    'turns: prefetched messages lose their turn': {
      text: ' || wasPrefetched',
      breaks: [],
      test: ['server/consumers/search/turns.test.ts', 'keeps its turn if it was prefetched'],
    },
    'turns: a released retry follows the prefetched messages': {
      text: 'timeoutPriority + message.attempts',
      replacement: 'timeoutPriority',
      breaks: [],
      test: [
        'server/consumers/search/turns.test.ts',
        'goes before those with fewer failed attempts',
      ],
    },
    'turns: a released message never yields': {
      text: 'releases > TURN_RELEASES_MAX',
      replacement: 'false',
      breaks: [],
      test: [
        'server/consumers/search/turns.test.ts',
        'does not stop the others if it is released for ever',
      ],
    },
    'turns: a retry that was often released never keeps its turn again': {
      text: 'releases % 2 === 1',
      replacement: 'true',
      breaks: [],
      test: [
        'server/consumers/search/turns.test.ts',
        'gets two deliveries in each turn if it has failed, however often it was released',
      ],
    },
    'turns: a retry waits for a round': {
      text: 'this.#moveToDue(message, at)',
      replacement: 'this.#move(message, READY, at)',
      breaks: [],
      test: ['server/consumers/search/turns.test.ts', 'goes before the waiting keys after a nack'],
    },
    'turns: the most keys leave no room for another': {
      text: 'this.#ready.size + 1',
      replacement: 'this.#ready.size',
      breaks: [],
      test: [
        'server/consumers/search/turns.test.ts',
        'starts within the bound if every key is finished before its next message is passed',
      ],
    },
    'turns: each key loads the blocks that it searches': {
      text: ', this.#host.blockTags',
      breaks: [],
      test: [
        'server/consumers/search/turns.test.ts',
        'load each block at most once to find their next messages',
      ],
    },
  },
  'server/consumers/retention/retention.ts': {
    'consumers: a trimmed open message is not counted as skipped': {
      text: 'state.skipped += 1 + this.#host.finish(',
      replacement: 'state.skipped += this.#host.finish(',
      breaks: ['matches-are-delivered', 'keys-in-order'],
    },
  },
  'server/consumers/delivery/order-keys.ts': {
    'consumers: a new master does not know the keys of the open messages': {
      text: 'this.readAllKeys(log);\n    const tag',
      replacement: 'const tag',
      breaks: ['keys-in-order', 'backlog-is-exact'],
      test: ['server/consumers/consumer.test.ts', 'keeps the order after a failover'],
    },
    'turns: the earlier generation of freed keys is forgotten': {
      text: ' || this.#freedEarlier.has(tag)',
      breaks: [],
      test: [
        'server/consumers/search/turns.test.ts',
        'starts within the bound if every key is finished before its next message is passed',
      ],
    },
  },
  'server/consumers/search/cursor.ts': {
    'consumers: a delivered message stays in the backlog': {
      text: 'state.ahead = Math.max(0, state.ahead - 1);',
      breaks: ['backlog-is-exact'],
      test: [
        'server/consumers/model.test.ts',
        'a consumer behaves like a naive model through random failovers, trims, resets and replays',
      ],
    },
  },
  'server/consumers/coordinator.ts': {
    'consumers: a pull returns before a majority has its acks': {
      text: "this.#endWaits('acked', ({ version }) => version <= replicated);",
      replacement: "this.#endWaits('acked', () => true);",
      breaks: ['acks-are-final'],
    },
  },
  'server/core/recovery/recovery.ts': {
    'consumers: a new master keeps its own table although another is newer': {
      text: 'if (newest === null || compareVersions(consumers, newest) > 0)',
      replacement: 'if (newest === null)',
      breaks: ['acks-are-final'],
      test: [
        'server/consumers/table/replication.test.ts',
        'keeps the local table unless another is newer',
      ],
    },
  },
  'sdk/client/consume/worker.ts': {
    'work: onFinalFailure forgets its limit when the settings are read again': {
      text: 'const before = this.#info; this.#info = this.#limitAttempts(info);',
      replacement: 'const before = this.#info; this.#info = info;',
      breaks: [],
      test: [
        '../../e2e/jobs/events/final-failure-crashes.slow.ts',
        'still runs the last attempt alone after it has read the settings again',
      ],
    },
  },
  'server/consumers/delivery/ready-queue.ts': {
    'turns: early turns have no limit': {
      text: 'this.#earlyDebt += 1;',
      breaks: [],
      test: [
        'server/consumers/search/turns.test.ts',
        'starts within the bound if a few keys retry without a pause',
      ],
    },
    'turns: a sweep reserves no early turns': {
      text: 'EARLY_RESERVE_SHARE * this.size',
      replacement: '0',
      breaks: [],
      test: ['server/consumers/search/turns.test.ts', 'goes first on disk, also late in a round'],
    },
    'turns: early turns run out': {
      text: 'this.#earlyDebt - EARLY_TURN_RATIO',
      replacement: 'this.#earlyDebt',
      breaks: [],
      test: [
        'server/consumers/search/turns.test.ts',
        'goes first in every round, if one of four deliveries is a retry',
      ],
    },
    "turns: a message waits for a round after its key's rate": {
      text: 'this.allowEarlyTurn(message);',
      breaks: [],
      test: [
        'server/consumers/search/turns.test.ts',
        "goes before the waiting keys after a wait for its key's rate",
      ],
    },
  },
};

/** Bugs in pulls and other requests, for the seeds of `consumer-failovers.ts`. */
export const CONSUMER_FAILOVER_BUGS: Bugs = {
  'server/consumers/consumer.ts': {
    'pulls: a new master forgets the delay of a nack': {
      text: '#dueTimes = new DueTimes(state, now);',
      replacement: `#dueTimes = new DueTimes(state, now);
        for (const message of state.open.values()) message.dueAt = 0;`,
      breaks: ['retry-delay-holds'],
    },
    'pulls: an ack that is ahead of the table is confirmed and ignored': {
      text: 'const isAhead = id.seq >= this.state.next;',
      replacement: 'const isAhead = false; if (id.seq >= this.state.next) return;',
      breaks: ['acks-are-final'],
      test: ['server/consumers/consumer.test.ts', 'counts, and is reported as expired'],
    },
  },
  'server/consumers/delivery/idempotency-keys.ts': {
    'pulls: a key depends on the newest epoch': {
      text: 'findEpochStart(epochs, seq)',
      replacement: 'epochs.at(-1)',
      breaks: ['keys-identify-messages', 'exactly-once-results'],
    },
    'pulls: a new message gets the key of a lost one': {
      text: "seq < epochKeysFrom && salt === '' ? undefined : findEpochStart(epochs, seq)",
      replacement: 'undefined',
      breaks: ['keys-identify-messages'],
      test: [
        'server/consumers/delivery/idempotency-keys.test.ts',
        'and the delivery id differ for a new message at a lost seq',
      ],
    },
  },
  'server/consumers/delivery/pull.ts': {
    'pulls: a pull takes messages during a leadership transfer': {
      text: 'if (this.#coordinator.isHandingOver)',
      replacement: 'if (false)',
      breaks: ['attempts-reach-workers'],
      test: ['server/consumers/delivery/pull.test.ts', 'makes pulls wait until it fails'],
    },
    'pulls: a leadership transfer does not wait for unsent messages': {
      text: 'this.#coordinator.unsent.add(this);',
      breaks: ['attempts-reach-workers'],
      test: [
        'server/consumers/delivery/pull.test.ts',
        'is offered only when the taken messages are sent',
      ],
    },
    'pulls: a failed pull keeps its messages in flight': {
      text: 'release: this.#taken }',
      replacement: 'release: [] }',
      breaks: ['attempts-reach-workers'],
    },
    'pulls: a long poll is not woken by a released message': {
      text: 'this.#consumer.listeners.set(onWake, this.#startedAt);',
      breaks: ['polls-wake'],
    },
    'pulls: a pull that has paused adds a timed-out message to others': {
      text: 'deliver, taken.length > 0)',
      replacement: 'deliver)',
      breaks: ['timed-out-alone'],
      test: [
        'server/consumers/delivery/pull.test.ts',
        'adds no timed-out message to those that it took before a pause',
      ],
    },
  },
  'server/consumers/commands.ts': {
    'deletion: a DELETE returns 404 without superseding older tables': {
      text: 'coordinator.ensureTable()',
      replacement: 'null',
      breaks: ['deleted-stays-deleted'],
    },
  },
  'server/consumers/access.ts': {
    'deletion: a DELETE returns before a majority has it': {
      text: 'else awaitMajority(master, now, (rejection)',
      replacement:
        'else if (outcome === null) onEnd(null); else awaitMajority(master, now, (rejection)',
      breaks: ['deleted-stays-deleted'],
      test: ['server/consumers/access.test.ts', 'succeeds when a majority has its change'],
    },
    'deletion: a 404 does not wait for a majority': {
      text: 'collectTwo((failure) => onEnd(failure ?? rejection));',
      replacement: '() => {}; onEnd(rejection);',
      breaks: ['deleted-stays-deleted'],
      test: [
        'server/consumers/access.test.ts',
        'fails at once if too many leadership checks are waiting',
      ],
    },
  },
};
