/**
 * A cluster with a read replica and an application that keeps running: a producer, workers and a tail. Some
 * jobs are snoozed for a day, and some become dead letters. Each other job appends one result. The
 * consumer and the tags have the names of the guide's shop, so that the guide's commands apply. The log
 * begins full of padding, so retention trims throughout, but does not reach the jobs.
 */
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Delivery, PermanentError, ReplicatedLogClient, Snooze } from '../../src/client.ts';
import { python } from '../python/support.ts';
import { type HasUrl, health, messages, request } from '../support/http/client.ts';
import { TestCluster } from '../support/nodes/checked-cluster.ts';
import { LOCAL, type Member, type Members } from '../support/nodes/local.ts';
import { FAST, SHORT_ELECTION_TIMEOUT } from '../support/nodes/timeouts.ts';
import { explainWith, waitFor } from '../support/wait.ts';

export const FIXED = ['master', 's1', 's2'];
export const ELECTED = ['a', 'b', 'c'];
export const CONSUMER = 'mailer';
export const TYPES = ['order-paid', 'order-reminded'];
export const DAY_MS = 86_400_000;
const KINDS = ['work', 'work', 'snooze', 'work', 'fail'];
const PADDING = 'padding'.padEnd(1000);
const PADDING_COUNT = 1500;
const RETAIN_BYTES = PADDING.length * PADDING_COUNT;
const withoutPadding = (texts: Iterable<string>) =>
  `${[...texts].filter((text) => text !== PADDING)}`;
const toFilter = (types: readonly string[]) => types.map((type) => [type]);
const PYTHON_WORKER = `
from replicated_log import PermanentError, Snooze
def handle(job):
    print(job["message"])
    if job["message"].startswith("snooze"): raise Snooze(${DAY_MS})
    if job["message"].startswith("fail"): raise PermanentError("declined")
    return {"message": job["message"], "tags": ["result"]}
Log(*nodes).consume("${CONSUMER}", handle, tags=${JSON.stringify(toFilter(TYPES))}, orderBy="order:")`;

/** A version of the workers' code. */
interface Deployment {
  readonly types?: readonly string[];
  /** Runs first in the handler. It may throw, or return true to acknowledge the job without a result. */
  readonly bug?: (job: Delivery) => boolean;
}

/** The jobs that must have no result, and those that must have two. */
interface Exceptions {
  readonly discarded?: readonly string[];
  readonly repeated?: readonly string[];
}

export class BusyApplication {
  readonly cluster: Members;
  readonly members: Member[];
  readonly reader: Member;
  readonly client: ReplicatedLogClient;
  /** The acknowledged jobs, in order. */
  readonly jobs: string[] = [];
  /** The job of each run of a handler. */
  readonly runs: string[] = [];
  /** The tail's copy of the log, and the reasons of its resets. */
  readonly #tailed = new Map<number, string>();
  readonly resets: string[] = [];
  readonly #t: TestContext;
  readonly #failures: unknown[] = [];
  #abort = new AbortController();
  #stopWorkers = new AbortController();
  #consuming = Promise.resolve();
  #tailing = Promise.resolve();
  #producing = Promise.resolve();
  #isProducing = false;
  /** Workers wait for this before they finish a job. */
  #gate = Promise.resolve();
  /** False in a test copy, whose log has the slow jobs of another application. */
  #hasSlowJobs = false;
  /** By slow job: ends the wait of its first handler. */
  readonly #slowHandlers = new Map<string, () => void>();

  /** Starts no node. `environment` is read at each start of a node. */
  static async create(t: TestContext, ids: readonly string[], environment = {}) {
    const elections = !ids.includes('master');
    const timeouts = { ...FAST, ...(elections && SHORT_ELECTION_TIMEOUT) };
    const cluster = await new TestCluster(t, {
      runtime: LOCAL,
      disks: true,
      elections,
      environment: () => ({
        ...timeouts,
        DEFAULT_W: 'majority',
        RETAIN_BYTES,
        RETAIN_MS: 0,
        ...environment,
      }),
    }).addAll(ids);
    return new BusyApplication(t, cluster, await cluster.add('r', { isReadReplica: true }));
  }

  /** Resolves when the application has jobs in every state. */
  static async start(t: TestContext, ids: readonly string[], environment = {}) {
    const application = await BusyApplication.create(t, ids, environment);
    await application.startMembers();
    await application.reader.start();
    await waitUntilReady(application.reader);
    for (let count = 0; count < PADDING_COUNT; count += 500)
      await application.client.append(Array(500).fill(PADDING));
    application.startClients();
    await application.work();
    return application;
  }

