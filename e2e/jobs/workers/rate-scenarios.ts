/** How every kind of worker handles a consumer's rate limits. */
import assert from 'node:assert/strict';
import { waitFor } from '../../../harness/support/wait.ts';
import { JOBS } from './fixture.ts';
import { type RecordedPull, startRecordingProxy } from './recording-proxy.ts';
import { type Scenario, succeed } from './scenarios.ts';

/** The messages have no key, so this limit delays none of them. */
const KEY_LIMIT = { orderBy: 'tenant:', maxPerKeyPerMinute: 1 };

const listSizes = (pulls: readonly RecordedPull[]) => [...new Set(pulls.map(({ max }) => max))];

export const RATE_SCENARIOS: readonly Scenario[] = [
  {
    name: 'sets both rate limits without a warning',
    settings: { ...KEY_LIMIT, maxPerMinute: 60 },
    messages: ['succeed'],
    async run(f) {
      assert.equal(await f.drain(), '');
      await f.waitForStatus({ ...KEY_LIMIT, maxPerMinute: 60 });
    },
  },
  {
    name: 'keeps the rate limits that it omits, and reports each once',
    settings: { orderBy: 'tenant:' },
    messages: ['succeed'],
    async run(f) {
      await f.client.createConsumer(JOBS, { ...KEY_LIMIT, maxPerMinute: 60 });
      assert.deepEqual((await f.drain()).match(/limited to \d+/g), [
        'limited to 60',
        'limited to 1',
      ]);
      await f.waitForStatus({ ...KEY_LIMIT, maxPerMinute: 60 });
    },
  },
  {
    name: 'ends both rate limits with 0',
    settings: { orderBy: 'tenant:', maxPerMinute: 0, maxPerKeyPerMinute: 0 },
    messages: succeed(3),
    async run(f) {
      await f.client.createConsumer(JOBS, { ...KEY_LIMIT, maxPerMinute: 1 });
      assert.equal(await f.drain(), '');
      await f.waitForStatus({ maxPerMinute: 0, maxPerKeyPerMinute: 0, acked: 3 });
    },
  },
  {
    name: 'prefetches nothing from a consumer that has a rate limit',
    settings: KEY_LIMIT,
    messages: succeed(20),
    async run(f) {
      const { url, fetches } = await startRecordingProxy(f.t, f.url);
      f.start({}, url);
      await f.waitForStatus({ acked: 20 });
      assert.deepEqual(listSizes(fetches), [1]);
    },
  },
  {
    name: 'stops prefetching when a rate limit is set while it runs',
    settings: { orderBy: 'tenant:' },
    messages: succeed(5),
    async run(f) {
      const { url, fetches } = await startRecordingProxy(f.t, f.url);
      f.start({}, url);
      await f.waitForStatus({ acked: 5 });
      await f.client.createConsumer(JOBS, KEY_LIMIT);
      await f.append(succeed(20));
      await f.waitForStatus({ acked: 25 });
      const firstPaced = fetches.findIndex(({ isPaced }) => isPaced);
      await waitFor('a later pull', () => fetches.length > firstPaced + 1);
      assert.deepEqual(listSizes(fetches.slice(firstPaced + 1)), [1]);
    },
  },
  {
    name: 'waits for maxPerMinute in long polls',
    settings: { maxPerMinute: 1200 },
    messages: succeed(8),
    async run(f) {
      const { url, fetches } = await startRecordingProxy(f.t, f.url);
      f.start({}, url);
      await f.waitForStatus({ acked: 8 });
      assert.deepEqual(
        fetches.slice(1).filter(({ waits }) => !waits),
        [],
      );
    },
  },
];
