/** The master, the workers and the observations of one scenario. */
import assert from 'node:assert/strict';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { clientOf } from '../../../harness/sdk/client/support.ts';
import type { CommandRun } from '../../../harness/support/command.ts';
import { newDirectory } from '../../../harness/support/directory.ts';
import type { RunningNode } from '../../../harness/support/nodes/local.ts';
import { NEVER_MS } from '../../../harness/support/time.ts';
import { waitFor } from '../../../harness/support/wait.ts';
import type { ConsumerInfo, ReplicatedLogClient } from '../../../src/client.ts';
import type { Adapter, Behaviour, WorkerSettings } from './adapter.ts';

/** The name of the consumer. */
export const JOBS = 'jobs';
/** The tag of the messages that a scenario appends. */
export const JOB_TAG = 'job';

export class Fixture {
  readonly t: TestContext;
  readonly master: RunningNode;
  readonly url: string;
  readonly client: ReplicatedLogClient;
  readonly #adapter: Adapter;
  readonly #settings: WorkerSettings;
  readonly #notes: string;

  constructor(
    t: TestContext,
    adapter: Adapter,
    master: RunningNode,
    settings: WorkerSettings = {},
  ) {
    this.t = t;
    this.master = master;
    this.url = master.url;
    this.client = clientOf([master], { signal: t.signal, onRetry: () => {} });
    this.#adapter = adapter;
    this.#settings = { ackTimeoutMs: NEVER_MS, ...settings };
    this.#notes = join(newDirectory(t), 'notes');
    writeFileSync(this.#notes, '');
  }

  /** The seqs for which a handler has started, in that order. */
  get started(): number[] {
    return readFileSync(this.#notes, 'utf8').split('\n').filter(Boolean).map(Number);
  }

  async append(messages: readonly Behaviour[]): Promise<void> {
    if (messages.length > 0) await this.client.append(messages, { tags: [JOB_TAG] });
  }

  /** Lets the handlers of `late-result` finish, until `holdResults`. */
  allowResults(): void {
    writeFileSync(`${this.#notes}.go`, '');
  }

  holdResults(): void {
    rmSync(`${this.#notes}.go`);
  }

  /** Starts a worker with the scenario's settings and these. */
  start(settings: WorkerSettings = {}, url = this.url): CommandRun {
    return this.#adapter.start(this.t, url, { ...this.#settings, ...settings }, this.#notes);
  }

  /** Stops a worker gracefully, and returns its warnings. */
  async stop(worker: CommandRun): Promise<string> {
    worker.child.kill('SIGTERM');
    await worker.succeeded();
    return worker.errors;
  }

  /**
   * Runs a worker until every message is finished or dead, restarts it whenever it exits, and returns
   * the warnings of the last one.
   */
  async drain(settings: WorkerSettings = {}): Promise<string> {
    const { maxAttempts = 5 } = { ...this.#settings, ...settings };
    for (let restarts = 0; restarts <= maxAttempts; restarts += 1) {
      const startedBefore = this.started.length;
      const worker = this.start(settings);
      const hasExited = () => (worker.child.exitCode ?? worker.child.signalCode) !== null;
      // A worker that has started a handler also handles SIGTERM.
      const isDone = async () => this.started.length > startedBefore && (await this.isDrained());
      await waitFor('a drained consumer or an exit', async () => hasExited() || (await isDone()));
      if (!hasExited()) {
        worker.child.kill('SIGTERM');
        return (await worker.ended).errors;
      }
      await this.expireDeliveries();
      if (await this.isDrained()) return worker.errors;
    }
    return assert.fail(`the worker has exited more than ${maxAttempts} times`);
  }

  async isDrained(): Promise<boolean> {
    const info = await this.client.consumer(JOBS).catch(() => null);
    return info?.backlog === 0 && info.inFlight === 0;
  }

  /** Waits until the consumer exists, and its status has these values. */
  async waitForStatus(expected: Partial<ConsumerInfo>): Promise<void> {
    await waitFor(`the status ${JSON.stringify(expected)}`, async () => {
      const info = await this.client.consumer(JOBS).catch(() => null);
      return info !== null && isDeepStrictEqual(info, { ...info, ...expected });
    });
  }

  /** Makes all deliveries time out now, so that no scenario needs a short ack timeout for that. */
  async expireDeliveries(): Promise<void> {
    const { tags, maxAttempts, holdRetention } = await this.client.consumer(JOBS);
    const settings = { tags: tags ?? undefined, maxAttempts, holdRetention, ackTimeoutMs: 1 };
    await this.client.createConsumer(JOBS, settings);
    await waitFor('the timeouts', async () => (await this.client.consumer(JOBS)).inFlight === 0);
  }

  /** The seq and the number of attempts of each dead letter. */
  async listDead(): Promise<[seq: number, attempts: number][]> {
    return (await this.client.deadLetters(JOBS)).map(({ seq, attempt }) => [seq, attempt]);
  }

  /** The messages of the log from this seq on. */
  async read(from: number): Promise<readonly string[]> {
    return (await this.client.read({ from })).messages;
  }
}
