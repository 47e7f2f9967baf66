import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { dirname } from 'node:path';
import { describe, it } from 'node:test';
import {
  append,
  health,
  messages,
  mustAppend,
  replicate,
  request,
  waitForLength,
} from '../../harness/support/http/client.ts';
import { SMALL_DISK } from '../../harness/support/nodes/node-process.ts';
import { kill, processes } from '../../harness/support/nodes/processes.ts';
import { waitFor } from '../../harness/support/wait.ts';

const keyed = { 'idempotency-key': '"one"' };
const batched = { 'idempotency-key': '"batch"' };

describe('nodes with DATA_DIR', () => {
  for (const FSYNC of ['always', 'never'] as const) {
    it(`keep every acknowledged append after SIGKILL of all nodes, FSYNC=${FSYNC}`, async (t) => {
      const cluster = processes.newDiskCluster(t, { FSYNC });
      const first = [await cluster.start('s1'), await cluster.start('s2')];
      const old = await cluster.startRecovered();
      await waitFor('all nodes to be up', async () => (await health(old)).status === 'ok');
      assert.equal((await append(old, { message: 'a', w: 3 }, keyed)).status, 201);
      const batch = { messages: ['b', 'c', 'd'] };
      assert.equal((await append(old, { ...batch, w: 2 }, batched)).status, 201);
      assert.equal((await append(old, { message: 'e "\n" їжак', w: 1 })).status, 201);
      const before = await health(old);
      await kill(old, ...first);

      const nodes = [await cluster.start('s1'), await cluster.start('s2')];
      const master = await cluster.startRecovered();
      const all = ['a', 'b', 'c', 'd', 'e "\n" їжак'];
      assert.deepEqual(await messages(master), all);
      const { logId, epoch, discarded } = await health(master);
      assert.deepEqual([logId, epoch, discarded], [before.logId, before.epoch + 1, 0]);
      const again = await append(master, { message: 'a' }, keyed);
      assert.deepEqual([again.status, again.body.seq, again.body.duplicate], [200, 1, true]);
      const batchAgain = await append(master, batch, batched);
      assert.deepEqual(
        [batchAgain.status, batchAgain.body.seq, batchAgain.body.count],
        [200, 2, 3],
      );
      assert.equal((await append(master, { message: 'other' }, keyed)).status, 422);
      assert.equal((await append(master, { message: 'f', w: 3 })).body.seq, 6);
      for (const node of nodes) assert.deepEqual(await messages(node), [...all, 'f']);
      for (const id of ['master', 's1', 's2']) {
        assert.equal(cluster.files(id).length, 1);
        assert.equal(cluster.logFiles(id).length, 1);
      }
    });
  }

  it('recover a lone master from its own disk, in the next epoch', async (t) => {
    const cluster = processes.newDiskCluster(t);
    let epoch = 0;
    for (const round of [1, 2, 3]) {
      const master = await cluster.startRecovered();
      assert.equal((await health(master)).length, round - 1);
      const { body } = await append(master, { message: `m${round}` });
      assert.deepEqual([body.seq, body.acked], [round, ['master']]);
      assert(body.epoch > epoch);
      epoch = body.epoch;
      await kill(master);
    }
    assert.deepEqual(await messages(await cluster.startRecovered()), ['m1', 'm2', 'm3']);
  });

  it('save truncated entries in a side file and log the truncation', async (t) => {
    const cluster = processes.newDiskCluster(t);
    const alone = await cluster.startRecovered();
    await mustAppend(alone, { messages: ['a', 'x'] });
    const { logId, epoch } = await health(alone);
    await alone.stop();
    const s1 = await cluster.start('s1');
    const s2 = await cluster.start('s2');
    await replicate(s1, [{ logId, epoch, from: 1, messages: ['a', 'y', 'z'] }]);
    const run = { logId, epoch, from: 1, messages: ['a'] };
    await replicate(s2, [run, { logId, epoch: epoch + 1, from: 2, messages: ['b'] }]);

    const master = await cluster.startRecovered();
    assert.deepEqual(await messages(master), ['a', 'b']);
    assert.equal(master.events('recovered')[0]?.adoptedFrom, 's2');
    await mustAppend(master, { message: 'c', w: 3 });
    assert.deepEqual(await messages(s1), ['a', 'b', 'c']);
    for (const [node, id, lost] of [
      [master, 'master', ['x']],
      [s1, 's1', ['y', 'z']],
      [s2, 's2', []],
    ] as const) {
      assert.equal((await health(node)).discarded, lost.length);
      const [line] = node.events('log-cut');
      const truncated = lost.length === 0 ? undefined : { from: 2, to: 1 + lost.length };
      assert.deepEqual(line && { from: line.from, to: line.to }, truncated);
      const side = cluster.files(id).filter((name) => !/^(log|index)-/.test(name));
      assert.deepEqual(side, lost.length === 0 ? [] : ['discarded-1.ndjson']);
      for (const name of side) {
        const text = fs.readFileSync(cluster.file(id, name), 'utf8');
        const entries = text.split('\n').filter((record) => record.startsWith('{"seq"'));
        assert.deepEqual(
          entries.map((record) => JSON.parse(record).message),
          lost,
        );
      }
    }
    await kill(master, s1);
    assert.deepEqual(await messages(await cluster.start('s1')), ['a', 'b', 'c']);
    assert.deepEqual(await messages(await cluster.startRecovered()), ['a', 'b', 'c']);
  });
});