  private constructor(t: TestContext, cluster: Members, reader: Member) {
    this.#t = t;
    this.cluster = cluster;
    this.reader = reader;
    this.members = cluster.others(reader);
    this.client = this.#connect(this.members, t.signal);
    t.after(() => this.#abort.abort());
  }

  #connect(nodes: readonly HasUrl[], signal: AbortSignal): ReplicatedLogClient {
    const timing = { backoffMaxMs: 100, tailCheckMs: 100, onRetry: () => {} };
    return new ReplicatedLogClient({ nodes: nodes.map(({ url }) => url), signal, ...timing });
  }

  async startMembers(members = this.members): Promise<void> {
    await Promise.all(members.map((member) => member.start()));
    await Promise.all(members.map(waitUntilReady));
  }

  async loseMembers(members = this.members): Promise<void> {
    await Promise.all(members.filter(({ isRunning }) => isRunning).map((member) => member.kill()));
    for (const member of members) member.wipe();
  }

  startClients(): void {
    this.#abort = new AbortController();
    const { signal } = this.#abort;
    this.#producing = this.#watch(this.#produce(this.#connect(this.members, signal)));
    this.#tailing = this.#watch(this.#tail(this.#connect([this.reader, ...this.members], signal)));
    this.startWorkers();
  }

