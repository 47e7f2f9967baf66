/**
 * Workers that share the messages of several consumers. A worker appends a result under the delivery's
 * idempotency key, and then acknowledges. Until the run is closing, workers also crash before or
 * after the append, hang beyond the ack timeout, and fail, which leads to dead letters.
 */
import type { Dice } from '../../server/support.ts';
import { waitFor } from '../../support/wait.ts';
import { type Consumer, type Delivery, emptyConsumer } from '../history.ts';
import { type JsonResponse, sleep } from '../http.ts';
import { waitOrFail } from '../quiescence.ts';
import { ConsumerApi, LIMITS } from './consumer-api.ts';
import { ConsumerOperator } from './consumer-operator.ts';
import type { Workload } from './workload.ts';
import { append } from './writers.ts';

/** A consumer with `delayMs`, even 0, is also snoozed, paused and reset. */
const CONSUMERS: Readonly<Record<string, Consumer['settings']>> = {
  ordered: { tags: [['job']], orderBy: 'order:', holdRetention: true },
  unordered: { tags: [['job', 'paid'], ['account:1']], orderBy: null, holdRetention: false },
  'delayed-ordered': {
    tags: [['job', 'paid']],
    orderBy: 'order:',
    holdRetention: true,
    delayMs: 300,
  },
  delayed: { tags: [['order:1']], orderBy: null, holdRetention: false, delayMs: 800 },
  undelayed: { tags: [['order:2']], orderBy: null, holdRetention: true, delayMs: 0 },
};
const WORKERS_PER_CONSUMER = 3;

/** A delivery that a worker has not settled yet. */
interface Job {
  readonly id: string;
  readonly idempotencyKey: string;
  readonly delivery: Delivery;
}

/** The finished, failed and snoozed jobs that a worker reports with its next pull. */
interface Report {
  readonly ack: Job[];
  readonly nack: Job[];
  readonly snooze: Job[];
}

function emptyReport(): Report {
  return { ack: [], nack: [], snooze: [] };
}

/** One consumer, its workers, and an operator, who also retries its dead letters. */
export class WorkerPool {
  readonly #run: Workload;
  readonly #consumer: Consumer;
  readonly #api: ConsumerApi;
  #operator: ConsumerOperator | null = null;
  #isOperating = false;
  #isDrained = false;

  private constructor(run: Workload, consumer: Consumer) {
    this.#run = run;
    this.#consumer = consumer;
    this.#api = new ConsumerApi(run, consumer);
  }

  /** Creates the consumers, and returns a pool for each. */
  static async createAll(run: Workload, dice: Dice): Promise<WorkerPool[]> {
    const pools: WorkerPool[] = [];
    for (const [name, settings] of Object.entries(CONSUMERS)) {
      const consumer = emptyConsumer(name, settings);
      run.history.consumers.push(consumer);
      const pool = new WorkerPool(run, consumer);
      await waitFor(`the consumer ${name}`, () => pool.#api.put(dice));
      pools.push(pool);
    }
    return pools;
  }

  /** Runs the workers and the operator until the consumer is drained or the run ends. */
  async work(newDice: (index: number) => Dice): Promise<void> {
    const workers = Array.from({ length: WORKERS_PER_CONSUMER }, (_, index) =>
      this.#pullInLoop(newDice(index + 1)),
    );
    await Promise.all([
      ...workers,
      this.#retryDeadLetters(newDice(0)),
      this.#operate(newDice(WORKERS_PER_CONSUMER + 1)),
    ]);
  }

  async #operate(dice: Dice): Promise<void> {
    if (!this.#usesDelays) return;
    this.#operator = new ConsumerOperator(this.#run, this.#consumer, this.#api, dice);
    this.#isOperating = true;
    await this.#operator.operate();
    this.#isOperating = false;
  }

  /** Waits until no message is unfinished, and stops the workers. Call once all appends have ended. */
  async drain(dice: Dice): Promise<void> {
    await waitOrFail(
      'stuck operator',
      () => !this.#isOperating,
      () => this.#consumer.strays.at(-1),
    );
    await this.#operator?.resumeIfInDoubt();
    let last: JsonResponse['body'];
    const isDrained = async () => {
      last = (await this.#api.send('', {}, dice))?.body;
      return last?.backlog === 0 && last.inFlight === 0 && last.dead === 0;
    };
    await waitOrFail('stuck consumer', isDrained, () => last);
    this.#consumer.skipped = last.skipped;
    this.#isDrained = true;
  }

  get #usesDelays(): boolean {
    return this.#consumer.settings.delayMs !== undefined;
  }

  get #isOver(): boolean {
    return this.#isDrained || this.#run.isOver;
  }

