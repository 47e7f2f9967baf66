/**
 * Rolling upgrade from each release while clients append and tail. Afterwards the membership
 * can change; until it does, the cluster can be downgraded.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  isThorough,
  missingHistory,
  RELEASED,
  RELEASES_TO_RUN,
  supports,
} from '../../../harness/releases/history.ts';
import { RecordedTail } from '../../../harness/sdk/client/support.ts';
import {
  type HasUrl,
  health,
  messages,
  mustAppend,
  request,
} from '../../../harness/support/http/client.ts';
import { PROCESSES } from '../../../harness/support/nodes/node-process.ts';
import { OldRelease } from '../../../harness/support/nodes/old-release.ts';
import { kill, type Member, processes } from '../../../harness/support/nodes/processes.ts';
import { waitFor } from '../../../harness/support/wait.ts';
import { ReplicatedLogClient } from '../../../src/client.ts';

/** Keeps the load from using a whole core while a test waits for an election. */
const PAUSE_MS = 10;

/**
 * A client that appends keyed batches one after the other, and a tail. If the release has tags and
 * consumers, the batches are tagged and a worker consumes them.
 */
class Load {
  readonly acked: string[] = [];
  readonly tail: RecordedTail;
  /** The messages that the worker has handled; null without a worker. */
  readonly consumed: Set<string> | null;
  readonly #end = new AbortController();
  readonly #running: Promise<unknown>;

  /** @param version the oldest release in the cluster */
  constructor(t: TestContext, nodes: readonly string[], version: string) {
    const client = new ReplicatedLogClient({ nodes, timeoutMs: 1000, signal: this.#end.signal });
    this.tail = new RecordedTail(t, client, { readConcern: 'majority' });
    this.consumed = supports(version, 'replicated-log-consumers/1') ? new Set() : null;
    this.#running = Promise.all([this.#append(client), this.#consume(client)]).catch((error) => {
      if (!this.#end.signal.aborted) throw error;
    });
    t.after(() => this.stop());
  }

  async #append(client: ReplicatedLogClient): Promise<void> {
    for (let batch = 1; ; batch += 1) {
      const texts = [`${batch}.1`, `${batch}.2`, `${batch}.3`];
      const tags = this.consumed === null ? {} : { tags: [`order:${batch % 5}`] };
      await client.append(texts, { w: 'majority', key: `batch ${batch}`, ...tags });
      this.acked.push(...texts);
      await sleep(PAUSE_MS);
    }
  }

  async #consume(client: ReplicatedLogClient): Promise<void> {
    const { consumed } = this;
    if (consumed === null) return;
    // A delivery that is lost with its master returns after the ack timeout.
    const options = { ackTimeoutMs: 1000, maxAttempts: 1000, signal: this.#end.signal };
    await client.consume('mailer', options, ({ message }) => {
      consumed.add(message);
    });
  }

  /** Waits until 30 more messages are acknowledged, and the worker has handled all of them. */
  async waitForProgress(): Promise<void> {
    const enough = this.acked.length + 30;
    await waitFor('more appends to be acknowledged', () => this.acked.length >= enough);
    await waitFor('the worker to handle them', () =>
      this.acked.slice(0, enough).every((text) => this.consumed?.has(text) ?? true),
    );
  }

  async stop(): Promise<void> {
    this.#end.abort();
    await this.#running;
  }
}

/**
 * Checks that each node has every acknowledged message once and in order, and that the tail agrees.
 */
async function checkAll(load: Load, nodes: readonly HasUrl[]): Promise<void> {
  const { acked, tail } = load;
  assert.ifError(tail.error);
  await load.stop();
  const followed = tail.entries.map(({ message }) => message);
  for (const node of nodes) {
    const shown = await waitFor(`${node.url} to catch up`, async () => {
      const texts = await messages(node);
      return texts.length >= acked.length && texts;
    });
    // The last batch may be in the log without having been acknowledged.
    assert.deepEqual(shown.slice(0, acked.length), acked);
    assert.equal(new Set(shown).size, shown.length);
    assert.deepEqual(followed, shown.slice(0, followed.length));
  }
}

/** A rolling upgrade proceeds when a node is ready, whichever releases the other nodes run. */
const ready = ({ url }: HasUrl) =>
  waitFor(`${url} to be ready`, async () => (await request(`${url}/readyz`)).status === 200);

async function upgrade(member: Member): Promise<void> {
  await member.stop();
  member.runtime = PROCESSES;
  await member.start();
  await ready(member);
}

/** Converts a data directory for the earlier release, with the command from docs/operate/upgrading-older-releases.md. */
function downgradeData(directory: string): void {
  const [command = ''] =
    /sed -i .*/.exec(readFileSync('docs/operate/upgrading-older-releases.md', 'utf8')) ?? [];
  assert(command.includes('data/s1'));
  execFileSync('sh', ['-c', command.replace('data/s1', directory)]);
}

