/** Bugs in delays, snoozes, pauses and resets, for the seeds of `delay-faults.ts`. */
import type { Bugs } from './mutant.ts';

export const DELAY_BUGS: Bugs = {
  'server/consumers/delivery/due-times.ts': {
    'delays: a message is due 100 ms early': {
      text: 'entryTime + this.#state.settings.delayMs',
      replacement: 'entryTime + this.#state.settings.delayMs - 100',
      breaks: ['delay-holds'],
    },
    'delays: an open message ignores a raised delayMs': {
      text: 'const dueAt = this.readLoadedDueTime(message.seq, log);',
      replacement: 'const dueAt = 0;',
      breaks: ['delay-holds'],
      test: [
        'server/consumers/delivery/delays.test.ts',
        'applies a new value to all messages that are not delivered yet',
      ],
    },
    'delays: the timer ignores the next match': {
      text: 'const waitMs = this.#nextDueAt - time;',
      replacement: 'const waitMs = this.queue.nextDueAt - time;',
      breaks: ['polls-wake'],
      test: [
        'server/consumers/delivery/delays.test.ts',
        'holds each match until its time plus the delay, and then wakes the long polls',
      ],
    },
    'delays: the timer ignores snoozed messages': {
      text: 'const waitMs = this.#nextDueAt - time;',
      replacement: 'const waitMs = this.#matchDueAt - time;',
      breaks: ['polls-wake'],
      test: [
        'server/consumers/consumer.test.ts',
        'delays the message by 1 s, doubling, until it is a dead letter',
      ],
    },
    'delays: a match that was early once is never delivered': {
      text: 'if (this.#matchDueAt <= time) this.forgetNextMatch();',
      breaks: ['polls-wake', 'matches-are-delivered', 'convergence'],
      test: [
        'server/consumers/delivery/delays.test.ts',
        'holds each match until its time plus the delay, and then wakes the long polls',
      ],
    },
  },
  'server/core/due-queue.ts': {
    'delays: the queue is not ordered by due time': {
      text: '(a.dueAt - b.dueAt || a.rank - b.rank) < 0',
      replacement: 'a.rank < b.rank',
      breaks: ['polls-wake'],
      test: ['server/consumers/consumer.test.ts', 'can set its own delay'],
    },
  },
  'server/consumers/status/delayed-count.ts': {
    'delays: a match that has become due still counts as delayed': {
      text: 'this.#matches -= seqs.length;',
      breaks: ['delayed-is-exact'],
    },
    'delays: the count misses the matches that a raised delayMs holds back': {
      text: 'start < this.#from || this.#from < log.log.start',
      replacement: 'this.#from < log.log.start',
      breaks: ['delayed-is-exact'],
      test: [
        'server/consumers/model.test.ts',
        'a consumer behaves like a naive model through random failovers, trims, resets and replays',
      ],
    },
  },
  'server/consumers/consumer.ts': {
    'delays: a snooze costs an attempt': {
      text: 'message.attempts -= 1; message.snoozedUntil',
      replacement: 'message.snoozedUntil',
      breaks: ['snooze-is-free'],
    },
    'delays: a snooze ends after half its time': {
      text: 'this.#postpone(message, retryMs, now, time);',
      replacement: 'this.#postpone(message, retryMs / 2, now, time);',
      breaks: ['snooze-holds'],
    },
    'delays: a permanent nack is retried': {
      text: 'isPermanent || !this.#hasAttempts(message)',
      replacement: '!this.#hasAttempts(message)',
      breaks: ['permanent-nack-holds'],
    },
    'delays: a paused consumer delivers': {
      text: '!paused && !this.isStopped',
      replacement: '!this.isStopped',
      breaks: ['pause-holds'],
    },
  },
  'server/consumers/search/matches.ts': {
    'delays: a reset keeps the keys of the forgotten messages blocked': {
      text: 'this.#onChange); this.#finishMove();',
      replacement: 'this.#onChange); this.moves += 1; this.#dueTimes.forgetNextMatch();',
      breaks: ['backlog-is-exact', 'matches-are-delivered', 'keys-in-order'],
      test: [
        'server/consumers/reset/reset.test.ts',
        'expires an ack that is still searching for the next message of its key',
      ],
    },
    'delays: a reset keeps the matches that were found at the old position': {
      text: 'this.cursor = new Cursor(this.#state, this.#onChange);',
      breaks: ['reset-is-exact', 'matches-are-delivered', 'keys-in-order', 'backlog-is-exact'],
    },
  },
  'protocol/consumers/settings.ts': {
    'delays: a nack ignores the setting retryMs': {
      text: 'const doubled = retryMs * 2',
      replacement: 'const doubled = 1000 * 2',
      breaks: ['retry-delay-holds'],
      test: [
        'server/consumers/delivery/delays.test.ts',
        'is the delay after the first nack, and doubles',
      ],
    },
  },
  'server/consumers/table/stored-definition.ts': {
    'delays: a pause is not replicated': {
      text: '...(paused && { paused }),',
      breaks: ['pause-holds', 'definitions-are-final'],
    },
  },
  'server/consumers/coordinator.ts': {
    'delays: a PUT without delayMs removes the delay': {
      text: 'existing?.state.settings ?? DEFAULT_SETTINGS',
      replacement: 'DEFAULT_SETTINGS',
      breaks: ['delay-holds', 'retry-delay-holds'],
    },
    'delays: a lowered delayMs applies only after the old due time': {
      text: 'if (settings.delayMs !== before.delayMs) consumer.reschedule(now);',
      breaks: ['polls-wake'],
      test: [
        'server/consumers/delivery/delays.test.ts',
        'applies a new value to all messages that are not delivered yet',
      ],
    },
    'delays: a resume wakes no long poll': {
      text: 'consumer.wake(); this.#logDefinition(isPaused',
      replacement: 'this.#logDefinition(isPaused',
      breaks: ['polls-wake'],
      test: ['server/consumers/reset/reset.test.ts', 'delivers nothing, and counts acks'],
    },
    'delays: a reset wakes no long poll': {
      text: 'consumer.restart(previous, now);',
      replacement: 'consumer.listeners.clear(); consumer.restart(previous, now);',
      breaks: ['polls-wake'],
      test: [
        'server/consumers/reset/reset.test.ts',
        'forgets what is in flight, delayed or dead, and expires earlier ids',
      ],
    },
    'delays: a retried reset is applied again': {
      text: 'if (earlier !== null)',
      replacement: "if (earlier === 'reused')",
      breaks: ['reset-applies-once'],
    },
  },
  'server/consumers/access.ts': {
    'delays: a pause or a reset returns before a majority has it': {
      text: 'else awaitMajority(master, now, (rejection) => onEnd(rejection ?? outcome));',
      replacement: 'else onEnd(outcome);',
      breaks: ['definitions-are-final'],
      test: [
        'server/consumers/reset/reset.test.ts',
        'succeeds when a majority has it, also when it is retried',
      ],
    },
  },
  'server/consumers/table/table.ts': {
    'delays: a secondary acknowledges a reset before it has saved it': {
      text: 'const isRedefined = snapshot.definedAt !== this.head?.definedAt;',
      replacement: 'const isRedefined = this.head === null;',
      breaks: ['definitions-are-final'],
      test: [
        'server/consumers/table/table.test.ts',
        'saves definitions at once, and progress in the background',
      ],
    },
  },
  'server/consumers/reset/reset.ts': {
    'delays: an ack from before a reset counts': {
      text: 'const generation = state.generation + 1;',
      replacement: 'const { generation } = state;',
      breaks: ['reset-is-exact'],
    },
    'delays: a reset moves before the start of the log': {
      text: 'target.from < start ?',
      replacement: 'false ?',
      breaks: ['reset-is-exact'],
      test: [
        'server/consumers/reset/reset.test.ts',
        'is rejected for a trimmed seq, but an early time means the start of the log',
      ],
    },
    'delays: a reset to a time skips one message': {
      text: 'log.firstSince(target.since)',
      replacement: 'log.firstSince(target.since) + 1',
      breaks: ['reset-is-exact'],
      test: [
        'server/consumers/reset/reset.test.ts',
        'moves to a seq, a time or the end, and keeps the settings',
      ],
    },
    'delays: every reset changes the idempotency keys': {
      text: 'keySalt: hasNewKeys ?',
      replacement: 'keySalt: true ?',
      breaks: ['keys-identify-messages'],
    },
    'delays: a reset with newKeys keeps the idempotency keys': {
      text: 'keySalt: hasNewKeys ?',
      replacement: 'keySalt: false ?',
      breaks: ['keys-identify-messages'],
      test: [
        'server/consumers/reset/reset.test.ts',
        'keeps the idempotency keys, and changes them for good with newKeys',
      ],
    },
    'delays: a reset returns to the keys from before newKeys': {
      text: "(state.reset?.keySalt ?? '')",
      replacement: "''",
      breaks: ['keys-identify-messages'],
      test: [
        'server/consumers/reset/reset.test.ts',
        'keeps the idempotency keys, and changes them for good with newKeys',
      ],
    },
  },
};
