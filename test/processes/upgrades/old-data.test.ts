/** Data written by any earlier release is served byte for byte, with its keys and epochs. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { FORMATS, missingHistory, RELEASED } from '../../releases/history.ts';
import {
  append,
  mustAppend,
  request,
  setFaults,
  waitForLength,
} from '../../support/http/client.ts';
import { kill, type NodeProcess, newDiskCluster } from '../../support/nodes/cluster.ts';
import { OldRelease } from '../../support/nodes/old-release.ts';
import { waitFor } from '../../support/wait.ts';

const APPENDS: readonly (readonly [texts: string[], key?: string])[] = [
  [['']],
  [['Grüße 🌍 "\\/ \u0000\u001f\u2028 日本語'], 'a key with "signs" ~!'],
  [['a', '', 'line\nbreak', '{"seq":1,"message":"x","crc":"00000000"}'], 'batch'],
  [['no', 'key']],
  [Array.from({ length: 2000 }, (_, index) => `${index} ä`), 'large batch'],
];

/** A node's entries and log id. */
async function servedBy(node: NodeProcess): Promise<{ logId: string; entries: string }> {
  const entries = await request(`${node.url}/messages`, {
    headers: { accept: 'application/x-ndjson' },
  });
  const { body } = await request(`${node.url}/health`);
  return { logId: body.logId, entries: entries.body };
}

describe('data from earlier releases', { skip: missingHistory }, () => {
  for (const [format, commit] of Object.entries({ ...FORMATS, RELEASED })) {
    it(`is served unchanged: ${format}`, async (t) => {
      const cluster = newDiskCluster(t, { FAULT_INJECTION: true });
      const release = await OldRelease.of(t, commit);
      const keyed: { texts: string[]; key: string; seq: number }[] = [];
      const appendTo = async (master: NodeProcess, texts: string[], key?: string) => {
        const headers = key === undefined ? {} : { 'idempotency-key': JSON.stringify(key) };
        const { status, body } = await append(master, { messages: texts, w: 2 }, headers);
        assert.equal(status, 201);
        if (key !== undefined) keyed.push({ texts, key, seq: body.seq });
      };
      const oldMaster = (directory: string) =>
        cluster.startRecovered({ DATA_DIR: cluster.directory(directory) }, release);
      const oldSecondary = await cluster.start('s1', {}, release);
      const first = await oldMaster('master');
      for (const [texts, key] of APPENDS) await appendTo(first, texts, key);
      // This entry exists only on the first master, which truncates it when it returns after
      // another master.
      await setFaults(oldSecondary, { errorRate: 1 });
      await mustAppend(first, { message: 'alone', w: 1 });
      await kill(first);
      await setFaults(oldSecondary, { errorRate: 0 });
      const second = await oldMaster('second');
      await appendTo(second, ['of the second master'], 'second');
      await kill(second);
      const third = await oldMaster('master');
      await appendTo(third, ['of the third'], 'third');
      const before = await servedBy(third);
      assert.equal((await servedBy(oldSecondary)).entries, before.entries);
      await kill(third, oldSecondary);

      for (const start of ['first', 'second']) {
        const secondary = await cluster.start('s1');
        const master = await cluster.startRecovered();
        for (const node of [master, secondary]) {
          const { logId, entries } = await servedBy(node);
          assert.equal(logId, before.logId);
          assert.equal(entries.slice(0, before.entries.length), before.entries);
        }
        for (const { texts, key, seq } of keyed) {
          const headers = { 'idempotency-key': JSON.stringify(key) };
          const again = await append(master, { messages: texts, w: 2 }, headers);
          assert.deepEqual([again.status, again.body.seq], [200, seq], key);
        }
        const { body } = await append(master, { message: `${start} start`, w: 2 });
        await waitForLength([master, secondary], body.seq);
        await waitFor('the cluster to be healthy', async () => {
          return (await request(`${master.url}/health`)).body.status === 'ok';
        });
        await kill(master, secondary);
      }
    });
  }
});