  #watch(task: Promise<void>): Promise<void> {
    const { signal } = this.#abort;
    return task.catch((error) => {
      if (!signal.aborted) this.#failures.push(error);
    });
  }

  startWorkers(deployment: Deployment = {}): void {
    this.#stopWorkers = new AbortController();
    const client = this.#connect(this.members, this.#abort.signal);
    this.#consuming = this.#watch(this.#consume(client, deployment));
  }

  /** Unlike `stopClients`, lets the running handlers finish. */
  stopWorkers(): Promise<void> {
    this.#stopWorkers.abort();
    return this.#consuming;
  }

  async deploy(deployment?: Deployment): Promise<void> {
    await this.stopWorkers();
    this.startWorkers(deployment);
  }

  startPythonWorker() {
    return python(this.#t, this.members, PYTHON_WORKER);
  }

  async stopClients(): Promise<void> {
    await this.#stopProducer();
    this.#abort.abort();
    this.#finishSlowJobs();
    await Promise.all([this.#consuming, this.#tailing]);
  }

  #stopProducer(): Promise<void> {
    this.#isProducing = false;
    return this.#producing;
  }

  async #produce(client: ReplicatedLogClient): Promise<void> {
    for (this.#isProducing = true; this.#isProducing; await sleep(20)) {
      await this.addJob(KINDS[this.jobs.length % KINDS.length] as string, { client });
    }
  }

  /** By default a job has an order of its own, so that no other job blocks it. */
  async addJob(kind: string, { order = '', type = 'order-paid', client = this.client } = {}) {
    const id = crypto.randomUUID();
    const job = `${kind} ${id}`;
    await client.append(job, { tags: ['job', type, `order:${order || id}`] });
    this.jobs.push(job);
    return job;
  }

  /** Resolves when a handler has begun a job that it finishes only in `accountFor` or `stopClients`. */
  async startSlowJob(): Promise<string> {
    this.#hasSlowJobs = true;
    const job = await this.addJob('work slow');
    await waitFor('the slow handler', () => this.#slowHandlers.has(job));
    return job;
  }

  #finishSlowJobs(): void {
    for (const finish of this.#slowHandlers.values()) finish();
  }

  #consume(client: ReplicatedLogClient, { types = TYPES, bug }: Deployment): Promise<void> {
    const settings = {
      tags: toFilter(types),
      orderBy: 'order:',
      // The nodes share this process, and a busy machine stalls it for seconds.
      ackTimeoutMs: 10_000,
      maxAttempts: 100,
    };
    const quiet = { onError: () => {}, onExpired: () => {}, onWarning: () => {} };
    const options = { ...settings, ...quiet, concurrency: 6, signal: this.#stopWorkers.signal };
    return client.consume(CONSUMER, options, async (job) => {
      const { message, tags } = job;
      this.runs.push(message);
      const isSlow = this.#hasSlowJobs && message.startsWith('work slow');
      if (isSlow && !this.#slowHandlers.has(message))
        await new Promise<void>((finish) => this.#slowHandlers.set(message, finish));
      await this.#gate;
      if (!types.some((type) => tags?.includes(type))) this.#failures.push(`unknown type: ${tags}`);
      if (bug?.(job)) return null;
      if (message.startsWith('snooze')) throw new Snooze(DAY_MS);
      if (message.startsWith('fail')) throw new PermanentError('declined');
      return { message, tags: ['result'] };
    });
  }

  async #tail(client: ReplicatedLogClient): Promise<void> {
    const tailed = this.#tailed;
    tailed.clear();
    const onReset = ({ from, reason }: { from: number; reason: string }) => {
      // The tail may fall behind in the padding.
      if (reason !== 'trimmed') this.resets.push(reason);
      for (const seq of tailed.keys()) if (seq >= from) tailed.delete(seq);
    };
    for await (const { seq, message } of client.tail({ onReset })) tailed.set(seq, message);
  }

  /** Waits until the workers have handled some more jobs. */
  async work(): Promise<void> {
    const target = this.runs.length + 2 * KINDS.length;
    await waitFor(
      'the workers to handle jobs',
      () => this.runs.length >= target || this.#failures[0],
    );
    assert.deepEqual(this.#failures, []);
  }

  /** Runs `step` while jobs are in flight and others wait. */
  async withBacklog<Result>(step: () => Promise<Result>): Promise<Result> {
    let open = () => {};
    this.#gate = new Promise((resolve) => {
      open = resolve;
    });
    const target = this.jobs.length + 2 * KINDS.length;
    await waitFor('a backlog', () => this.jobs.length >= target);
    return step().finally(open);
  }

  /**
   * Ends the application. Asserts that the log has each `expected` job, and that each job in the log has
   * exactly one result, is snoozed or is a dead letter.
   */
  async accountFor(
    expected: readonly string[],
    { discarded = [], repeated = [] }: Exceptions = {},
  ): Promise<void> {
    const { client } = this;
    const resumedAt = this.jobs.length + 1;
    this.#finishSlowJobs();
    await this.work();
    await this.#stopProducer();
    const read = async (tag: string) =>
      (await client.read({ tags: [tag], readConcern: 'linearizable' })).messages;
    const jobs = await read('job');
    const lost = [...expected, ...this.jobs.slice(resumedAt)].filter((job) => !jobs.includes(job));
    assert.deepEqual([lost, new Set(jobs).size], [[], jobs.length]);
    const listKind = (kind: string) => jobs.filter((job) => job.startsWith(kind));
    const snoozed = listKind('snooze').length;
    const describe = async () => ({
      snoozed,
      failed: listKind('fail').length,
      runs: this.runs.length,
      failures: this.#failures.map(String),
      consumer: await client.consumer(CONSUMER),
    });
    await waitFor('only snoozes and dead letters to be left', async () => {
      const { backlog, delayed, inFlight, dead } = await client.consumer(CONSUMER);
      return (
        `${[backlog, delayed, inFlight, dead]}` ===
        `${[snoozed, snoozed, 0, listKind('fail').length]}`
      );
    }).catch(explainWith(describe));
    const results = await read('result');
    const finished = listKind('work').filter((job) => !discarded.includes(job));
    assert.deepEqual(results.sort(), [...finished, ...repeated].sort());
    // A trim waits for the consumers' next checkpoint, and a short test can end before it.
    const log = await waitFor('retention to trim the log', async () => {
      const page = await client.read({ readConcern: 'linearizable' });
      return page.start > 1 && page;
    });
    const all = withoutPadding(log.messages);
    for (const node of this.cluster.awake)
      await waitFor(
        `${node.id} to have the log`,
        async () => withoutPadding(await messages(node)) === all,
      );
    await waitFor('the tail to have the log', () => withoutPadding(this.#tailed.values()) === all);
    await this.stopClients();
    assert.deepEqual(this.#failures, []);
  }
}

export async function waitUntilReady({ url }: HasUrl): Promise<void> {
  await waitFor(`${url} to be ready`, async () => (await request(`${url}/readyz`)).status === 200);
}

/** Waits until a node reports that it has a different log, and then follows its advice. */
export async function replaceSurvivor(node: Member): Promise<void> {
  const { reason } = await waitFor(
    `${node.id} to log the mismatch`,
    () => node.process.events('log-mismatch')[0],
  );
  assert.match(String(reason), /has a different log.*start it empty/);
  await waitFor(`${node.id} to report the mismatch`, async () => {
    const { status, body } = await request(`${node.url}/readyz`);
    assert.equal(status, 503);
    const report = await health(node);
    return body.detail === reason && (report.stale ?? report).reason === reason;
  });
  assert.equal((await request(`${node.url}/health`)).headers.get('log-mismatch'), 'node');
  await node.kill();
  node.wipe();
  await node.start();
  await waitUntilReady(node);
}