describe('a data directory at startup', () => {
  it('has its torn tail dropped, with a warning', async (t) => {
    const cluster = processes.newDiskCluster(t);
    const old = await cluster.startRecovered();
    await mustAppend(old, { messages: ['a', 'b'] });
    await kill(old);
    fs.appendFileSync(cluster.file('master'), '{"seq":3,"epoch":1,"mess');
    const master = await cluster.startRecovered();
    const [line] = master.events('torn-tail-dropped');
    assert.deepEqual([line?.level, line?.bytes, line?.fromSeq], ['warn', 24, 3]);
    assert.deepEqual(await messages(master), ['a', 'b']);
    assert.equal((await append(master, { message: 'c' })).body.seq, 3);
    await kill(master);
    const next = await cluster.startRecovered();
    assert.deepEqual(next.events('torn-tail-dropped'), []);
    assert.deepEqual(await messages(next), ['a', 'b', 'c']);
  });

  it('with a corrupt record causes exit code 65; a secondary catches up once the file is moved', async (t) => {
    const cluster = processes.newDiskCluster(t);
    const s1 = await cluster.start('s1');
    const master = await cluster.startRecovered();
    await mustAppend(master, { messages: ['a', 'b', 'c'], w: 2 });
    await kill(s1);
    const path = cluster.file('s1');
    const damaged = fs.readFileSync(path, 'utf8').replace('"message":"b"', '"message":"B"');
    fs.writeFileSync(path, damaged);
    const broken = cluster.node('s1').spawn();
    assert.equal(await broken.exited(), 65);
    assert.deepEqual(broken.events('listening'), [], 'the corrupt log is never served');
    assert.match(
      broken.stderr,
      /log-\S+\.ndjson: damaged at line \d+, byte \d+, where seq 2 should/,
    );
    assert.match(
      broken.stderr,
      /Move the log\* files out of this directory .* a secondary gets everything from its master/,
    );
    assert.equal(broken.stderr.trim().split('\n').length, 1);
    assert.equal(fs.readFileSync(path, 'utf8'), damaged, 'the file is not modified');

    fs.renameSync(path, `${path}.damaged`);
    const refilled = await cluster.start('s1');
    await waitForLength([refilled], 3);
    assert.deepEqual(await messages(refilled), ['a', 'b', 'c']);
    assert.equal((await append(master, { message: 'd', w: 2 })).status, 201);
  });

  it('that is one level above a log causes exit code 78', async (t) => {
    const cluster = processes.newDiskCluster(t);
    await kill(await cluster.startRecovered());
    const above = cluster.node('master').spawn({ DATA_DIR: dirname(cluster.directory('master')) });
    assert.equal(await above.exited(), 78);
    assert.match(above.stderr, /^configuration: DATA_DIR .* would hide the log in .*master\. /);
  });

  it('that another process uses causes exit code 75 and does not disturb that process', async (t) => {
    const cluster = processes.newDiskCluster(t);
    const master = await cluster.startRecovered();
    await mustAppend(master, { message: 'a' });
    const second = cluster.node('master').spawn({ PORT: 0 });
    assert.equal(await second.exited(), 75);
    assert.match(second.stderr, /^storage: .*master: is in use by another process\n$/);
    assert.equal((await append(master, { message: 'b' })).body.seq, 2);
    await kill(master);
    assert.deepEqual(await messages(await cluster.startRecovered()), ['a', 'b']);
  });
});

