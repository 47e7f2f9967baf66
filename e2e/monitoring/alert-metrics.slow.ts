/**
 * Each series that an alert uses has the right value in two different states of real nodes. The tests
 * of the alert rules use invented samples, so they would not notice a constant metric.
 */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { describe, it, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { parse } from 'yaml';
import { backUp, newBackupPath } from '../../harness/backup/support.ts';
import { APPLICATION_METRIC } from '../../harness/deploy/promtool.ts';
import { textOf } from '../../harness/manual/pages.ts';
import { atLeast, MetricChecks } from '../../harness/monitoring/metric-checks.ts';
import { fill } from '../../harness/server/storage/large-log-support.ts';
import { runCommand } from '../../harness/support/command.ts';
import {
  damageEntry,
  indexedSegments,
  SMALL_SEGMENTS,
} from '../../harness/support/disk/segment-files.ts';
import { newTmpfs, withoutTmpfs } from '../../harness/support/disk/tmpfs.ts';
import { Authority } from '../../harness/support/http/certificates.ts';
import {
  append,
  assertStatus,
  frameOf,
  mustAppend,
  replicate,
  request,
  setFaults,
} from '../../harness/support/http/client.ts';
import { ConsumerAt, idsOf, LONG_POLL } from '../../harness/support/http/consumers.ts';
import {
  kill,
  newDiskCluster,
  startCluster,
  startElected,
  startMembers,
  startRecovered,
  startSecondary,
} from '../../harness/support/nodes/local.ts';
import { SMALL_DISK } from '../../harness/support/nodes/node-process.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { SHORT_HEARTBEAT_TIMEOUT } from '../../harness/support/nodes/timeouts.ts';
import { bearer, TestTokensFile } from '../../harness/support/tokens-file.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { DEAD_MAX } from '../../src/lib/protocol/consumers/limits.ts';

const MIB = 2 ** 20;
const HOUR_MS = 3_600_000;
/** An age in seconds. */
const GROWN = atLeast(0.1);
/** A node derives its start time from two clocks. */
const CLOCK_ERROR_SECONDS = 0.2;
/** The parts of a PromQL expression that contain names, but no selector. */
const NOT_SELECTORS =
  /\b(?:\w+ by|\w+ without|on|ignoring) *\([^)]*\)|\b(?:and|or|unless|offset|bool)\b|\w+ *\(|\s"\w*"/g;

/** The selectors of all cases, including those that a name pattern skips. */
const checkedSelectors = new Set<string>();

/** Defines a test, which fails unless it checks each of these series in two states. */
function defineCase<Name extends string>(
  title: string,
  selectors: Record<Name, string>,
  run: (t: TestContext, metrics: MetricChecks<Name>) => Promise<void>,
  skip: string | false = false,
): void {
  for (const selector of Object.values<string>(selectors)) checkedSelectors.add(selector);
  it(title, { skip }, async (t) => {
    const metrics = new MetricChecks(selectors);
    await run(t, metrics);
    metrics.assertTwoStates();
  });
}

function dropLabels(selector: string): string {
  return selector.replace(/\{.*/, '');
}

/** The selectors in the rules, except for the series that Prometheus or the application creates. */
function listAlertSelectors(): string[] {
  const groups: { rules: { expr: string; record?: string }[] }[] = parse(
    textOf('deploy/prometheus-alerts.yml'),
  ).groups;
  const rules = groups.flatMap((group) => group.rules);
  const notOfNodes = ['up', APPLICATION_METRIC, ...rules.map(({ record }) => record)];
  return rules
    .flatMap(
      ({ expr }) => expr.replaceAll(NOT_SELECTORS, ' ').match(/\b[a-z][\w:]*(?:\{.*?\})?/g) ?? [],
    )
    .filter((selector) => !notOfNodes.includes(dropLabels(selector)));
}

describe('the metrics of the alerts', { concurrency: 4 }, () => {
  defineCase(
    'report a leadership transfer, a failed transfer and a lost master',
    {
      isMaster: 'replicated_log_info{role="master"}',
      masterKnown: 'replicated_log_master_known',
      won: 'replicated_log_elections_total{result="won"}',
      done: 'replicated_log_handovers_total{result="done"}',
      failed: 'replicated_log_handovers_total{result="failed"}',
    },
    async (t, metrics) => {
      const [members, old, target, other] = await startElected(t);
      const won = await metrics.readBaseline(target, 'won');
      await metrics.expect(old, { isMaster: 1, done: 0 });
      await metrics.expect(target, { isMaster: null, masterKnown: 1, failed: 0 });
      await members.changeMaster(target);
      await metrics.until(old, { isMaster: null, done: 1 });
      await metrics.until(target, { isMaster: 1, won: won + 1 });

      await members.waitUntilHealthy();
      await Promise.all([old.kill(), other.kill()]);
      await assertStatus('503 handover-failed', members.handOver(target));
      await metrics.expect(target, { done: 0, failed: 1 });
      await target.kill();
      await other.start();
      await metrics.expect(other, { masterKnown: 0 });
    },
  );

  defineCase(
    'report a damaged segment and its repair',
    {
      damaged: 'replicated_log_damaged_entries',
      repaired: 'replicated_log_repaired_segments_total',
    },
    async (t, metrics) => {
      const cluster = processes.newDiskCluster(t, SMALL_SEGMENTS);
      const first = await cluster.start('s1');
      const master = await cluster.startRecovered();
      await fill(master, 600);
      const [segment] = await indexedSegments(cluster.directory('s1'), 2);
      assert(segment !== undefined);
      await metrics.expect(first, { damaged: 0, repaired: 0 });
      await kill(master, first);

      damageEntry(segment, 100);
      const s1 = await cluster.start('s1');
      const { from, to } = await assertStatus('503 log-damaged', request(`${s1.url}/messages/100`));
      await metrics.expect(s1, { damaged: to - from + 1, repaired: 0 });
      await cluster.startRecovered();
      await metrics.until(s1, { damaged: 0, repaired: 1 });
    },
  );

  defineCase(
    'report a secondary as stale once it has lost its master',
    { stale: 'replicated_log_stale' },
    async (t, metrics) => {
      const { master, s1 } = await startCluster(t, { count: 1, master: SHORT_HEARTBEAT_TIMEOUT });
      await metrics.until(s1, { stale: 0 });
      await kill(master);
      await metrics.until(s1, { stale: 1 });
    },
  );

  defineCase(
    'report the start time of a process, and a stall of its event loop',
    {
      startTime: 'process_start_time_seconds',
      delay: 'nodejs_eventloop_delay_seconds{quantile="0.99"}',
    },
    async (t, metrics) => {
      const start = async () => {
        const before = Date.now() / 1000;
        const node = await processes.startSecondary(t);
        await metrics.expect(node, {
          startTime: [before - CLOCK_ERROR_SECONDS, Date.now() / 1000],
        });
        return node;
      };
      const node = await start();
      const stallSeconds = (await metrics.readBaseline(node, 'delay')) + 0.25;
      // A single stall may be less than 1 % of the samples.
      await waitFor('the delay to grow', async () => {
        node.pause();
        await sleep(stallSeconds * 1000 + 100);
        node.resume();
        return (await metrics.findMismatches(node, { delay: atLeast(stallSeconds) })).length === 0;
      });
      await start();
    },
  );

  defineCase(
    'report a recovery, the quorum and its loss',
    {
      recovering: 'replicated_log_status{status="recovering"}',
      readOnly: 'replicated_log_read_only',
      required: 'replicated_log_quorum_required',
      available: 'replicated_log_quorum_available',
      unhealthy: 'replicated_log_secondary_status{status="Unhealthy"}',
    },
    async (t, metrics) => {
      await metrics.expect(await startRecovered(t, []), { required: 1, available: 1 });
      const cluster = await newDiskCluster(t).addAll(['s1']);
      const master = await cluster.start('master');
      await metrics.expect(master, { recovering: 1 });
      const s1 = await cluster.start('s1');
      await metrics.until(master, {
        recovering: 0,
        readOnly: 0,
        required: 2,
        available: 2,
        unhealthy: 0,
      });
      await kill(s1);
      await metrics.until(master, {
        recovering: 0,
        readOnly: 1,
        required: 2,
        available: 1,
        unhealthy: 1,
      });
    },
  );

  defineCase(
    'report the lag of a secondary, and the append that waits for it',
    {
      lagEntries: 'replicated_log_secondary_lag_entries',
      lag: 'replicated_log_secondary_lag_seconds',
      wait: 'replicated_log_oldest_wait_seconds',
    },
    async (t, metrics) => {
      const { master, s1 } = await startCluster(t, { count: 1 });
      await setFaults(s1, { errorRate: 1 });
      const appended = mustAppend(master, { messages: ['a', 'b'], w: 2 });
      await metrics.until(master, { lagEntries: 2, lag: GROWN, wait: GROWN });
      await setFaults(s1, { errorRate: 0 });
      await appended;
      await metrics.until(master, { lagEntries: 0, lag: 0, wait: 0 });
    },
  );

  defineCase(
    'count the entries that a newer epoch truncates',
    { discarded: 'replicated_log_discarded_entries_total' },
    async (t, metrics) => {
      const node = await startSecondary(t);
      await replicate(node, [frameOf(1, 'a', 'b', 'c')]);
      await metrics.expect(node, { discarded: 0 });
      await replicate(node, [
        {
          ...frameOf(2, 'x'),
          epoch: 2,
          epochs: [
            [1, 1],
            [2, 2],
          ],
        },
      ]);
      await metrics.expect(node, { discarded: 2 });
    },
  );

  defineCase(
    'report a pull age of 0 while a worker waits, which grows once it has stopped',
    {
      pullAge: 'replicated_log_consumer_last_pull_age_seconds',
      readyLag: 'replicated_log_consumer_ready_lag_seconds',
      lag: 'replicated_log_consumer_lag_seconds',
    },
    async (t, metrics) => {
      const master = await startRecovered(t, []);
      const mailer = await new ConsumerAt(master).create();
      const pulled = mailer.take({}, LONG_POLL);
      await metrics.until(master, { pullAge: 0, readyLag: 0, lag: 0 });
      await mustAppend(master, { message: 'taken' });
      await pulled;
      await metrics.until(master, { readyLag: 0, lag: GROWN });
      await mustAppend(master, { message: 'ready' });
      await metrics.until(master, { readyLag: GROWN });
      await metrics.expect(master, { pullAge: GROWN });
    },
  );

  defineCase(
    'count an extension as a pull, and end a delivery of a dead worker without one',
    {
      pullAge: 'replicated_log_consumer_last_pull_age_seconds',
      inFlight: 'replicated_log_consumer_in_flight_messages',
    },
    async (t, metrics) => {
      const master = await startRecovered(t, []);
      const mailer = await new ConsumerAt(master).create({ ackTimeoutMs: HOUR_MS });
      await mustAppend(master, { message: 'job' });
      const extend = idsOf(await mailer.take());
      const pulledAt = performance.now();
      await waitFor('a second to pass', () => performance.now() > pulledAt + 1000);
      // No test takes 1000 s, so an age in ms fails.
      await metrics.expect(master, { pullAge: [0.99, 900], inFlight: 1 });
      await waitFor('an extension to reset the age', async () => {
        await mailer.take({ extend, max: 0 });
        return (await metrics.findMismatches(master, { pullAge: [0, 0.9] })).length === 0;
      });
      await mailer.create({ ackTimeoutMs: 1 });
      await metrics.until(master, { inFlight: 0 });
    },
  );

  defineCase(
    'report the time of the last backup, also of one that finds nothing new',
    { backup: 'replicated_log_last_backup_timestamp_seconds' },
    async (t, metrics) => {
      const { master, s1 } = await startCluster(t, { count: 1 });
      await mustAppend(master, { message: 'a' });
      await metrics.expect(master, { backup: null });
      const path = newBackupPath(t);
      for (const added of [1, 0]) {
        const before = Date.now() / 1000;
        assert.equal((await backUp(t, [master, s1], path)).added, added);
        await metrics.expect(master, { backup: [before, Date.now() / 1000] });
      }
      await metrics.expect(s1, { backup: null });
    },
  );

  defineCase(
    'count the messages of a consumer in each state, and report its pause',
    {
      backlog: 'replicated_log_consumer_backlog_messages',
      inFlight: 'replicated_log_consumer_in_flight_messages',
      delayed: 'replicated_log_consumer_delayed_messages',
      skipped: 'replicated_log_consumer_skipped_messages_total',
      paused: 'replicated_log_consumer_paused',
    },
    async (t, metrics) => {
      const master = await startRecovered(t, []);
      const mailer = await new ConsumerAt(master).create();
      await metrics.expect(master, { backlog: 0, inFlight: 0, delayed: 0, skipped: 0, paused: 0 });
      await mustAppend(master, { messages: Array(10).fill('job') });
      await request(`${master.url}/messages?before=3`, { method: 'DELETE' });
      const [id] = idsOf(await mailer.take({ max: 4 }));
      await mailer.take({ snooze: [{ id, retryMs: HOUR_MS }], max: 0 });
      await metrics.until(master, { backlog: 5, inFlight: 3, delayed: 1, skipped: 2, paused: 0 });
      await assertStatus('200 ok', mailer.pause());
      await metrics.expect(master, { paused: 1 });
    },
  );

  defineCase(
    'report a consumer as stopped at 10,000 dead letters',
    { dead: 'replicated_log_consumer_dead_letters', stopped: 'replicated_log_consumer_stopped' },
    async (t, metrics) => {
      const master = await startRecovered(t, []);
      const mailer = await new ConsumerAt(master).create({ maxAttempts: 1, maxInFlight: DEAD_MAX });
      await mustAppend(master, { messages: Array(DEAD_MAX).fill('job') });
      for (let dead = 0; dead < DEAD_MAX;) {
        await metrics.expect(master, { dead, stopped: 0 });
        const nack = (await mailer.take({ max: DEAD_MAX / 2 })).map(({ id }) => ({ id }));
        await mailer.take({ nack, max: 0 });
        dead += nack.length;
      }
      await metrics.expect(master, { dead: DEAD_MAX, stopped: 1 });
    },
  );

  defineCase(
    'report the size of the log and its limit, and a full log until a trim',
    {
      size: 'replicated_log_size_bytes',
      limit: 'replicated_log_size_limit_bytes',
      full: 'replicated_log_full',
    },
    async (t, metrics) => {
      const larger = await startRecovered(t, [], { MAX_LOG_BYTES: MIB });
      await metrics.expect(larger, { size: 0, limit: MIB });
      const master = await startRecovered(t, [], { MAX_LOG_BYTES: 10_000 });
      const message = 'x'.repeat(100);
      await mustAppend(master, { messages: Array(93).fill(message) });
      await assertStatus('507 log-full', append(master, { message }));
      await metrics.expect(master, { size: 93 * 107, limit: 10_000, full: 1 });
      await request(`${master.url}/messages?before=93`, { method: 'DELETE' });
      await metrics.until(master, { size: 107, full: 0 });
    },
  );

  defineCase(
    'report the size of the disk, and the space that other files leave',
    { size: 'replicated_log_disk_size_bytes', free: 'replicated_log_disk_free_bytes' },
    async (t, metrics) => {
      for (const size of [4 * MIB, 8 * MIB]) {
        const disk = newTmpfs(t, size);
        const node = await processes.startSecondary(t, { DATA_DIR: `${disk}/data` });
        await metrics.until(node, { size, free: [size - 1.5 * MIB, size] });
        writeFileSync(`${disk}/other`, Buffer.alloc(2 * MIB));
        await metrics.until(node, { size, free: [size - 3.5 * MIB, size - 2 * MIB] });
      }
    },
    withoutTmpfs,
  );

  defineCase('report a full disk', { full: 'replicated_log_disk_full' }, async (t, metrics) => {
    const master = await processes.newDiskCluster(t).startRecovered({}, SMALL_DISK);
    await metrics.expect(master, { full: 0 });
    const body = { message: 'x'.repeat(20_000) };
    await waitFor('a 507', async () => (await append(master, body)).status === 507);
    await metrics.expect(master, { full: 1 });
  });

  defineCase(
    'report an invalid tokens file, and the version in use',
    { refused: 'replicated_log_tokens_file_refused' },
    async (t, metrics) => {
      const file = new TestTokensFile(t, { prometheus: { role: 'read' } });
      const { url } = await startSecondary(t, file.environment);
      const node = { url, headers: bearer('prometheus') };
      await metrics.expect(node, { refused: 0 });
      file.replace('{');
      await metrics.until(node, { refused: 1 });
      const { body } = await request(`${url}/metrics`, node);
      assert(body.includes(`_refused{version="${file.version}"} 1`));
    },
  );

  defineCase(
    'report the validity of the certificate',
    {
      start: 'replicated_log_certificate_start_timestamp_seconds',
      expiry: 'replicated_log_certificate_expiry_timestamp_seconds',
    },
    async (t, metrics) => {
      const authority = new Authority(t);
      const ca = readFileSync(authority.file);
      for (const days of [1, 90]) {
        const { certFile, keyFile } = authority.issue(`for-${days}`, 'IP:127.0.0.1', days);
        const { validFrom, validTo } = new X509Certificate(readFileSync(certFile));
        const start = Date.parse(validFrom) / 1000;
        const expiry = Date.parse(validTo) / 1000;
        const tls = { TLS_CERT_FILE: certFile, TLS_KEY_FILE: keyFile };
        const { port } = await processes.startSecondary(t, tls);
        await metrics.expect({ url: `https://127.0.0.1:${port}`, ca }, { start, expiry });
        // The next certificate needs a later start, and openssl may read a coarser clock.
        await waitFor('the next second', () => Date.now() / 1000 > start + 1.1);
      }
    },
  );

  defineCase(
    'report the retention that an unfinished message has used, and a hold',
    {
      used: 'replicated_log_consumer_retention_used_ratio',
      holds: 'replicated_log_consumer_holds_retention',
    },
    async (t, metrics) => {
      const master = await startRecovered(t, [], { RETAIN_MESSAGES: 100, RETAIN_MS: 0 });
      await new ConsumerAt(master).create();
      await metrics.expect(master, { used: 0, holds: 0 });
      await mustAppend(master, { messages: Array(60).fill('job') });
      await metrics.until(master, { used: [0.59, 0.6], holds: 1 });
      await mustAppend(master, { messages: Array(90).fill('job') });
      await metrics.until(master, { used: [1.49, 1.5], holds: 1 });
    },
  );

  defineCase(
    'count the settings of a member that differ, except for its tokens',
    { different: 'replicated_log_secondary_different_settings{secondary="c"}' },
    async (t, metrics) => {
      const members = await startMembers(t);
      const master = await members.changeMaster(members.node('a'));
      await metrics.expect(master, { different: 0 });
      await members.node('c').kill();
      await members.start('c', { RETAIN_MS: '45s', DEFAULT_W: 1, API_TOKEN: 'another' });
      await metrics.until(master, { different: 2 });
    },
  );

  defineCase(
    'report and log the time of the log after a clock that was ahead',
    { ahead: 'replicated_log_time_ahead_seconds' },
    async (t, metrics) => {
      const NODE_OPTIONS = `--import=${import.meta.resolve('./jumping-clock.mjs')}`;
      const master = await processes.startRecovered(t, [], { NODE_OPTIONS });
      const isClockAhead = async () => {
        const { headers } = await fetch(`${master.url}/health`);
        return Number(headers.get('node-time')) > Date.now() + HOUR_MS;
      };
      process.kill(master.pid, 'SIGUSR2');
      await waitFor('the clock to jump', isClockAhead);
      await mustAppend(master, { message: 'a' });
      await metrics.expect(master, { ahead: 0 });
      process.kill(master.pid, 'SIGUSR2');
      await metrics.until(master, { ahead: [6000, 7200] });
      await waitFor('the warning', () => master.events('log-time-ahead').length === 1);
      const { logTime } = master.events('log-time-ahead')[0] ?? assert.fail();
      const report = await runCommand(t, [master], ['health']).succeeded();
      assert.match(report, new RegExp(`^warning: .*no new message until ${logTime};`, 'm'));
    },
    process.platform === 'win32' && 'Windows has no SIGUSR2',
  );

  it('each have a case in this file', () => {
    const used = new Set(listAlertSelectors());
    const covered = [...checkedSelectors].flatMap((selector) => [selector, dropLabels(selector)]);
    const withoutCase = [...used].filter((selector) => !covered.includes(selector));
    const withoutAlert = [...checkedSelectors].filter(
      (selector) => !used.has(selector) && !used.has(dropLabels(selector)),
    );
    assert.deepEqual({ withoutCase, withoutAlert }, { withoutCase: [], withoutAlert: [] });
  });
});
