/**
 * Workers that share the messages of two consumers. A worker appends a result under the delivery's
 * idempotency key, and then acknowledges. Until the run is closing, workers also crash before or
 * after the append, hang beyond the ack timeout, and fail, which leads to dead letters.
 */
import type { Dice } from '../../lib/support.ts';
import { waitFor } from '../../support/wait.ts';
import type { Consumer, Delivery } from '../history.ts';
import { type CallOptions, call, type JsonResponse, sleep } from '../http.ts';
import { waitOrFail } from '../quiescence.ts';
import type { Workload } from './workload.ts';
import { append, isImpossible } from './writers.ts';

const CONSUMERS: readonly Consumer['settings'][] = [
  { tags: [['job']], orderBy: 'order:', holdRetention: true },
  { tags: [['job', 'paid'], ['account:1']], orderBy: null, holdRetention: false },
];
const LIMITS = { ackTimeoutMs: 500, maxAttempts: 2 };
const WORKERS_PER_CONSUMER = 3;

/** A delivery that a worker has not settled yet. */
interface Job {
  readonly id: string;
  readonly idempotencyKey: string;
  readonly delivery: Delivery;
}

/** The finished and the failed jobs that a worker reports with its next pull. */
interface Report {
  readonly ack: Job[];
  readonly nack: Job[];
}

/** One consumer, its workers, and an operator who retries its dead letters. */
export class WorkerPool {
  readonly #run: Workload;
  readonly #consumer: Consumer;
  #isDrained = false;

  private constructor(run: Workload, consumer: Consumer) {
    this.#run = run;
    this.#consumer = consumer;
  }

  /** Creates the consumers, and returns a pool for each. */
  static async createAll(run: Workload, dice: Dice): Promise<WorkerPool[]> {
    const pools: WorkerPool[] = [];
    for (const settings of CONSUMERS) {
      const name = settings.orderBy === null ? 'unordered' : 'ordered';
      const consumer = { name, settings, deliveries: [], retried: 0, skipped: 0 };
      run.history.consumers.push(consumer);
      const pool = new WorkerPool(run, consumer);
      await waitFor(`the consumer ${name}`, () => pool.#create(dice));
      pools.push(pool);
    }
    return pools;
  }

  /** Runs the workers and the operator until the consumer is drained or the run ends. */
  async work(newDice: (index: number) => Dice): Promise<void> {
    const workers = Array.from({ length: WORKERS_PER_CONSUMER }, (_, index) =>
      this.#pullInLoop(newDice(index + 1)),
    );
    await Promise.all([...workers, this.#retryDeadLetters(newDice(0))]);
  }

  /** Waits until no message is unfinished, and stops the workers. Call once all appends have ended. */
  async drain(dice: Dice): Promise<void> {
    let last: JsonResponse['body'];
    const isDrained = async () => {
      last = (await this.#call('', {}, dice))?.body;
      return last?.backlog === 0 && last.inFlight === 0 && last.dead === 0;
    };
    await waitOrFail('stuck consumer', isDrained, () => last);
    this.#consumer.skipped = last.skipped;
    this.#isDrained = true;
  }

  get #isOver(): boolean {
    return this.#isDrained || this.#run.isOver;
  }

  async #pullInLoop(dice: Dice): Promise<void> {
    let report: Report = { ack: [], nack: [] };
    while (!this.#isOver) {
      const jobs = await this.#pull(report, dice);
      if (jobs === null) await sleep(dice.integer(10, 200));
      else report = await this.#handle(jobs, dice);
    }
  }

  /** Sends the report and returns new jobs. Null if it must be sent again. */
  async #pull({ ack, nack }: Report, dice: Dice): Promise<Job[] | null> {
    const { now, texts } = this.#run;
    const body = {
      max: dice.integer(1, 8),
      ack: ack.map(({ id }) => id),
      nack: nack.map(({ id }) => ({ id, error: 'failed', retryMs: dice.integer(0, 100) })),
    };
    // A long poll would delay the confirmation of the acks.
    const headers = ack.length > 0 ? {} : { prefer: 'wait=1' };
    const sentAt = now();
    for (const { delivery } of ack) delivery.ackSentAt ??= sentAt;
    const options = { method: 'POST', body, headers, timeoutMs: dice.integer(800, 3000) };
    const response = await this.#call('/pull', options, dice);
    if (response?.status !== 200) return null;
    const at = now();
    for (const { delivery } of ack) delivery.ackedAt = at;
    const jobs: Job[] = [];
    for (const { id, idempotencyKey, seq, message } of response.body.messages) {
      const delivery = { seq, text: texts.get(message) ?? message, sentAt, at };
      this.#consumer.deliveries.push(delivery);
      jobs.push({ id, idempotencyKey, delivery });
    }
    return jobs;
  }

  /** A worker that crashes reports nothing. */
  async #handle(jobs: readonly Job[], dice: Dice): Promise<Report> {
    const happens = (chance: number) =>
      jobs.length > 0 && !this.#run.isClosing && dice.chance(chance);
    const report: Report = { ack: [], nack: [] };
    if (happens(0.03)) return report;
    if (happens(0.04)) await sleep(LIMITS.ackTimeoutMs + dice.integer(-50, 500));
    const handle = async (job: Job) => {
      if (happens(0.1)) report.nack.push(job);
      else if (await this.#appendResult(job, dice)) report.ack.push(job);
    };
    await Promise.all(jobs.map(handle));
    return happens(0.05) ? { ack: [], nack: [] } : report;
  }

  /**
   * Returns whether the log has a result of this job. Each delivery has a different text, so an
   * attempt that loses gets 422.
   */
  async #appendResult({ idempotencyKey: key, delivery }: Job, dice: Dice): Promise<boolean> {
    const run = this.#run;
    while (run.isPaused && !this.#isOver) await sleep(10);
    if (this.#isOver) return false;
    delivery.result = {
      key,
      texts: [`${this.#consumer.name}-${delivery.seq}-${run.history.appends.length}`],
      tags: [['result']],
      isKeyShared: true,
      w: 'majority',
      firstSentAt: run.now(),
      receipts: [],
      outcome: 'open',
    };
    await append(run, delivery.result, dice);
    return !run.isOver;
  }

  async #retryDeadLetters(dice: Dice): Promise<void> {
    while (!this.#isOver) {
      await sleep(dice.integer(100, 600));
      const response = await this.#call('/retry', { method: 'POST', body: {} }, dice);
      if (response?.status === 200) this.#consumer.retried += response.body.retried;
    }
  }

  async #create(dice: Dice): Promise<boolean> {
    const body = { ...this.#consumer.settings, ...LIMITS };
    const response = await this.#call('', { method: 'PUT', body }, dice);
    return response?.status === 200 || response?.status === 201;
  }

  /** Sends a request about the consumer to a random node. Null if there is no response. */
  async #call(path: string, options: CallOptions, dice: Dice): Promise<JsonResponse | null> {
    const { cluster, candidates, history } = this.#run;
    const url = `${cluster.url(dice.pick(candidates))}/consumers/${this.#consumer.name}${path}`;
    const response = await call(url, options).catch(() => null);
    if (response === null) return null;
    const { status, body } = response;
    // Only faults beyond the fault model may lose a consumer.
    if (status === 404 && options.method !== 'PUT' && history.voids.length > 0)
      await this.#create(dice);
    else if (isImpossible(status)) {
      const detail = `HTTP ${status} from ${url}: ${JSON.stringify(body)}`;
      history.findings.push({ name: 'bad response', detail });
    }
    return response;
  }
}
