/** Clients of the baseline and of the current version, which append, tail and consume until the test checks the result. */
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { BASELINE } from '../../../harness/releases/history.ts';
import { importLibraries } from '../../../harness/releases/libraries.ts';
import { RecordedTail } from '../../../harness/sdk/client/support.ts';
import { type HasUrl, messages, request } from '../../../harness/support/http/client.ts';
import { waitFor } from '../../../harness/support/wait.ts';
import { ReplicatedLogClient } from '../../../src/client.ts';

/** Keeps the load from using a whole core while a test waits for an election. */
const PAUSE_MS = 20;
const JOB_TAG = 'job';

const formatResult = (job: string) => `result of ${job}`;

/** Appends keyed batches of jobs one after the other, tails the log, and is a worker of the shared consumer. */
class Application {
  /** The jobs whose appends have been acknowledged, in order. */
  readonly acked: string[] = [];
  readonly client: ReplicatedLogClient;
  readonly tail: RecordedTail;
  readonly name: string;
  /** The number of deliveries to this worker. */
  handled = 0;
  error: unknown;
  #isAppending = true;
  readonly #appending: Promise<void>;

  constructor(
    t: TestContext,
    name: string,
    Client: typeof ReplicatedLogClient,
    nodes: readonly string[],
  ) {
    const end = new AbortController();
    const keepError = (error: unknown) => {
      if (!end.signal.aborted) this.error ??= error;
    };
    this.name = name;
    this.client = new Client({
      nodes,
      timeoutMs: 1000,
      backoffMaxMs: 200,
      onRetry() {},
      signal: end.signal,
    });
    this.tail = new RecordedTail(t, this.client, { from: 1, readConcern: 'majority' });
    this.#appending = this.#appendBatches().catch(keepError);
    this.#consume(end.signal).catch(keepError);
    t.after(() => end.abort());
  }

  appendBatch(batch: number) {
    const tags = [JOB_TAG, `order:${batch % 5}`];
    return this.client.append(this.#listJobs(batch), {
      w: 'majority',
      key: `${this.name} ${batch}`,
      tags,
    });
  }

  /** Resolves when the last append has been acknowledged. */
  stopAppending(): Promise<void> {
    this.#isAppending = false;
    return this.#appending;
  }

  #listJobs(batch: number): string[] {
    return [1, 2].map((index) => `${this.name} ${batch}.${index}`);
  }

  async #appendBatches(): Promise<void> {
    for (let batch = 1; this.#isAppending; batch += 1) {
      await this.appendBatch(batch);
      this.acked.push(...this.#listJobs(batch));
      await sleep(PAUSE_MS);
    }
  }

  async #consume(signal: AbortSignal): Promise<void> {
    // A delivery that is lost with its master returns after the ack timeout.
    const options = {
      tags: [JOB_TAG],
      ackTimeoutMs: 1000,
      maxAttempts: 1000,
      concurrency: 16,
      signal,
    };
    await this.client.consume('mailer', options, ({ message }) => {
      this.handled += 1;
      return { message: formatResult(message), tags: [] };
    });
  }
}

export class Load {
  readonly #applications: readonly [Application, Application];

  private constructor(applications: readonly [Application, Application]) {
    this.#applications = applications;
  }

  static async start(t: TestContext, nodes: readonly string[]): Promise<Load> {
    const { client } = await importLibraries(BASELINE);
    const load = new Load([
      new Application(t, 'baseline', client.ReplicatedLogClient, nodes),
      new Application(t, 'current', ReplicatedLogClient, nodes),
    ]);
    await load.waitForProgress();
    return load;
  }

  /** Waits until each client has appended and consumed more jobs, and has tailed their results. */
  async waitForProgress(): Promise<void> {
    const waits = this.#applications.map(async (application) => {
      const { name, acked, handled } = application;
      const enough = acked.length + 10;
      await this.#waitFor(`appends of the ${name} client`, () => acked.length >= enough);
      await this.#waitFor(`a job of the ${name} worker`, () => application.handled > handled);
      await this.#waitForResults(application, acked.slice(0, enough));
    });
    await Promise.all(waits);
  }

  /** Ends the appends, and checks that each node and each tail has every job and its result exactly once. */
  async assertNothingLostOrRepeated(nodes: readonly HasUrl[]): Promise<void> {
    const applications = this.#applications;
    await Promise.all(applications.map((one) => one.stopAppending()));
    const jobs = applications.flatMap(({ acked }) => acked);
    for (const one of applications) await this.#waitForResults(one, jobs);
    const log = listTailed(applications[0]);
    assert.deepEqual(log.toSorted(), [...jobs, ...jobs.map(formatResult)].sort());

    for (const one of applications) {
      assert.deepEqual(listTailed(one), log);
      assert.deepEqual(
        log.filter((text) => text.startsWith(one.name)),
        one.acked,
      );
      assert.equal((await one.appendBatch(1)).isDuplicate, true, 'the first key is still known');
      await this.#waitFor('the acks of all jobs', async () => {
        const { backlog, inFlight, dead } = await one.client.consumer('mailer');
        return backlog + inFlight + dead === 0;
      });
    }
    const tagged = log.filter((text) => jobs.includes(text));
    for (const node of nodes) {
      await waitFor(
        `${node.url} to catch up`,
        async () => (await messages(node)).length >= log.length,
      );
      assert.deepEqual(await messages(node), log);
      assert.deepEqual((await request(`${node.url}/messages?tags=${JOB_TAG}`)).body, tagged);
    }
  }

  #waitForResults(application: Application, jobs: readonly string[]): Promise<void> {
    return this.#waitFor(`the results in the ${application.name} tail`, () => {
      const tailed = new Set(listTailed(application));
      return jobs.every((job) => tailed.has(formatResult(job)));
    });
  }

  /** Fails with the error of a client, instead of a timeout. */
  async #waitFor(what: string, isDone: () => boolean | Promise<boolean>): Promise<void> {
    await waitFor(what, () => {
      for (const { error, tail } of this.#applications) assert.ifError(error ?? tail.error);
      return isDone();
    });
  }
}

function listTailed({ tail }: Application): string[] {
  return tail.entries.map(({ message }) => message);
}
