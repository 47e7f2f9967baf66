/** Bugs that break the guarantees of `events.schedule`. */
import type { FeatureBugs } from './mutant.ts';

export const SCHEDULE_BUGS: FeatureBugs = {
  'src/lib/sdk/events/tick-log.ts': {
    'schedule: a remembered tick overrides the log': {
      text: 'if (isFirstRead) this.#newestTime = Number.NEGATIVE_INFINITY;',
      replacement: '',
      guarantee: "After a restore, a schedule continues from the backup's newest tick",
    },
    'schedule: a tick is unconditional': {
      text: "{ tags, unless, w: 'majority', key,",
      replacement: "{ tags, w: 'majority',",
      guarantee: 'Each tick is appended once, however many copies run',
    },
    'schedule: a tick is appended at w=1': {
      text: "w: 'majority'",
      replacement: 'w: 1',
      guarantee: 'A tick is appended at `majority`',
    },
    'schedule: a tick conflicts only with one of the same time': {
      text: '{ tags: [this.#tag], after: position }',
      replacement: '{ tags, after: position }',
      guarantee: 'Tick times only increase, also while two versions run',
    },
    'schedule: the condition has a seq instead of a position': {
      text: 'after: position',
      replacement: 'after: Number.parseInt(position, 10)',
      guarantee: 'A tick that a restored log has is not repeated',
    },
    'schedule: a tick has a random key': {
      text: "'majority', key,",
      replacement: "'majority',",
      guarantee: "A late result with a tick's tags repeats no tick",
    },
  },
  'src/lib/sdk/events/tick-retention.ts': {
    'schedule: since allows for a minute of skew at any retention': {
      text: ', retainMs / 4, keptMs / 4',
      guarantee: 'The allowance for clock skew is at most a quarter of the retention',
    },
  },
  'src/lib/sdk/events/tick-times.ts': {
    'schedule: since defaults to now': {
      text: 'if (since === undefined)',
      replacement: 'if (since === undefined) return Date.now(); if (false)',
      guarantee: 'A schedule without `since` is rejected',
    },
  },
  'src/lib/sdk/events/schedule.ts': {
    'schedule: a tick is appended an hour early': {
      text: 'if (at > Date.now())',
      replacement: 'if (at > Date.now() + 3_600_000)',
      guarantee: 'A new schedule begins after `since`, and appends no tick early',
    },
    'schedule: all missed ticks are appended by default': {
      text: "missed = 'latest',",
      replacement: "missed = 'all',",
      guarantee: 'After downtime only the newest missed tick is appended',
    },
    "schedule: missed: 'all' is ignored": {
      text: "this.#appendsAll = missed === 'all';",
      replacement: 'this.#appendsAll = false;',
      guarantee: "With `missed: 'all'` each missed tick is appended, in order",
    },
    'schedule: an outage ends the schedule': {
      text: 'return error instanceof NoAnswerError;',
      replacement: 'return false;',
      guarantee: 'A schedule outlasts an outage, and warns once',
    },
    'schedule: a full log ends the schedule': {
      text: 'error.status >= 500',
      replacement: 'error.status === 503',
      guarantee: 'A schedule outlasts a full log',
    },
    'schedule: a trimmed tick counts as missed': {
      text: 'await this.#skipTrimmed(state, trimmedTime);',
      guarantee: 'A tick that retention has removed is not repeated',
    },
    'schedule: since is no fallback': {
      text: '(state)) this.#fallback = this.#since;',
      replacement: '(state)) this.#fallback = Date.now();',
      guarantee: 'With `since`, a downtime below half the retention misses no tick',
    },
    'schedule: all clocks agree': {
      text: 'trimmedTime + skewMs',
      replacement: 'trimmedTime',
      guarantee: 'With `since`, clocks that differ repeat no trimmed tick',
    },
    'schedule: since allows for skew despite a retained tick': {
      text: 'hasTick ? 0 : computeSkewMs(',
      replacement: 'computeSkewMs(',
      guarantee: 'With `since`, a schedule continues from a retained tick',
    },
    'schedule: since takes any conflict for its tick': {
      text: 'await this.#backOff(error);',
      replacement:
        'if (error instanceof ConflictError) this.#noteTick(at); await this.#backOff(error);',
      guarantee: "With `since`, a result with the schedule's tag loses no tick",
    },
    'schedule: a wait ends without a last read': {
      text: 'at - LAST_READ_MS : at',
      replacement: 'at : at',
      guarantee: 'A trim of older messages skips no tick of a running schedule',
    },
    'schedule: since skips silently': {
      text: 'if (!isOrdinaryStart)',
      replacement: 'if (false)',
      guarantee: 'Skipping a tick that is younger than the retention causes a warning',
    },
    'schedule: a retained tick overrides since': {
      text: 'Math.max(newest, this.#since)',
      replacement: 'newest',
      guarantee: 'No tick at or before `since` is appended',
    },
  },
};
