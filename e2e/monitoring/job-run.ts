/**
 * A real node with a steady load of jobs, driven in steps. Each step moves the node's clocks, appends
 * and works off a batch, and records a scrape. So the speed of the machine does not change the result.
 */
import assert from 'node:assert/strict';
import { appendFileSync, writeFileSync } from 'node:fs';
import type { TestContext } from 'node:test';
import { AlertRecorder } from '../../harness/deploy/alert-recorder.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import { append, type HasUrl, request } from '../../harness/support/http/client.ts';
import { ConsumerAt, idsOf } from '../../harness/support/http/consumers.ts';
import { type Environment, processes } from '../../harness/support/nodes/processes.ts';
import { waitFor } from '../../harness/support/wait.ts';

/** Each of the retention settings keeps the jobs of this many steps. */
export const PERIOD_STEPS = 30;
const STEP_HOURS = (45 * 24) / PERIOD_STEPS;
const STEP_JOBS = 10;
const PERIOD_JOBS = PERIOD_STEPS * STEP_JOBS;
/** A message counts as its letters plus this. */
const OVERHEAD_BYTES = 7;
const YEAR_MS = 365 * 24 * 3_600_000;
const PRELOAD_URL = new URL('../../harness/monitoring/stepped-machine.mjs', import.meta.url).href;

export const RETENTION_SETTINGS = ['RETAIN_MS', 'RETAIN_BYTES', 'RETAIN_MESSAGES'] as const;

interface RunOptions {
  /** The counted size of the jobs of one retention period. */
  readonly periodBytes: number;
  readonly retention?: (typeof RETENTION_SETTINGS)[number];
  readonly environment?: Environment;
  readonly holdRetention?: boolean;
  /** Whether the worker snoozes the first job for a year. */
  readonly hasStuckJob?: boolean;
}

export class JobRun {
  readonly recorder: AlertRecorder;
  /** The first step with a 507, and the first with a skipped job. */
  rejectedAt: number | null = null;
  skippedAt: number | null = null;
  readonly #options: RunOptions;
  readonly #master: HasUrl;
  readonly #consumer: ConsumerAt;
  readonly #clockFile: string;
  #length = 0;

  static async start(t: TestContext, options: RunOptions): Promise<JobRun> {
    const { periodBytes, retention, environment, holdRetention = false } = options;
    const limits = {
      RETAIN_MS: '45d',
      RETAIN_BYTES: `${periodBytes}B`,
      RETAIN_MESSAGES: PERIOD_JOBS,
    };
    const clockFile = `${newDirectory(t)}/clock`;
    writeFileSync(clockFile, '');
    const master = await processes.startRecovered(t, [], {
      ...environment,
      ...(retention && { RETAIN_MS: 0, [retention]: limits[retention] }),
      TEST_CLOCK_FILE: clockFile,
      NODE_OPTIONS: `--import ${PRELOAD_URL}`,
    });
    const run = new JobRun(t, options, master, clockFile);
    await run.#consumer.create({ holdRetention });
    return run;
  }

  private constructor(t: TestContext, options: RunOptions, master: HasUrl, clockFile: string) {
    this.recorder = new AlertRecorder(t);
    this.#options = options;
    this.#master = master;
    this.#consumer = new ConsumerAt(master);
    this.#clockFile = clockFile;
  }

  /** Runs this many retention periods. */
  async advance(periods: number): Promise<void> {
    for (let step = 0; step < periods * PERIOD_STEPS; step += 1) {
      appendFileSync(this.#clockFile, Buffer.alloc(STEP_HOURS));
      await this.#appendJobs();
      await this.#work();
      await this.#runRetention();
      await this.#waitForTrim();
      if ((await this.#consumer.get()).body.skipped > 0) this.skippedAt ??= this.recorder.count;
      await this.recorder.scrape(this.#master);
    }
  }

  async #appendJobs(): Promise<void> {
    const job = 'x'.repeat(Math.ceil(this.#options.periodBytes / PERIOD_JOBS) - OVERHEAD_BYTES);
    const { status } = await append(this.#master, { messages: Array(STEP_JOBS).fill(job) });
    assert(status === 201 || status === 507, `an append returned ${status}`);
    if (status === 507) this.rejectedAt ??= this.recorder.count;
    else this.#length += STEP_JOBS;
  }

  async #work(): Promise<void> {
    for (let jobs = await this.#consumer.take({ max: STEP_JOBS }); jobs.length > 0;) {
      const stuck = jobs.filter(({ seq }) => this.#options.hasStuckJob && seq === 1);
      jobs = await this.#consumer.take({
        ack: idsOf(jobs.filter((job) => !stuck.includes(job))),
        snooze: stuck.map(({ id }) => ({ id, retryMs: YEAR_MS })),
        max: STEP_JOBS,
      });
    }
  }

  /**
   * A trim of nothing runs a retention pass. The node's timers do not follow its clocks, so a fast step could
   * otherwise end without a sample of its jobs' age.
   */
  async #runRetention(): Promise<void> {
    const { status } = await request(`${this.#master.url}/messages?before=1`, { method: 'DELETE' });
    assert.equal(status, 200);
  }

  /** Retention may be one step behind, because it samples the ages of messages. */
  async #waitForTrim(): Promise<void> {
    const { retention, holdRetention, hasStuckJob } = this.#options;
    const seq = this.#length - PERIOD_JOBS - STEP_JOBS;
    const isHeld = hasStuckJob && (holdRetention || retention !== 'RETAIN_MS');
    if (seq < 1 || retention === undefined || isHeld) return;
    await waitFor(`seq ${seq} to be trimmed`, async () => {
      await this.#runRetention();
      return (await request(`${this.#master.url}/messages/${seq}`)).status === 410;
    });
  }
}
