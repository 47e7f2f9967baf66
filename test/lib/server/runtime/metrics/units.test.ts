/** Each metric has the unit that its name states: a known input gives a value within two bounds. */
import assert from 'node:assert/strict';
import { createHistogram } from 'node:perf_hooks';
import { describe, it, type TestContext } from 'node:test';
import {
  type Range,
  scrape,
  selectValue,
} from '../../../../../harness/monitoring/metric-checks.ts';
import { NodeHarness } from '../../../../../harness/server/core/node-harness.ts';
import { quickDisk } from '../../../../../harness/server/storage/sealed-support.ts';
import { append, using } from '../../../../../harness/server/storage/support.ts';
import { newDirectory } from '../../../../../harness/support/directory.ts';
import {
  health,
  mustAppend,
  request,
  setFaults,
  waitForLength,
} from '../../../../../harness/support/http/client.ts';
import { ConsumerAt } from '../../../../../harness/support/http/consumers.ts';
import { kill, startCluster, startRecovered } from '../../../../../harness/support/nodes/local.ts';
import { waitFor } from '../../../../../harness/support/wait.ts';
import { DiskGauge } from '../../../../../src/lib/server/runtime/disk/disk-gauge.ts';
import {
  PAUSE_MIN_MS,
  REPAIR_POLL_MS,
  Scrubber,
} from '../../../../../src/lib/server/runtime/disk/scrubber.ts';
import { Logger } from '../../../../../src/lib/server/runtime/logging/logger.ts';
import {
  LoopDelay,
  RESOLUTION_MS,
} from '../../../../../src/lib/server/runtime/metrics/loop-delay.ts';
import { MasterCounts } from '../../../../../src/lib/server/runtime/metrics/master-counts.ts';
import {
  METRIC_NAMES,
  type NodeView,
  renderMetrics,
} from '../../../../../src/lib/server/runtime/metrics/metrics.ts';

/** The last words, before any `_total`, of metrics without a unit. Any other metric needs a case. */
const UNITLESS_WORDS = [
  'appends attempts available clients elections entries frames handovers letters messages',
  'reads required segments settings epoch length start',
  'full info known limited only paused refused retention role stale status stopped',
].flatMap((words) => words.split(' '));
/** Nodes round some times to whole ms. */
const ROUNDING_SECONDS = 0.002;
const DAY_SECONDS = 86_400;

/** Asserts the values on a page of metrics. */
type Expect<Name extends string> = (
  page: string,
  expected: Partial<Record<Name, number | Range>>,
) => void;

/** The metrics of all cases, including those that a name pattern skips. */
const checkedMetrics = new Set<string>();

