/** Trimming on real nodes: the responses to reads and appends, and nodes that join late. */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { describe, it } from 'node:test';
import {
  append,
  assertStatus,
  type HasUrl,
  health,
  messages,
  mustAppend,
  request,
  untilHealth,
} from '../../harness/support/http/client.ts';
import { follow } from '../../harness/support/http/events.ts';
import { type RunningNode, startCluster } from '../../harness/support/nodes/local.ts';
import { kill, processes } from '../../harness/support/nodes/processes.ts';
import { waitFor } from '../../harness/support/wait.ts';

const TEN = Array.from({ length: 10 }, (_, i) => `m${i + 1}`);

function trim(node: HasUrl, before: number) {
  return request(`${node.url}/messages?before=${before}`, { method: 'DELETE' });
}

/** Waits until the log of each node starts at this seq. */
async function waitForStart(nodes: readonly HasUrl[], start: number) {
  for (const node of nodes) {
    await untilHealth(node, { start });
  }
}

describe('DELETE /messages?before=N', () => {
  it('trims messages before N on all nodes, and returns 410 for reads of them', async (t) => {
    const { master, secondaries } = await startCluster(t);
    const nodes = [master, ...secondaries];
    assert.equal((await append(master, { messages: TEN, w: 'all' })).status, 201);
    const trimmed = await trim(master, 5);
    assert.deepEqual([trimmed.status, trimmed.body], [200, { start: 5 }]);
    await waitForStart(nodes, 5);
    for (const node of nodes) {
      const { status, headers, body } = await request(`${node.url}/messages`);
      const bounds = [headers.get('log-start'), headers.get('log-length')];
      assert.deepEqual([status, ...bounds], [200, '5', '10']);
      assert.deepEqual(body, TEN.slice(4));
      for (const path of ['/messages?from=4', '/messages/4']) {
        assert.equal((await assertStatus('410 trimmed', request(node.url + path))).start, 5);
      }
      assert.equal((await request(`${node.url}/messages/5`)).body.message, 'm5');
      const metrics = (await request(`${node.url}/metrics`)).body;
      assert.match(metrics, /^replicated_log_start 5$/m);
      assert.match(metrics, /^replicated_log_trimmed_messages_total 4$/m);
    }
    assert.equal((await append(master, { message: 'next', w: 'all' })).body.seq, 11);
  });

  it('resets a lagging tail, and starts a new tail at the first retained entry', async (t) => {
    const { master, s1 } = await startCluster(t);
    await mustAppend(master, { messages: TEN, w: 'all' });
    const early = follow(t, s1, '0', '?limit=2');
    await early.until(2);
    await trim(master, 7);
    await waitForStart([master, s1], 7);
    const { logId } = await health(master);
    const late = await follow(t, master, early.lastId).until(5);
    assert.deepEqual(late.resets, [{ from: 7, logId, reason: 'trimmed' }]);
    const fresh = await follow(t, s1).until(4);
    assert.deepEqual(fresh.seqs, [7, 8, 9, 10]);
    assert.deepEqual(fresh.resets, []);
  });

  it('drops keys with their messages, but deduplicates a partly trimmed batch', async (t) => {
    const { master } = await startCluster(t);
    const [one, batch] = [{ 'idempotency-key': 'one' }, { 'idempotency-key': 'batch' }];
    await mustAppend(master, { message: 'one', w: 'all' }, one);
    await mustAppend(master, { messages: ['a', 'b', 'c'], w: 'all' }, batch);
    await trim(master, 4);
    assert.deepEqual(await messages(master), ['c']);
    const again = await append(master, { messages: ['a', 'b', 'c'] }, batch);
    assert.deepEqual([again.status, again.body.seq, again.body.count], [200, 2, 3]);
    assert.equal((await append(master, { messages: ['a', 'b', 'd'] }, batch)).status, 422);
    const { status, body } = await append(master, { message: 'one' }, one);
    assert.deepEqual([status, body.seq], [201, 5]);
  });
});

describe('RETAIN_MESSAGES', () => {
  it('returns 410 to a waiting bulk retry from an earlier epoch whose entries are trimmed', async (t) => {
    const cluster = processes.newDiskCluster(t);
    const [s1, s2] = [await cluster.start('s1'), await cluster.start('s2')];
    const first = await cluster.startRecovered();
    const bulkAppend = (node: RunningNode, w: number | 'all') => {
      return fetch(`${node.url}/appends`, {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify({ messages: ['a', 'b'], keys: ['1', '2'], w }),
      });
    };
    await kill(s2);
    assert.equal((await bulkAppend(first, 2)).status, 200);
    await kill(first);
    const master = await cluster.startRecovered({ RETAIN_MESSAGES: 5, RETAIN_MS: 0 });
    await mustAppend(master, { message: 'c', w: 2 });
    const pending = bulkAppend(master, 'all');
    await untilHealth(master, { waiting: 1 });
    for (let i = 0; i < 3; i += 1) await mustAppend(master, { messages: TEN, w: 2 });
    const [line, ...others] = (await (await pending).text()).trimEnd().split('\n');
    const { at, count, status, body } = JSON.parse(line as string);
    assert.deepEqual([at, count, status, others], [0, 2, 410, []]);
    assert.deepEqual([body.type, body.seq, body.epoch], ['/problems/trimmed', 1, 1]);
    await kill(s1, master);
  });

  it('retains that many messages on every node, and a late node starts at the first of them', async (t) => {
    const cluster = processes.newDiskCluster(t);
    const s1 = await cluster.start('s1');
    const s2 = await cluster.start('s2');
    const master = await cluster.startRecovered({ RETAIN_MESSAGES: 5, RETAIN_MS: 0 });
    const headers = { 'idempotency-key': '"kept"' };
    await mustAppend(master, { messages: TEN, w: 'all' });
    await kill(s2);
    await waitFor('s2 to be Unhealthy', async () => {
      return (await health(master)).secondaries[1].status === 'Unhealthy';
    });
    const pending = append(master, { message: 'for all', w: 'all' });
    await untilHealth(master, { waiting: 1 });
    for (let i = 0; i < 3; i += 1) await mustAppend(master, { messages: TEN, w: 2 });
    const body = await assertStatus('410 trimmed', pending);
    assert.deepEqual([body.appended, body.seq], [true, 11]);
    assert.equal((await append(master, { message: 'keyed', w: 2 }, headers)).body.seq, 42);
    await waitForStart([master, s1], 38);
    const again = await cluster.start('s2');
    await waitForStart([again], 38);
    const kept = [...TEN.slice(6), 'keyed'];
    await untilHealth(again, { length: 42 });
    assert.deepEqual(await messages(again), kept);
    const [restarted] = again.events('log-restarted');
    assert.deepEqual([restarted?.level, restarted?.start], ['warn', 38]);

    // The retained messages and their keys survive a restart.
    await kill(master, s1, again);
    const [r1, r2] = [await cluster.start('s1'), await cluster.start('s2')];
    const next = await cluster.startRecovered();
    for (const node of [next, r1, r2]) assert.deepEqual(await messages(node), kept);
    const repeated = await append(next, { message: 'keyed' }, headers);
    assert.deepEqual([repeated.status, repeated.body.seq], [200, 42]);
    for (const id of ['master', 's1', 's2']) {
      const bytes = cluster.files(id).map((name) => fs.statSync(cluster.file(id, name)).size);
      assert.ok(bytes.reduce((sum, size) => sum + size) < 100_000);
    }
  });
});
