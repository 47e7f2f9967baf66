/** Bugs in delays, snoozes, pauses and resets, for the seeds of `delay-faults.ts`. */
import type { Bugs } from './mutant.ts';

export const DELAY_BUGS: Bugs = {
  'consumers/schedule.ts': {
    'delays: a message is due 100 ms early': {
      text: 'entryTime + (this.#state.settings.delayMs as number)',
      replacement: 'entryTime + (this.#state.settings.delayMs as number) - 100',
      breaks: ['delay-holds'],
    },
    'delays: an open message ignores a raised delayMs': {
      text: 'const dueAt = this.#addDelay(log.timeAt(message.seq));',
      replacement: 'const dueAt = 0;',
      breaks: ['delay-holds'],
    },
    'delays: the timer ignores the next match': {
      text: 'const waitMs = this.#nextDueAt - time;',
      replacement: 'const waitMs = this.queue.nextDueAt - time;',
      breaks: ['polls-wake'],
    },
    'delays: the timer ignores snoozed messages': {
      text: 'const waitMs = this.#nextDueAt - time;',
      replacement: 'const waitMs = this.#matchDueAt - time;',
      breaks: ['polls-wake'],
    },
    'delays: a match that was early once is never delivered': {
      text: 'if (this.#matchDueAt <= time) this.forgetNextMatch();',
      breaks: ['polls-wake', 'matches-are-delivered', 'convergence'],
    },
  },
  'consumers/due-queue.ts': {
    'delays: the queue is not ordered by due time': {
      text: '(a.dueAt - b.dueAt || a.message.seq - b.message.seq) < 0',
      replacement: 'a.message.seq < b.message.seq',
      breaks: ['polls-wake'],
    },
  },
  'consumers/delayed-count.ts': {
    'delays: a match that has become due still counts as delayed': {
      text: 'this.#matches -= seqs.length;',
      breaks: ['delayed-is-exact'],
    },
    'delays: the count misses the matches that a raised delayMs holds back': {
      text: 'start < this.#from || this.#from < log.log.start',
      replacement: 'this.#from < log.log.start',
      breaks: ['delayed-is-exact'],
    },
  },
  'consumers/consumer.ts': {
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
    'delays: a reset keeps the keys of the forgotten messages blocked': {
      text: 'this.#keys = this.#createKeys(); this.#cursor.jumpTo(this.state.next);',
      replacement: 'this.#cursor.jumpTo(this.state.next);',
      breaks: ['backlog-is-exact', 'matches-are-delivered', 'keys-in-order'],
    },
    'delays: a reset keeps the matches that were found at the old position': {
      text: 'this.#cursor.jumpTo(this.state.next);',
      breaks: ['reset-is-exact', 'matches-are-delivered', 'keys-in-order', 'backlog-is-exact'],
    },
  },
  'consumers/settings.ts': {
    'delays: a nack ignores the setting retryMs': {
      text: 'const doubled = retryMs * 2',
      replacement: 'const doubled = RETRY_BASE_MS * 2',
      breaks: ['retry-delay-holds'],
    },
  },
  'consumers/state.ts': {
    'delays: a pause is not replicated': {
      text: '...(paused && { paused }),',
      breaks: ['pause-holds', 'definitions-are-final'],
    },
  },
  'consumers/coordinator.ts': {
    'delays: a PUT without delayMs removes the delay': {
      text: '{ ...before, ...request, holdRetention }',
      replacement: '{ ...request, holdRetention }',
      breaks: ['delay-holds', 'retry-delay-holds'],
    },
    'delays: a lowered delayMs applies only after the old due time': {
      text: 'if (settings.delayMs !== before.delayMs) consumer.reschedule(now);',
      breaks: ['polls-wake'],
    },
    'delays: a resume wakes no long poll': {
      text: 'consumer.wake(); this.#logDefinition(isPaused',
      replacement: 'this.#logDefinition(isPaused',
      breaks: ['polls-wake'],
    },
    'delays: a reset wakes no long poll': {
      text: 'consumer.restart(now); consumer.wake();',
      replacement: 'consumer.restart(now);',
      breaks: ['polls-wake'],
    },
    'delays: a retried reset is applied again': {
      text: "if (earlier === 'applied') return this.#confirmUnchanged(consumer);",
      breaks: ['reset-applies-once'],
    },
  },
  'consumers/access.ts': {
    'delays: a pause or a reset returns before a majority has it': {
      text: 'else awaitMajority(master, now, (failure) => onEnd(failure ?? { state: consumer.state }));',
      replacement: 'else onEnd({ state: consumer.state });',
      breaks: ['definitions-are-final'],
    },
  },
  'consumers/table.ts': {
    'delays: a secondary acknowledges a reset before it has saved it': {
      text: 'const isRedefined = snapshot.definedAt !== this.head?.definedAt;',
      replacement: 'const isRedefined = this.head === null;',
      breaks: ['definitions-are-final'],
    },
  },
  'consumers/reset.ts': {
    'delays: an ack from before a reset counts': {
      text: 'const generation = state.generation + 1;',
      replacement: 'const { generation } = state;',
      breaks: ['reset-is-exact'],
    },
    'delays: a reset moves before the start of the log': {
      text: 'target.from < start ?',
      replacement: 'false ?',
      breaks: ['reset-is-exact'],
    },
    'delays: a reset to a time skips one message': {
      text: 'log.firstSince(target.since)',
      replacement: 'log.firstSince(target.since) + 1',
      breaks: ['reset-is-exact'],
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
    },
    'delays: a reset returns to the keys from before newKeys': {
      text: "(state.reset?.keySalt ?? '')",
      replacement: "''",
      breaks: ['keys-identify-messages'],
    },
  },
};
