/** The badges of a consumer, and the description of its rate limits. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { openPage } from '../../../harness/ui/page.ts';
import type { ConsumerStatus } from '../../../src/lib/ui/data/responses.d.ts';

type Figures = Partial<ConsumerStatus>;
type Case = [what: string, figures: Figures, labels: string[]];

const { describeRates, describeWarnings, listBadges } = await openPage({})(
  'views/consumers/consumer-status.js',
);

const HOUR_MS = 3_600_000;
const IDLE = { backlog: 0, inFlight: 0, dead: 0, lagMs: 0 };
const LATE = { backlog: 9, lagMs: HOUR_MS };

function checkBadges(base: Figures, table: Case[]): void {
  for (const [what, figures, labels] of table)
    it(`are "${labels.join(', ')}" ${what}`, () => {
      const badges = listBadges({ ...base, ...figures } as ConsumerStatus);
      assert.deepEqual(
        badges.map(({ label }) => label),
        labels,
      );
    });
}

describe("the badges from a master's status", () => {
  const ready = { ...LATE, readyLagMs: HOUR_MS };
  const abandoned = { ...ready, lastPullAgoMs: HOUR_MS };
  // biome-ignore format: one case per line
  checkBadges({ ...IDLE, readyLagMs: 0, lastPullAgoMs: 0, retrying: 0, rateLimited: false }, [
    ['10 s after the last pull', { ...ready, lastPullAgoMs: 10_000 }, ['no workers']],
    ['just after the last pull', { backlog: 1, readyLagMs: 9999, lastPullAgoMs: 9999 }, ['waiting']],
    ['without workers and without messages', { lastPullAgoMs: HOUR_MS }, ['idle']],
    ['without workers during a pause', { ...LATE, lastPullAgoMs: HOUR_MS, paused: true }, ['paused']],
    ['while all workers are in long handlers', { ...abandoned, inFlight: 4 }, ['behind']],
    ['while only failed messages are late', { ...LATE, retrying: 2 }, ['2 failing']],
    ['if all three apply', { ...abandoned, dead: 1, retrying: 2 }, ['no workers', '1 dead letter', '2 failing']],
    ['during a wait for maxPerMinute', { ...ready, rateLimited: true, maxPerMinute: 60 }, ['rate limited']],
    ['if the workers are slower than maxPerMinute', { ...ready, maxPerMinute: 60 }, ['behind']],
    ['if one key is limited, and the others lack workers', { ...abandoned, rateLimited: true }, ['no workers']],
    ['if one key is limited, and the workers are slow', { ...ready, rateLimited: true, maxPerMinute: 0 }, ['behind', 'rate limited']],
    ['if a limited consumer is paused', { ...LATE, rateLimited: true, paused: true }, ['paused']],
    ['just below half of the retention', { backlog: 55, retentionUsed: 0.499 }, ['waiting']],
    ['at half of the retention', { dead: 1, retentionUsed: 0.5 }, ['will drop a message', '1 dead letter']],
    ['before a hold begins', { retentionUsed: 0.99, retentionWaits: true }, ['will hold the log']],
    ['during a hold', { retentionUsed: 1, retentionWaits: true }, ['holds the log']],
  ]);
});

describe('the badges from a status without a ready lag', () => {
  checkBadges(IDLE, [
    ['for a late backlog', LATE, ['behind']],
    ['for the lag of a dead letter', { dead: 1, lagMs: HOUR_MS }, ['1 dead letter']],
    ['for a new backlog with a limit', { backlog: 9, maxPerMinute: 60 }, ['waiting']],
  ]);
});

describe('the warning about retention', () => {
  const table: [figures: Figures, expected: RegExp][] = [
    [{ retentionUsed: 0.999 }, /used 99% .* dropped at 100%/],
    [{ retentionUsed: 2 }, /used 200% .* dropped by the next trim/],
    [
      { retentionUsed: 0.57, retentionWaits: true },
      /used 57% .* will hold the log.*RETAIN_MS does not wait/,
    ],
    [{ retentionUsed: 1, retentionWaits: true, holdRetention: true }, /appends are rejected\.$/],
  ];
  for (const [figures, expected] of table)
    it(`matches ${expected}`, () => {
      assert.match(describeWarnings({ skipped: 0, ...figures } as ConsumerStatus), expected);
    });
});

describe('the description of rate limits', () => {
  // biome-ignore format: one case per line
  const table: [what: string, figures: Figures, expected: string][] = [
    ['omits a limit of 0', { maxPerMinute: 0, maxPerKeyPerMinute: 6 }, 'At most 6/min per key'],
    ['has both limits', { maxPerMinute: 1200, maxPerKeyPerMinute: 6 }, 'At most 1,200/min, and 6/min per key'],
  ];
  for (const [what, figures, expected] of table)
    it(what, () => assert.equal(describeRates(figures as ConsumerStatus), expected));
});
