/**
 * Runs docs/operate/production.md for twelve compressed retention periods: its node, its backup
 * script and its worker, from the tarball and beside a real Postgres.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, it, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { AlertRecorder } from '../../harness/deploy/alert-recorder.ts';
import { withoutPromtool } from '../../harness/deploy/promtool.ts';
import { copyProject } from '../../harness/deploy/tarball.ts';
import { ROOT, readSection } from '../../harness/manual/pages.ts';
import {
  findBlock,
  growToThree,
  Machine,
  SERVICE_MS_MAX,
} from '../../harness/manual/production-machine.ts';
import { CommandRun } from '../../harness/support/command.ts';
import { skipWithoutPostgres, startPostgres } from '../../harness/support/postgres.ts';
import { range } from '../../harness/support/range.ts';
import { DEADLINE_MS, explainWith, waitFor } from '../../harness/support/wait.ts';
import { ReplicatedLogClient } from '../../src/client.ts';
import { SteppedClock } from './stepped-clock.mjs';

const PERIODS = 12;
const PERIOD_MS = 8000;
/** Each step has a job for each tenant, and a scrape. */
const STEPS_PER_PERIOD = 20;
const STEP_MS = PERIOD_MS / STEPS_PER_PERIOD;
/** A backup for each compressed day would take a whole core. */
const STEPS_PER_BACKUP = 5;
/** The next step waits while the results are more steps behind than this. */
const LAG_STEPS_MAX = 4;
/** The default exceeds the compressed retention, which would drop the jobs of a lost response. */
const ACK_TIMEOUT_MS = 3000;
const FAILING = 'gone';
const HEALTHY = range(1, 7).map((index) => `tenant-${index}`);
const TENANTS = [FAILING, ...HEALTHY];
const JOB_BYTES = 4000;
/** What one period adds to the log, without the overhead. */
const PERIOD_BYTES = STEPS_PER_PERIOD * TENANTS.length * JOB_BYTES;

const RETENTION_STEP = readSection('docs/operate/production.md', 'Retention, only for jobs');
const [RETAIN_SETTING = '', TRIM_FLAG] = RETENTION_STEP.match(/(?<=add `)[^`]+/gi) ?? [];
const BACKUP_SCRIPT = findBlock('#!/bin/sh').replace(/^replicated-log backup/m, `$& ${TRIM_FLAG}`);

interface Invoice {
  readonly id: number;
  readonly tenant: string;
}

const folder = fs.mkdtempSync(join(tmpdir(), 'production-'));
after(() => fs.rmSync(folder, { recursive: true, maxRetries: 5 }));

function compressTime(machines: readonly Machine[]): SteppedClock {
  const STEP_FILE = join(folder, 'step.json');
  const NODE_OPTIONS = `--import "${join(ROOT, 'e2e/manual/stepped-clock.mjs')}"`;
  for (const machine of machines) {
    machine.set(RETAIN_SETTING);
    assert.equal(machine.settings.RETAIN_MS, '45d');
    machine.serviceEnv = { RETAIN_MS: `${PERIOD_MS}ms`, STEP_FILE, NODE_OPTIONS };
  }
  return new SteppedClock(STEP_FILE);
}

/** The size of a directory's files, without the constant `reserve`. */
function measureBytes(path: string): number {
  const names = fs.readdirSync(path).filter((name) => name !== 'reserve');
  const stats = names.map((name) => fs.statSync(join(path, name), { throwIfNoEntry: false }));
  return stats.reduce((sum, stat) => sum + (stat?.size ?? 0), 0);
}