/** Defines a test, which fails unless it checks each of these series against bounds that imply a unit. */
function defineCase<Name extends string>(
  title: string,
  selectors: Record<Name, string>,
  run: (t: TestContext, expect: Expect<Name>) => void | Promise<void>,
): void {
  for (const selector of Object.values<string>(selectors))
    checkedMetrics.add(selector.replace(/(_sum|_bucket)?(\{.*)?$/, ''));
  it(title, async (t) => {
    const unchecked = new Set(Object.keys(selectors));
    await run(t, (page, expected) => {
      for (const [name, bounds] of Object.entries(expected) as [Name, number | Range][]) {
        const [min, max] = typeof bounds === 'number' ? [bounds, bounds] : bounds;
        const value = selectValue(page, selectors[name]);
        assert(
          min <= value && value <= max,
          `${selectors[name]} is ${value}; expected ${min} to ${max}`,
        );
        if (min > 0 && max < 1000 * min) unchecked.delete(name);
      }
    });
    assert.deepEqual([...unchecked], [], 'these series could have any unit; give each two bounds');
  });
}

/**
 * Returns a function that moves the wall clock and the monotonic clock of in-process nodes forward.
 * The clocks keep running, so the upper bound of a duration is measured with `startStopwatch`.
 */
function mockClocks(
  t: TestContext,
  clocks: { now(): number }[] = [Date, performance],
): (seconds: number) => void {
  let offsetMs = 0;
  for (const clock of clocks) {
    const now = clock.now.bind(clock);
    t.mock.method(clock, 'now', () => now() + offsetMs);
  }
  return (seconds) => {
    offsetMs += seconds * 1000;
  };
}

/** Returns a function that gives the range from `minSeconds` to the time since this call. */
function startStopwatch(): (minSeconds: number) => Range {
  const startedAt = performance.now();
  return (minSeconds) => [
    minSeconds - ROUNDING_SECONDS,
    (performance.now() - startedAt) / 1000 + ROUNDING_SECONDS,
  ];
}

function createMonitor() {
  return Object.assign(createHistogram(), { enable: () => true });
}

/** Renders the metrics of a member, for inputs that an in-process node lacks or that a test cannot set there. */
function renderWith(view: Partial<NodeView>): string {
  return renderMetrics({
    nodeId: 'b',
    node: new NodeHarness().node,
    delay: new LoopDelay(createMonitor()),
    counts: new MasterCounts([]),
    scrubber: null,
    space: null,
    isDiskFull: false,
    validity: null,
    tokensFile: null,
    isStale: false,
    lastBackupAt: null,
    differentSettings: [],
    now: 0,
    ...view,
  });
}

describe('the metrics use', () => {
  defineCase(
    'seconds for the ages of a consumer, and a ratio for its retention',
    {
      oldest: 'replicated_log_consumer_oldest_unfinished_seconds',
      lag: 'replicated_log_consumer_lag_seconds',
      readyLag: 'replicated_log_consumer_ready_lag_seconds',
      pullAge: 'replicated_log_consumer_last_pull_age_seconds',
      used: 'replicated_log_consumer_retention_used_ratio',
    },
    async (t, expect) => {
      const advance = mockClocks(t);
      const master = await startRecovered(t, [], { RETAIN_MESSAGES: 100, RETAIN_MS: 0 });
      const measure = startStopwatch();
      const mailer = await new ConsumerAt(master).create();
      await mustAppend(master, { messages: Array(26).fill('job') });
      await mailer.take({ max: 0 });
      advance(90);
      const page = await scrape(master);
      const age = measure(90);
      expect(page, { oldest: age, lag: age, readyLag: age, pullAge: age, used: 0.25 });
    },
  );

  defineCase(
    'seconds for the lag of a secondary, and for the append that waits for it',
    {
      lag: 'replicated_log_secondary_lag_seconds',
      wait: 'replicated_log_oldest_wait_seconds',
      duration: 'replicated_log_append_duration_seconds_sum{w="2"}',
    },
    async (t, expect) => {
      const advance = mockClocks(t);
      const { master, s1 } = await startCluster(t, { count: 1 });
      await setFaults(s1, { errorRate: 1 });
      const measure = startStopwatch();
      const appended = mustAppend(master, { message: 'a', w: 2 });
      await waitForLength([master], 1);
      advance(5);
      expect(await scrape(master), { lag: measure(5), wait: measure(5) });
      await setFaults(s1, { errorRate: 0 });
      await appended;
      expect(await scrape(master), { duration: measure(5) });
    },
  );

  defineCase(
    'seconds for the lag of an Unhealthy secondary',
    { lag: 'replicated_log_secondary_lag_seconds' },
    async (t, expect) => {
      const advance = mockClocks(t);
      const measure = startStopwatch();
      const { master, s1 } = await startCluster(t, { count: 1 });
      await kill(s1);
      await waitFor(
        's1 to be Unhealthy',
        async () => (await health(master)).secondaries[0].status === 'Unhealthy',
      );
      advance(90);
      expect(await scrape(master), { lag: measure(90) });
    },
  );

  defineCase(
    "seconds for the log's time ahead of the clock",
    { ahead: 'replicated_log_time_ahead_seconds' },
    async (t, expect) => {
      const advance = mockClocks(t, [Date]);
      const master = await startRecovered(t, []);
      advance(900);
      await mustAppend(master, { message: 'a' });
      advance(-900);
      expect(await scrape(master), { ahead: [600, 900] });
    },
  );

  defineCase(
    'seconds for the buckets of append durations',
    {
      upTo25Ms: 'replicated_log_append_duration_seconds_bucket{le="0.025"}',
      upTo50Ms: 'replicated_log_append_duration_seconds_bucket{le="0.05"}',
      upTo60S: 'replicated_log_append_duration_seconds_bucket{le="60"}',
      sum: 'replicated_log_append_duration_seconds_sum',
    },
    (_, expect) => {
      const counts = new MasterCounts([]);
      for (const ms of [20, 40, 40_000, 90_000]) counts.ended(1, 'acked', ms, 2);
      const { node, now } = new NodeHarness().elected();
      expect(renderWith({ node, now, counts }), {
        upTo25Ms: 2,
        upTo50Ms: 4,
        upTo60S: 6,
        sum: 260.12,
      });
    },
  );

  defineCase(
    'seconds for the time without a master',
    { time: 'replicated_log_without_master_seconds_total' },
    (_, expect) => {
      const { node } = new NodeHarness().tick(0);
      expect(renderWith({ node, now: 90_000 }), { time: 90 });
    },
  );

  defineCase(
    'seconds for the delay of the event loop',
    {
      median: 'nodejs_eventloop_delay_seconds{quantile="0.5"}',
      sum: 'nodejs_eventloop_delay_seconds_sum',
    },
    (_, expect) => {
      const monitor = createMonitor();
      for (const delayMs of [100, 500, 900]) monitor.record((RESOLUTION_MS + delayMs) * 1e6);
      expect(renderWith({ delay: new LoopDelay(monitor) }), {
        median: [0.499, 0.501],
        sum: [1.498, 1.502],
      });
    },
  );

  defineCase(
    'seconds and bytes for the process',
    {
      cpu: 'process_cpu_seconds_total',
      memory: 'process_resident_memory_bytes',
      start: 'process_start_time_seconds',
    },
    (t, expect) => {
      t.mock.method(process, 'cpuUsage', () => ({ user: 2_000_000, system: 500_000 }));
      t.mock.method(process.memoryUsage, 'rss', () => 50_000_000);
      // The metric is derived from two other clocks.
      const start = performance.timeOrigin / 1000;
      expect(renderWith({}), { cpu: 2.5, memory: 50_000_000, start: [start - 60, start + 60] });
    },
  );

  defineCase(
    'Unix seconds for the last backup',
    { backup: 'replicated_log_last_backup_timestamp_seconds' },
    async (t, expect) => {
      const master = await startRecovered(t, []);
      const before = Date.now() / 1000;
      await request(`${master.url}/backup`);
      expect(await scrape(master), { backup: [before, Date.now() / 1000] });
    },
  );

  defineCase(
    'Unix seconds for the validity of the certificate',
    {
      start: 'replicated_log_certificate_start_timestamp_seconds',
      expiry: 'replicated_log_certificate_expiry_timestamp_seconds',
    },
    (_, expect) => {
      const validity = { fromMs: Date.parse('2030-01-01'), toMs: Date.parse('2030-01-02') };
      expect(renderWith({ validity }), {
        start: 1_893_456_000,
        expiry: 1_893_456_000 + DAY_SECONDS,
      });
    },
  );

  defineCase(
    'bytes, not characters, for the log and its replication',
    {
      size: 'replicated_log_size_bytes',
      limit: 'replicated_log_size_limit_bytes',
      trimmed: 'replicated_log_trimmed_bytes_total',
      sent: 'replicated_log_replication_sent_bytes_total',
    },
    async (t, expect) => {
      const { master } = await startCluster(t, { count: 1, master: { MAX_LOG_BYTES: '1MiB' } });
      await mustAppend(master, { messages: Array(3).fill('ä'.repeat(50_000)), w: 2 });
      await request(`${master.url}/messages?before=2`, { method: 'DELETE' });
      // A message counts as its JSON text plus 5 bytes.
      expect(await scrape(master), {
        size: 2 * 100_007,
        trimmed: 100_007,
        limit: 2 ** 20,
        sent: [300_000, 305_000],
      });
    },
  );

  defineCase(
    'bytes, not blocks, for the disk and its scrub',
    {
      size: 'replicated_log_disk_size_bytes',
      free: 'replicated_log_disk_free_bytes',
      scrubbed: 'replicated_log_scrubbed_bytes_total',
    },
    async (t, expect) => {
      const path = newDirectory(t);
      const stats = { blocks: 1000, bfree: 300, bavail: 300, bsize: 4096 };
      const space = await new DiskGauge(path, async () => stats).read();
      const options = { segmentBytes: 100_000, disk: quickDisk() };
      await using(path, options, ({ replica }) => {
        for (const message of ['x'.repeat(100_000), 'unsealed']) append(replica, [message]);
      });
      await using(path, options, async ({ storage }) => {
        const scrubber = new Scrubber(storage.repairer, {
          core: new NodeHarness().node,
          caller: { token: null },
          sources: async () => [],
          logger: new Logger('b', 'error', 'json'),
          stopping: t.signal,
          // One pass, and no repair.
          pause: async (ms) => ms < PAUSE_MIN_MS && ms !== REPAIR_POLL_MS,
        });
        await scrubber.start();
        expect(renderWith({ scrubber, space }), {
          size: 1000 * 4096,
          free: 300 * 4096,
          scrubbed: [100_000, 101_000],
        });
      });
    },
  );

  it('no unit that lacks a case in this file', () => {
    const isUnitless = (name: string) =>
      !/_(seconds|ms|bytes|ratio|percent)_/.test(name) &&
      UNITLESS_WORDS.some((word) => name.replace(/_total$/, '').endsWith(`_${word}`));
    const withUnit = Object.values(METRIC_NAMES)
      .flat()
      .filter((name) => !isUnitless(name));
    assert.deepEqual([...checkedMetrics].sort(), withUnit.sort());
  });
});
