/** Bugs in the rate limits and in the workers' status, for the seeds with rates. */
import type { Bugs } from './mutant.ts';

export const RATE_BUGS: Bugs = {
  'server/consumers/delivery/rate-limits.ts': {
    'rates: idle time is saved up': {
      text: 'findNextSlot(this.#lastSlot, maxPerMinute), now - SLACK_MS)',
      replacement: 'findNextSlot(this.#lastSlot, maxPerMinute), now - 1000)',
      breaks: ['rates-hold'],
    },
    'rates: a key saves up its idle time': {
      text: 'Math.max(this.findKeySlot(key), now - SLACK_MS)',
      replacement: 'Math.max(this.findKeySlot(key), now - 1000)',
      breaks: ['rates-hold'],
    },
    'rates: a key is forgotten before its interval has passed': {
      text: 'if (this.findKeySlot(key) > now - SLACK_MS) break;',
      breaks: ['rates-hold'],
    },
    'rates: a new master does not wait for the keys': {
      text: 'this.#keySlots.get(key) ?? this.#inheritedSlot',
      replacement: 'this.#keySlots.get(key) ?? NEVER',
      breaks: ['new-master-waits'],
    },
    'rates: a new master delivers at once': {
      text: 'this.#lastSlot = inheritedSlot;',
      replacement: 'this.#lastSlot = NEVER;',
      breaks: ['new-master-waits'],
    },
  },
  'server/consumers/consumer.ts': {
    'rates: a retry is not counted': {
      text: 'this.rates.record(key, now);',
      replacement: 'if (attempt === 1) this.rates.record(key, now);',
      breaks: ['rates-hold'],
    },
    'rates: the end of a wait wakes no long poll': {
      text: 'if (hasSlot || hasFired',
      replacement: 'if (hasFired',
      breaks: ['polls-wake'],
    },
    'rates: the timer ignores the keys': {
      text: 'this.rates.timerAt, this.#ready.timerAt)',
      replacement: 'this.rates.timerAt)',
      breaks: ['polls-wake'],
    },
    'rates: a raised limit does not apply to the keys that wait': {
      text: 'this.#ready.release(now, Number.POSITIVE_INFINITY);',
      breaks: ['polls-wake'],
      test: [
        'server/consumers/delivery/rate-limits.test.ts',
        'applies a raised limit to the keys that wait',
      ],
    },
  },
  'server/consumers/status/ready-lag.ts': {
    'status: a blocked message counts as ready': {
      text: 'return Number.POSITIVE_INFINITY',
      replacement: 'return Number.NEGATIVE_INFINITY',
      breaks: ['ready-lag-is-exact'],
    },
    'status: an overdue retry does not count as ready': {
      text: 'return time - (this.#parts.dueTimes.queue.get(message) || Number.POSITIVE_INFINITY);',
      replacement: 'return -1;',
      breaks: ['ready-lag-is-exact'],
    },
    "status: a wait for a key's rate counts as lag": {
      text: 'Math.min(waitMs, sinceSlotMs)',
      replacement: 'waitMs',
      breaks: ['ready-lag-is-exact'],
      test: [
        'server/consumers/status/worker-status.test.ts',
        "is 0 during a wait for the key's rate",
      ],
    },
    'status: the lag grows during a pause': {
      text: '!state.paused && !isStopped',
      replacement: '!isStopped',
      breaks: ['ready-lag-is-exact'],
    },
  },
  'server/consumers/delivery/pull.ts': {
    'status: an abandoned long poll counts as a worker forever': {
      text: 'this.#consumer.activity.end(this, now);',
      breaks: ['last-pull-is-exact'],
      test: [
        'server/consumers/status/worker-status.test.ts',
        'is 0 while a long poll waits, and counts from its undo',
      ],
    },
    'status: a waiting long poll does not count as a worker': {
      text: 'consumer.activity.begin(this);',
      breaks: ['last-pull-is-exact'],
    },
  },
};