/** The tenants' webhook endpoints. */
async function startEndpoint(t: TestContext) {
  const server = createServer(({ url = '' }, res) => {
    const [, tenant, , pid] = url.split('/');
    if (tenant === FAILING) return void res.writeHead(endpoint.isFailing ? 500 : 204).end();
    endpoint.workers.add(Number(pid));
    endpoint.onCall(Number(pid));
    // Long enough for a shutdown to begin while the handler runs.
    setTimeout(() => res.writeHead(204).end(), 20);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  const endpoint = {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    isFailing: false,
    workers: new Set<number | undefined>(),
    onCall(_pid: number) {},
  };
  return endpoint;
}

/** Installs the application, and returns a function that starts one of its programs. */
async function installApp(t: TestContext, machine: Machine, variables: NodeJS.ProcessEnv) {
  const project = await copyProject(join(folder, 'app'));
  fs.symlinkSync(join(ROOT, 'node_modules/pg'), join(project, 'node_modules/pg'));
  fs.copyFileSync(join(ROOT, 'e2e/manual/production-app.mjs'), join(project, 'app.js'));
  const options = `ackTimeoutMs: ${ACK_TIMEOUT_MS}, concurrency:`;
  const worker = findBlock('events.work').replace('concurrency:', options);
  fs.writeFileSync(join(project, 'worker.js'), worker);
  return (file: string, ...args: string[]) => {
    const { REPLICATED_LOG_NODES, APPEND_TOKEN } = machine.settings;
    const env = { ...variables, REPLICATED_LOG_NODES, APPEND_TOKEN, NODE_V8_COVERAGE: '' };
    return new CommandRun(t, [process.execPath, join(project, file), ...args], env, SERVICE_MS_MAX);
  };
}

it('runs for twelve retention periods, while an endpoint fails and the node grows to three', {
  skip: skipWithoutPostgres,
  timeout: SERVICE_MS_MAX,
}, async (t) => {
  const machines = await Machine.create(t, folder);
  const [a] = machines;
  await a.complete(findBlock('mkdir'));
  const clock = compressTime(machines);
  clock.grant(DEADLINE_MS);
  a.start();
  const endpoint = await startEndpoint(t);
  const startProgram = await installApp(t, a, {
    DATABASE_URL: (await startPostgres(t)).url,
    ENDPOINT: endpoint.url,
    JOB_BYTES: String(JOB_BYTES),
  });
  await a.waitForHealth();

  const stop = new AbortController();
  t.after(() => stop.abort());
  const token = a.settings.READ_TOKEN as string;
  const log = new ReplicatedLogClient({ nodes: machines.map(({ url }) => url), token });
  const recorder = new AlertRecorder(t, token);
  const results: number[] = [];
  /** The largest size of each directory, in periods of jobs. */
  const peaks = new Map<string, number>();
  /** The number of scrapes before the endpoint failed, and before a job was skipped. */
  const scrapes = { healthy: 0, unskipped: 0 };
  let monitored: readonly Machine[] = [a];

  const firstWorker = startProgram('worker.js');
  const producer = startProgram('app.js', 'produce');
  await waitFor('the consumer', async () => (await log.consumers()).length > 0);
  const beginMs = clock.now();
  const untilPeriod = (count: number) =>
    waitFor(
      `period ${count}`,
      () => {
        stop.signal.throwIfAborted();
        return clock.now() >= beginMs + count * PERIOD_MS;
      },
      SERVICE_MS_MAX,
    );
  let isProducing = true;
  let step = 0;

  const describe = async () => ({
    period: (clock.now() - beginMs) / PERIOD_MS,
    results: results.length,
    errors: [firstWorker.errors, producer.errors],
    consumer: await log.consumer('deliveries'),
  });

  async function runSteps() {
    let backup = Promise.resolve();
    while (isProducing) {
      step += 1;
      clock.grant(STEP_MS);
      producer.child.stdin?.write(`${TENANTS}\n`);
      await Promise.all([monitor(), sleep(STEP_MS, null, { signal: stop.signal })]);
      const due = (step - LAG_STEPS_MAX) * HEALTHY.length;
      await waitFor(`${due} results`, () => results.length >= due).catch(explainWith(describe));
      if (step % STEPS_PER_BACKUP !== 0) continue;
      await backup;
      backup = backUp();
    }
    await backup;
    producer.child.stdin?.end();
  }

  function recordSize(path: string) {
    peaks.set(path, Math.max(peaks.get(path) ?? 0, measureBytes(path) / PERIOD_BYTES));
  }

  async function backUp() {
    assert.equal(await a.complete(BACKUP_SCRIPT), '');
    recordSize(join(a.root, 'mnt/backup/replicated-log'));
  }

  async function monitor() {
    if (monitored.length === 0) return;
    await recorder.scrape(...monitored);
    if (!endpoint.isFailing) scrapes.healthy = recorder.count;
    if ((await log.consumer('deliveries')).skipped === 0) scrapes.unskipped = recorder.count;
    for (const { dataDir } of monitored) recordSize(dataDir);
  }

  async function collectResults() {
    try {
      const options = { tags: ['result'], readConcern: 'majority', signal: stop.signal } as const;
      for await (const { message } of log.tail(options)) {
        const { id, tenant }: Invoice = JSON.parse(message);
        if (tenant !== FAILING) results.push(id);
      }
    } catch (error) {
      if (!stop.signal.aborted) throw error;
    }
  }

  /** Starts a new worker, and stops the first in the middle of a job. */
  async function deploy(): Promise<CommandRun> {
    const worker = startProgram('worker.js');
    await waitFor('a job at the new worker', () => endpoint.workers.has(worker.child.pid));
    const { child } = firstWorker;
    endpoint.onCall = (pid) => pid === child.pid && !child.killed && child.kill();
    await waitFor('a job at the old worker', () => child.killed);
    await firstWorker.succeeded();
    return worker;
  }

  /** Pulls jobs and never settles them, as when a worker's request times out on a stalled machine. */
  async function losePullResponse(): Promise<void> {
    const request = {
      method: 'POST',
      headers: {
        authorization: `Bearer ${a.settings.APPEND_TOKEN}`,
        'content-type': 'application/json',
        prefer: 'wait=1',
      },
      body: JSON.stringify({ max: TENANTS.length }),
      signal: stop.signal,
    };
    await waitFor('a job of a healthy tenant', async () => {
      const response = await fetch(`${a.url}/consumers/deliveries/pull`, request);
      const text = await response.text();
      assert(response.ok || response.status === 503, text);
      return HEALTHY.some((tenant) => text.includes(tenant));
    });
  }

  /** Returns the invoices of the healthy tenants. */
  async function operate(): Promise<number[]> {
    await untilPeriod(2);
    endpoint.isFailing = true;
    await untilPeriod(4);
    // A scrape stands for a minute, and these steps take seconds.
    monitored = [];
    await growToThree(...machines);
    monitored = machines;
    const worker = await deploy();
    await losePullResponse();
    await untilPeriod(PERIODS);
    assert.match(await a.complete(findBlock('replicated-log consumers')), /^deliveries /m);
    isProducing = false;
    const invoices: Invoice[] = JSON.parse(await producer.succeeded());
    const ids = invoices.filter(({ tenant }) => tenant !== FAILING).map(({ id }) => id);
    const last = ids.slice(-HEALTHY.length);
    await waitFor('the last results', () => last.every((id) => results.includes(id)));
    worker.child.kill();
    await worker.succeeded();
    stop.abort();
    return ids;
  }

  const [ids] = await Promise.all([operate(), runSteps(), collectResults()]);
  await Promise.all(machines.map((machine) => machine.stop('SIGKILL')));

  await t.test('gives every job of the other tenants exactly one result', () => {
    assert.equal(ids.length, step * HEALTHY.length);
    assert.deepEqual(results.toSorted(), ids.toSorted());
  });

  await t.test('keeps each disk and the backup below the size of four periods', () => {
    assert.equal(peaks.size, machines.length + 1);
    for (const [path, peak] of peaks) assert(peak > 0.3 && peak < 4, `${path}: ${peak}`);
  });

  await t.test('alerts only for the failure, and before a skip', { skip: withoutPromtool }, () => {
    // The disk is that of the test's machine.
    const alerts = recorder.evaluate().filter(({ name }) => name !== 'ReplicatedLogDiskAlmostFull');
    const details = JSON.stringify({ scrapes, alerts });
    const listFiredBefore = (count: number) =>
      new Set(alerts.filter(({ first }) => first < count).map(({ name }) => name));
    assert.deepEqual(listFiredBefore(scrapes.healthy), new Set(), details);
    assert(listFiredBefore(scrapes.unskipped).has('ReplicatedLogConsumerWillSkip'), details);
    const fired = listFiredBefore(recorder.count);
    // On a slow machine, retention may drop a job before its last attempt.
    fired.delete('ReplicatedLogDeadLetters');
    const expected = ['ReplicatedLogConsumerWillSkip', 'ReplicatedLogConsumerSkipped'];
    assert.deepEqual([...fired], expected, details);
  });
});
