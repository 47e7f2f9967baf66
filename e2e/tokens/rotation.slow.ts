/** The manual's rotation and a revocation, while services are busy and the master is killed. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { processes } from '../../harness/support/nodes/processes.ts';
import { range } from '../../harness/support/range.ts';
import { type NamedEntry, TestTokensFile } from '../../harness/support/tokens-file.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { ProblemError, ReplicatedLogClient } from '../../src/client.ts';

/** One process of a service. It appends, decides, reads, tails and consumes, and retries no failure itself. */
class Service {
  readonly appended: string[] = [];
  readonly tailed = new Set<string>();
  readonly consumed = new Set<string>();
  readonly errors: unknown[] = [];
  readonly #stopWriting = new AbortController();
  readonly #stopAll = new AbortController();
  readonly #writers: Promise<unknown>;
  readonly #readers: Promise<unknown>;

  /** @param token also the tag of its messages */
  constructor(nodes: readonly string[], token: string) {
    const { signal } = this.#stopAll;
    const log = new ReplicatedLogClient({ nodes, token, signal });
    const tags = [token];
    let count = 0;
    const write = (send: (message: string) => Promise<unknown>) => async () => {
      while (!this.#stopWriting.signal.aborted) {
        const message = `${token} ${count++}`;
        await send(message);
        this.appended.push(message);
        await setTimeout(5);
      }
    };
    const decided = [`decided:${token}`];
    this.#writers = this.#runAll([
      ...range(1, 4).map(() => write((message) => log.append(message, { tags, w: 'majority' }))),
      write(async (message) => {
        const result = { message, tags: [...tags, ...decided] };
        await log.decide({ tags: decided, w: 'majority' }, () => result);
        await log.read({ tags, last: 1 });
      }),
    ]);
    this.#readers = this.#runAll([
      async () => {
        for await (const { message } of log.tail({ tags })) this.tailed.add(message);
      },
      () => log.consume(token, { tags }, ({ message }) => void this.consumed.add(message)),
    ]);
  }

  #runAll(calls: readonly (() => Promise<unknown>)[]): Promise<unknown> {
    const record = (error: unknown) => {
      if (!this.#stopAll.signal.aborted) this.errors.push(error);
    };
    return Promise.all(calls.map((call) => call().catch(record)));
  }

  async untilProgress(): Promise<void> {
    const goal = this.consumed.size + 50;
    await waitFor('progress', () => this.errors.length > 0 || this.consumed.size >= goal);
    assert.deepEqual(this.errors, []);
  }

  /** Stops once the tail and the worker have every message. */
  async drain(): Promise<void> {
    this.#stopWriting.abort();
    await this.#writers;
    const hasAll = (seen: Set<string>) => this.appended.every((message) => seen.has(message));
    await waitFor(
      'the readers',
      () => this.errors.length > 0 || [this.tailed, this.consumed].every(hasAll),
    );
    await this.stop();
    assert.deepEqual(this.errors, []);
  }

  stop(): Promise<unknown> {
    this.#stopWriting.abort();
    this.#stopAll.abort();
    return Promise.all([this.#writers, this.#readers]);
  }
}

it('rotates and revokes tokens through two failovers, without a failed request of another service', async (t) => {
  const entries: Record<string, NamedEntry> = {
    shop: { role: 'append' },
    billing: { role: 'append', tokens: ['billing-1'] },
    gone: { role: 'append' },
  };
  const file = new TestTokensFile(t, entries);
  const [members] = await processes.startElected(t, file.environment);
  const startService = (token: string) => {
    const service = new Service(members.urls, token);
    t.after(() => service.stop());
    return service;
  };
  /** The master dies while the nodes have different versions, and returns when all have the new one. */
  const changeDuringFailover = async (change: Record<string, NamedEntry>) => {
    const master = await members.waitUntilHealthy();
    file.save(Object.assign(entries, change));
    await master.kill();
    await members.master();
    await master.start();
    await file.untilLoaded(members.nodes);
  };
  const shop = startService('shop');
  const oldBilling = startService('billing-1');
  const gone = startService('gone');
  for (const service of [shop, oldBilling, gone]) await service.untilProgress();

  await changeDuringFailover({ billing: { role: 'append', tokens: ['billing-1', 'billing-2'] } });
  const newBilling = startService('billing-2');
  for (const service of [shop, oldBilling, newBilling, gone]) await service.untilProgress();
  await oldBilling.drain();

  await changeDuringFailover({
    billing: { role: 'append', tokens: ['billing-2'] },
    gone: { role: 'append', tokens: [] },
  });
  await waitFor('each call of the revoked service to fail', () => gone.errors.length === 7);
  const statuses = gone.errors.map((error) =>
    error instanceof ProblemError ? error.status : error,
  );
  assert.deepEqual(statuses, Array(7).fill(401));
  for (const service of [shop, newBilling]) {
    await service.untilProgress();
    await service.drain();
  }

  const log = new ReplicatedLogClient({ nodes: members.urls, token: 'shop' });
  for (const [token, name, service] of [
    ['shop', 'shop', shop],
    ['billing-1', 'billing', oldBilling],
    ['billing-2', 'billing', newBilling],
  ] as const) {
    const stored = await Array.fromAsync(log.readAll({ tags: [token] }));
    assert.deepEqual(stored.map(({ message }) => message).sort(), service.appended.toSorted());
    assert.deepEqual(new Set(stored.map(({ by }) => by)), new Set([name]));
  }
});
