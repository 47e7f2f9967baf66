/** What real nodes promise a worker across handovers and restores. */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { describe, it } from 'node:test';
import { assertStatus, mustAppend } from '../../harness/support/http/client.ts';
import {
  ConsumerAt,
  type Delivery,
  idsOf,
  LONG_POLL,
} from '../../harness/support/http/consumers.ts';
import { type Member, newDiskCluster, startElected } from '../../harness/support/nodes/local.ts';
import { waitFor } from '../../harness/support/wait.ts';

const keysOf = (deliveries: readonly Delivery[]) => deliveries.map((one) => one.idempotencyKey);

describe('a cluster with elections', () => {
  it('leaves no message in flight that no worker received, through handovers', async (t) => {
    const [members, ...nodes] = await startElected(t);
    const [first] = nodes;
    await mustAppend(first, { messages: new Array(100).fill('m'), w: 'majority' });
    const mailer = await new ConsumerAt(first).create();
    let isRunning = true;
    // Each worker releases its messages at once, so there is always a pull that takes some.
    const work = async (node: Member) => {
      const worker = new ConsumerAt(node);
      let release: string[] = [];
      while (isRunning) release = idsOf(await worker.take({ release, max: 3 }, LONG_POLL));
      await worker.take({ release, max: 0 });
    };
    const workers = Promise.all([...nodes, ...nodes].map(work));
    for (const index of [1, 2, 0, 2, 1, 0]) await members.changeMaster(nodes[index] as Member);
    isRunning = false;
    await workers;
    assert.equal((await mailer.get()).body.inFlight, 0);
  });

  it('ends a named long poll, whichever members forward the two pulls', async (t) => {
    const [, master, a, b] = await startElected(t);
    await new ConsumerAt(master).create();
    await assertStatus('400 bad-request', new ConsumerAt(a).pull({}, { prefer: 'poll=a b' }));
    let isOver = false;
    const poll = new ConsumerAt(a).take({}, { prefer: 'wait=120, poll=p-1' }).finally(() => {
      isOver = true;
    });
    await waitFor('the poll to end', async () => {
      const { headers } = await new ConsumerAt(b).pull({ max: 0 }, { prefer: 'end-poll=p-1' });
      assert.equal(headers.get('preference-applied'), 'end-poll');
      return isOver;
    });
    assert.deepEqual(await poll, []);
  });
});

describe('a master with a disk', () => {
  it('keeps the delay of a nack through a restart', async (t) => {
    const cluster = newDiskCluster(t);
    const first = await cluster.startRecovered();
    await mustAppend(first, { messages: ['late', 'soon'] });
    const mailer = await new ConsumerAt(first).create();
    const [late, soon] = idsOf(await mailer.take({ max: 2 }));
    const nack = [
      { id: late, retryMs: 3_600_000 },
      { id: soon, retryMs: 1500 },
    ];
    await mailer.take({ nack, max: 0 });
    await first.stop();
    const taken = await new ConsumerAt(await cluster.startRecovered()).take({ max: 2 }, LONG_POLL);
    assert.deepEqual(
      taken.map(({ message }) => message),
      ['soon'],
    );
  });

  it('gives a message after a restore neither the key nor the id of a lost one', async (t) => {
    const cluster = newDiskCluster(t);
    const [directory, backup] = [cluster.directory('master'), cluster.directory('backup')];
    const first = await cluster.startRecovered();
    await mustAppend(first, { message: 'kept' });
    await new ConsumerAt(first).create();
    await first.stop();
    fs.cpSync(directory, backup, { recursive: true });
    const deliver = async (message: string) => {
      const master = await cluster.startRecovered();
      await mustAppend(master, { message });
      return { master, taken: await new ConsumerAt(master).take({ max: 2 }) };
    };
    const lost = await deliver('lost');
    await lost.master.stop();
    fs.rmSync(directory, { recursive: true });
    fs.renameSync(backup, directory);

    const { master, taken } = await deliver('new');
    assert.equal(keysOf(taken)[0], keysOf(lost.taken)[0]);
    assert.notEqual(keysOf(taken)[1], keysOf(lost.taken)[1]);
    const { body } = await new ConsumerAt(master).pull({ ack: idsOf(lost.taken), max: 0 });
    assert.deepEqual(body.expired, idsOf(lost.taken).slice(1));
  });
});