  async #pullInLoop(dice: Dice): Promise<void> {
    let report = emptyReport();
    while (!this.#isOver) {
      const jobs = await this.#pull(report, dice);
      if (jobs === null) await sleep(dice.integer(10, 200));
      else report = await this.#handle(jobs, dice);
    }
  }

  /** Sends the report and returns new jobs. Null if it must be sent again. */
  async #pull({ ack, nack, snooze }: Report, dice: Dice): Promise<Job[] | null> {
    const { now, texts } = this.#run;
    const body = {
      max: dice.integer(1, 8),
      ack: ack.map(({ id }) => id),
      nack: nack.map(({ id }) => ({
        id,
        error: 'failed',
        retryMs: dice.integer(0, 100),
        permanent: (this.#usesDelays && dice.chance(0.2)) || undefined,
      })),
      snooze: snooze.map(({ id, delivery }) => ({ id, retryMs: delivery.snooze?.retryMs })),
    };
    // A long poll would delay the confirmation of the acks and snoozes.
    const headers = ack.length + snooze.length > 0 ? {} : { prefer: 'wait=1' };
    const sentAt = now();
    for (const { delivery } of ack) delivery.ackSentAt ??= sentAt;
    const options = { method: 'POST', body, headers, timeoutMs: dice.integer(800, 3000) };
    const response = await this.#api.send('/pull', options, dice);
    if (response?.status !== 200) return null;
    const at = now();
    // The master reports a late ack as ignored if its dead letter has been retried since.
    for (const { id, delivery } of ack) {
      if (!response.body.ignored?.includes(id)) delivery.ackedAt = at;
    }
    for (const { id, delivery } of snooze) {
      if (delivery.snooze && !response.body.expired.includes(id)) delivery.snooze.confirmedAt = at;
    }
    const jobs: Job[] = [];
    for (const { id, idempotencyKey, seq, message, time } of response.body.messages) {
      const times = { sentAt, at, time: Date.parse(time), wallTime: Date.now() };
      const delivery = { seq, text: texts.get(message) ?? message, ...times };
      this.#consumer.deliveries.push(delivery);
      jobs.push({ id, idempotencyKey, delivery });
    }
    return jobs;
  }

  /** A worker that crashes reports nothing. */
  async #handle(jobs: readonly Job[], dice: Dice): Promise<Report> {
    const happens = (chance: number) =>
      jobs.length > 0 && !this.#run.isClosing && dice.chance(chance);
    const report = emptyReport();
    if (happens(0.03)) return report;
    if (happens(0.04)) await sleep(LIMITS.ackTimeoutMs + dice.integer(-50, 500));
    const handle = async (job: Job) => {
      if (happens(0.1)) report.nack.push(job);
      else if (this.#usesDelays && happens(0.08)) {
        // Some snoozes are long enough to span a failover.
        const retryMs = dice.integer(0, dice.chance(0.15) ? 3000 : 300);
        job.delivery.snooze = { retryMs, sentAt: this.#run.now() };
        report.snooze.push(job);
      } else if (await this.#appendResult(job, dice)) report.ack.push(job);
    };
    await Promise.all(jobs.map(handle));
    return happens(0.05) ? emptyReport() : report;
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
      const response = await this.#api.send('/retry', { method: 'POST', body: {} }, dice);
      if (response?.status === 200) this.#consumer.retried += response.body.retried;
    }
  }
}
