/** Bugs that break the guarantees of rate limits. `rate-bugs.ts` has those for the simulator. */
import type { FeatureBugs } from './mutant.ts';

export const RATE_LIMIT_BUGS: FeatureBugs = {
  'src/lib/server/consumers/delivery/rate-limits.ts': {
    'rate limit: the rate is tenfold': {
      text: '60_000 / perMinute',
      replacement: '6000 / perMinute',
      guarantee: 'Deliveries stay within `maxPerMinute`, and a backlog uses 90 % of it',
    },
    'rate limit: the rate is halved': {
      text: '60_000 / perMinute',
      replacement: '120_000 / perMinute',
      guarantee: 'Deliveries stay within `maxPerMinute`, and a backlog uses 90 % of it',
    },
    'rate limit: deliveries come in bursts': {
      text: 'if (at <= now) return true;',
      replacement: 'if (at <= now + 1000) return true;',
      guarantee: 'A new consumer starts at once, and its deliveries are evenly spaced',
    },
    'rate limit: a minute of idle time is saved up': {
      text: 'maxPerMinute), now - SLACK_MS)',
      replacement: 'maxPerMinute), this.#lastSlot === NEVER ? now : now - 60_000)',
      guarantee: 'Idle time is not saved up',
    },
    'rate limit: the rate of a key is tenfold': {
      text: 'this.#state.settings.maxPerKeyPerMinute',
      replacement: '10 * this.#state.settings.maxPerKeyPerMinute',
      guarantee: '`maxPerKeyPerMinute` limits each order key, while other keys continue',
    },
    'rate limit: messages without a key wait like a key': {
      text: 'if (key === undefined) return NEVER;',
      replacement: "key ??= '';",
      guarantee: 'Messages without an order key have no limit per key',
    },
    'rate limit: a takeover takes no slot': {
      text: 'this.#lastSlot = inheritedSlot;',
      replacement: 'this.#lastSlot = NEVER;',
      guarantee: 'A new master waits for one interval',
    },
  },
  'src/lib/server/consumers/consumer.ts': {
    'rate limit: a change does not end the current wait': {
      text: 'this.rates.cancelWait();',
      guarantee: 'A changed limit applies at once',
    },
    'rate limit: only first attempts take a slot': {
      text: 'this.rates.record(key, now);',
      replacement: 'if (attempt === 1) this.rates.record(key, now);',
      guarantee: 'A retry counts toward a limit, and waiting costs no attempt',
    },
  },
  'src/lib/sdk/client/consume/prefetch-policy.ts': {
    'rate limit: a worker prefetches': {
      text: '!isPaced &&',
      guarantee: 'A worker prefetches nothing from a consumer that has a limit',
    },
  },
};
