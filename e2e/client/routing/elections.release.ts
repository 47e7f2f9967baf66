/**
 * The client against real members with elections: every acknowledged append is stored once, in the
 * same order on all members.
 */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { RecordedTail } from '../../../harness/sdk/client/support.ts';
import { messages } from '../../../harness/support/http/client.ts';
import {
  type Environment,
  type Member,
  type Members,
  processes,
} from '../../../harness/support/nodes/processes.ts';
import { range } from '../../../harness/support/range.ts';
import { waitFor } from '../../../harness/support/wait.ts';
import { type LogReset, type Receipt, ReplicatedLogClient } from '../../../src/client.ts';

const BACKOFF = { backoffBaseMs: 10, backoffMaxMs: 200 };

/** A client whose calls are aborted when the test ends, even if it fails. */
function clientOf(t: TestContext, nodes: readonly string[]): ReplicatedLogClient {
  const { signal } = t;
  return new ReplicatedLogClient({ nodes, signal, timeoutMs: 2000, tailCheckMs: 500, ...BACKOFF });
}

/** Appends unique messages from three concurrent loops until it is stopped. */
class Writer {
  readonly acknowledged: { readonly text: string; readonly receipt: Receipt }[] = [];
  readonly #running: Promise<unknown>;
  #isStopped = false;
  #count = 0;

  constructor(name: string, client: ReplicatedLogClient) {
    this.#running = Promise.all(range(1, 3).map(() => this.#write(name, client)));
    this.#running.catch(() => {}); // `stop` rethrows the error.
  }

  async #write(name: string, client: ReplicatedLogClient): Promise<void> {
    while (!this.#isStopped) {
      this.#count += 1;
      const text = `${name}-${this.#count}`;
      this.acknowledged.push({ text, receipt: await client.append(text) });
    }
  }

  /** Waits until new appends are acknowledged, which shows that the current master is reached. */
  async waitForProgress(): Promise<void> {
    const before = this.acknowledged.length;
    await waitFor('new appends to be acknowledged', () => this.acknowledged.length > before + 10);
  }

  /** Resolves when the last append is acknowledged; rejects if one has failed. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
  }
}

/**
 * Records a tail. A `local` tail drops truncated entries. A `majority` tail has no `onReset`, so
 * any reset fails the test.
 */
function startTail(t: TestContext, client: ReplicatedLogClient, readConcern: 'local' | 'majority') {
  const onReset = ({ from }: LogReset) => void tail.entries.splice(from - 1);
  const options = readConcern === 'local' ? { readConcern, onReset } : { readConcern };
  const tail: RecordedTail = new RecordedTail(t, client, options);
  return tail;
}

/** Two clients append unique messages and tail the log while `injectFaults` runs. */
async function runAppends(
  t: TestContext,
  environment: Environment,
  injectFaults: (members: Members, waitForProgress: () => Promise<unknown>) => Promise<void>,
): Promise<void> {
  const members = await processes.startMembers(t, 3, environment);
  const clients = [clientOf(t, members.urls), clientOf(t, [...members.urls].reverse())] as const;
  const tails = clients.flatMap((client) => [
    startTail(t, client, 'local'),
    startTail(t, client, 'majority'),
  ]);
  const writers = clients.map((client, index) => new Writer(`w${index}`, client));
  const waitForProgress = () => Promise.all(writers.map((writer) => writer.waitForProgress()));
  await waitForProgress();
  await injectFaults(members, waitForProgress);
  await waitForProgress();
  await Promise.all(writers.map((writer) => writer.stop()));
  await members.waitUntilHealthy();
  await checkLogs(members, writers, tails);
}

/**
 * Checks that every member has each acknowledged message once at its seq, and that every tail saw
 * each entry once.
 */
async function checkLogs(
  members: Members,
  writers: readonly Writer[],
  tails: readonly RecordedTail[],
): Promise<void> {
  const acknowledged = writers.flatMap((writer) => writer.acknowledged);
  const last = Math.max(...acknowledged.map(({ receipt }) => receipt.seq));
  const logs: string[][] = [];
  for (const member of members.nodes) {
    await waitFor(`${member.id} to catch up`, async () => (await messages(member)).length >= last);
    logs.push(await messages(member));
  }
  const [log = [], ...others] = logs;
  for (const other of others) assert.deepEqual(other, log);
  assert.equal(new Set(log).size, log.length, 'no message is duplicated');
  for (const { text, receipt } of acknowledged) assert.equal(log[receipt.seq - 1], text);
  for (const tail of tails) {
    await waitFor(
      `a tail to reach seq ${last}`,
      () => tail.error !== undefined || tail.entries.length >= last,
    );
    assert.ifError(tail.error);
    assert.deepEqual(tail.seqs, range(1, tail.seqs.length), 'no entry is skipped or repeated');
    const texts = tail.entries.map(({ message }) => message);
    assert.deepEqual(texts.slice(0, last), log.slice(0, last));
  }
}

describe('appends are stored exactly once across', () => {
  it('two master crashes', async (t) => {
    await runAppends(t, {}, async (members, waitForProgress) => {
      for (const _ of range(1, 2)) {
        const master = await members.master();
        await master.kill();
        await waitForProgress();
        await master.restart();
        await members.waitUntilHealthy();
      }
    });
  });

  it('a master that hangs and resumes', async (t) => {
    await runAppends(t, {}, async (members, waitForProgress) => {
      const master = await members.master();
      master.pause();
      await waitForProgress();
      master.resume();
      await waitForProgress();
    });
  });

  it('leadership transfers and a graceful shutdown of the master', async (t) => {
    await runAppends(t, {}, async (members, waitForProgress) => {
      for (const _ of range(1, 3)) {
        await members.changeMaster();
        await waitForProgress();
      }
      const master = await members.waitUntilHealthy();
      assert.equal(await master.stop(), 0);
      await waitForProgress();
      await master.restart();
    });
  });
});

describe('a client of real members', () => {
  it('sends get() with w to the new master after a leadership transfer', async (t) => {
    const members = await processes.startMembers(t);
    const client = clientOf(t, members.urls);
    await client.append('one');
    const [other] = members.others(await members.master()) as [Member];
    assert.equal((await client.get(1, { w: 2 })).message, 'one');
    await members.changeMaster(other);
    const withAcks = await client.get(1, { w: 'all' });
    assert.deepEqual([withAcks.message, withAcks.acked.length], ['one', 3]);
  });
});