for (const version of RELEASES_TO_RUN) {
  describe(`a rolling upgrade from ${version}`, { concurrency: 2, skip: missingHistory }, () => {
    it('of members loses nothing, even if the master is killed while releases are mixed', async (t) => {
      const release = await OldRelease.of(t, version);
      const members = await processes.startMembers(t, 3, {}, { runtime: release });
      const load = new Load(t, members.urls, version);
      await load.waitForProgress();
      const master = await members.waitUntilHealthy();
      const [first, last] = members.others(master) as [Member, Member];
      for (const member of [first, master, last]) {
        if (member === master) {
          await master.kill();
          await load.waitForProgress();
        }
        await upgrade(member);
        await load.waitForProgress();
        await members.waitUntilHealthy();
      }
      await (await members.master()).kill();
      await load.waitForProgress();
      await checkAll(load, members.awake);
    });

    if (!isThorough) return;
    it('of a fixed master between its secondaries loses nothing', async (t) => {
      const cluster = processes.newDiskCluster(t);
      const release = await OldRelease.of(t, version);
      let s1 = await cluster.start('s1', {}, release);
      let s2 = await cluster.start('s2', {}, release);
      let master = await cluster.startRecovered({}, release);
      const load = new Load(t, [master.url], version);
      const steps = [
        async () => {
          await kill(s1);
          s1 = await cluster.start('s1');
        },
        async () => {
          await kill(master);
          master = await cluster.startRecovered();
        },
        async () => {
          await kill(s2);
          s2 = await cluster.start('s2');
        },
      ];
      for (const step of steps) {
        await load.waitForProgress();
        await step();
        await load.waitForProgress();
        await waitFor(
          'the cluster to be healthy',
          async () => (await health(master)).status === 'ok',
        );
        for (const node of [s1, master, s2]) await ready(node);
      }
      await checkAll(load, [master, s1, s2]);
    });
  });
}

if (isThorough) {
  describe('a rolling upgrade from the oldest release', { skip: missingHistory }, () => {
    it('allows membership changes only once all members are upgraded', async (t) => {
      // Leadership changes only on request.
      const stable = { ELECTION_TIMEOUT_MS: 15_000 };
      const release = await OldRelease.of(t, RELEASED);
      const members = await processes.startMembers(t, 3, stable, { runtime: release });
      const load = new Load(t, members.urls, RELEASED);
      const last = await members.waitUntilHealthy();
      const [master, wiped] = members.others(last) as [Member, Member];
      for (const member of [master, wiped]) {
        await upgrade(member);
        await members.waitUntilHealthy();
      }
      await members.changeMaster(master);
      await members.waitUntilHealthy();

      const directory = join(dirname(master.directory), 'd');
      const identity = { ...stable, NODE_ID: 'd', DATA_DIR: directory };
      const reader = await processes.startSecondary(t, { ...identity, JOIN: master.url });
      const hasLog = ({ url }: HasUrl) =>
        waitFor(`${url} to have the log`, async () => {
          return (await health({ url })).length >= load.acked.length;
        });
      await hasLog(reader);
      const change = async (method: 'PUT' | 'DELETE', id: string) => {
        const { status, body } = await request(`${master.url}/members/${id}`, { method });
        return status === 200 ? status : body.type;
      };
      assert.equal(await change('PUT', 'd'), '/problems/old-member');
      assert.equal(await change('DELETE', wiped.id), '/problems/old-member');
      await wiped.kill();
      wiped.wipe();
      await wiped.start();
      await hasLog(wiped);
      await load.waitForProgress();
      assert.equal((await health(wiped)).complete, false, 'it has no voter slot');

      await upgrade(last);
      await members.waitUntilHealthy();
      // On a busy machine too few members may respond in time.
      await waitFor('d to be a member', async () => (await change('PUT', 'd')) === 200);
      await waitFor(
        'the member to be removed',
        async () => (await change('DELETE', last.id)) === 200,
      );
      await load.waitForProgress();
      await last.stop();
      await wiped.kill();
      await load.waitForProgress();
      await checkAll(load, [master, reader]);
      // On SIGTERM it would wait for a successor.
      await master.kill();
    });

    it('can be reverted: directly before the first append, later by removing the message times', async (t) => {
      const release = await OldRelease.of(t, RELEASED);
      const cluster = processes.newDiskCluster(t);
      await kill(await cluster.start('s1'), await cluster.startRecovered());
      const idle = await cluster.start('s1', {}, release);
      await kill(idle);

      const secondary = await cluster.start('s1');
      const master = await cluster.startRecovered();
      await mustAppend(master, { message: 'Hello', w: 2 });
      await kill(secondary, master);
      assert.equal(await cluster.node('s1').spawn({}, release).exited(), 65);
      for (const id of ['s1', 'master']) downgradeData(cluster.directory(id));
      const old = await cluster.start('s1', {}, release);
      const oldMaster = await cluster.startRecovered({}, release);
      await mustAppend(oldMaster, { message: 'again', w: 2 });
      assert.deepEqual(await messages(old), ['Hello', 'again']);
    });

    it('of members can be reverted one by one while appends continue', async (t) => {
      const release = await OldRelease.of(t, RELEASED);
      const members = await processes.startMembers(t);
      const load = new Load(t, members.urls, RELEASED);
      for (const member of members.nodes) {
        await load.waitForProgress();
        await member.stop();
        downgradeData(member.directory);
        member.runtime = release;
        await member.start();
        await members.waitUntilHealthy();
      }
      await load.waitForProgress();
      await checkAll(load, members.awake);
    });
  });
}