describe('a data directory that is removed under a running node', () => {
  it('causes exit code 74 before any further acknowledgement', async (t) => {
    const cluster = processes.newDiskCluster(t, { FSYNC: 'always' });
    const s1 = await cluster.start('s1');
    const master = await cluster.startRecovered();
    assert.equal((await append(master, { message: 'a', w: 2 })).status, 201);
    fs.rmSync(cluster.directory('s1'), { recursive: true });
    const waiting = append(master, { message: 'b', w: 2 });
    const reported = await waitFor('s1 to log disk-failed', () => s1.events('disk-failed')[0]);
    assert.equal(await s1.exited(), 74);
    assert.match(reported.reason as string, /s1\/log-\S+: was removed or moved away \(ENOENT\)/);
    // It acknowledges again once the master has replicated the log to it.
    const refilled = await cluster.start('s1');
    assert.deepEqual((await waiting).body.acked, ['master', 's1']);
    assert.deepEqual(await messages(refilled), ['a', 'b']);
    await waitFor('all nodes to be up', async () => (await health(master)).status === 'ok');

    fs.renameSync(cluster.directory('master'), cluster.directory('moved'));
    await assert.rejects(append(master, { message: 'c', w: 2 }), 'there is no response');
    assert.equal(await master.exited(), 74);
    assert.match(master.events('disk-failed')[0]?.reason as string, /master\/log-\S+: was removed/);
    fs.renameSync(cluster.directory('moved'), cluster.directory('master'));
    const texts = await messages(await cluster.startRecovered());
    assert.deepEqual(texts.slice(0, 2), ['a', 'b'], 'acknowledged messages survive');
  });
});

describe('a full disk', { skip: process.platform === 'win32' }, () => {
  const large = 'x'.repeat(20_000);

  it('on the master returns 507, loses nothing, and accepts appends once there is space', async (t) => {
    const cluster = processes.newDiskCluster(t);
    const small = await cluster.startRecovered({}, SMALL_DISK);
    let acked = 0;
    let rejected = await append(small, { message: 'first' }, keyed);
    while (rejected.status === 201 && acked < 100) {
      acked += 1;
      const headers = { 'idempotency-key': `"large-${acked}"` };
      rejected = await append(small, { message: large }, headers);
    }
    assert.deepEqual([rejected.status, rejected.body.type], [507, '/problems/log-full']);
    assert(acked > 5, `only ${acked} appends were accepted`);
    for (const body of [{ message: large }, { messages: [large, 'y'], w: 1 }]) {
      assert.equal((await append(small, body)).status, 507);
    }
    const { length, status, diskFull } = await health(small);
    assert.deepEqual([length, status, diskFull], [acked, 'degraded', true]);
    assert.equal((await messages(small)).length, acked);
    assert.equal((await request(`${small.url}/messages/${acked}`)).status, 200);
    const again = await append(small, { message: 'first' }, keyed);
    assert.deepEqual([again.status, again.body.seq], [200, 1]);
    await kill(small);

    const master = await cluster.startRecovered();
    assert.deepEqual(master.events('torn-tail-dropped'), [], 'no partial record was left behind');
    assert.equal((await messages(master)).length, acked);
    const headers = { 'idempotency-key': `"large-${acked}"` };
    const taken = await append(master, { message: large }, headers);
    assert.deepEqual(
      [taken.status, taken.body.seq],
      [201, acked + 1],
      'the rejected append did not consume its key',
    );
  });

  it('on a secondary blocks only appends that need it, and it catches up once there is space', async (t) => {
    const cluster = processes.newDiskCluster(t);
    const small = await cluster.start('s1', {}, SMALL_DISK);
    const s2 = await cluster.start('s2');
    const master = await cluster.startRecovered({ BACKOFF_MAX_MS: 200 });
    await waitFor('all nodes to be up', async () => (await health(master)).status === 'ok');
    assert.equal((await append(master, { message: 'first', w: 3 })).status, 201);
    const count = 40;
    for (let i = 0; i < count; i += 1) {
      assert.equal((await append(master, { message: large, w: 2 })).status, 201);
    }
    const reported = await waitFor('s1 to reject frames', async () => {
      const [first] = (await health(master)).secondaries;
      return /log-full/.test(first.lastError) && first.status === 'Healthy' && first;
    });
    assert(reported.length < count, `${reported.length}`);
    assert.equal((await health(small)).diskFull, true);
    const shown = await messages(small);
    assert(shown.length > 0 && shown.length < count, 'reads still work');
    const { status, body } = await append(master, { message: 'y', w: 3 }, { prefer: 'wait=0' });
    assert.deepEqual([status, body.pending.includes('s1')], [202, true]);
    const waiting = append(master, { message: 'last', w: 3 });
    await waitFor('the append to wait', async () => (await health(master)).waiting === 1);
    await kill(small);
    const s1 = await cluster.start('s1');
    assert.deepEqual((await waiting).body.acked, ['master', 's1', 's2']);
    for (const node of [s1, s2]) assert.deepEqual(await messages(node), await messages(master));
  });
});
