/**
 * The largest possible append, on real nodes with disks: it reaches every node and survives a
 * restart.
 */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { describe, it } from 'node:test';
import { health, waitForLength } from '../../harness/support/http/client.ts';
import { kill, processes } from '../../harness/support/nodes/processes.ts';
import {
  appendBodyBytesMax,
  BATCH_MESSAGES_MAX,
  MESSAGE_BYTES_CEILING,
} from '../../src/lib/protocol/limits.ts';

/** The SHA-256 of the log as JSON, computed without buffering it. */
async function digestOf(node: { readonly url: string }): Promise<string> {
  const response = await fetch(`${node.url}/messages`);
  const hash = createHash('sha256');
  for await (const chunk of response.body as ReadableStream<Uint8Array>) hash.update(chunk);
  return hash.digest('hex');
}

describe('a batch of 10,000 messages and 63 MB, under a key of 255 double quotes', () => {
  it('is replicated, read, read from disk, and recovered from a secondary', async (t) => {
    const cluster = processes.newDiskCluster(t, { MAX_MESSAGE_BYTES: MESSAGE_BYTES_CEILING });
    const s1 = await cluster.start('s1');
    const master = await cluster.startRecovered();
    const around = '{"messages":[],"w":2}'.length + 3 * BATCH_MESSAGES_MAX;
    const each = Math.floor(
      (appendBodyBytesMax(MESSAGE_BYTES_CEILING) - around) / BATCH_MESSAGES_MAX,
    );
    const list = `[${Array(BATCH_MESSAGES_MAX)
      .fill(`"${'x'.repeat(each)}"`)
      .join(',')}]`;
    const response = await fetch(`${master.url}/messages`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', 'idempotency-key': `"${'\\"'.repeat(255)}"` },
      body: `{"messages":${list},"w":2}`,
    });
    assert.equal(response.status, 201, await response.text());
    const expected = createHash('sha256').update(`${list}\n`).digest('hex');
    assert.deepEqual([await digestOf(master), await digestOf(s1)], [expected, expected]);
    await kill(master, s1);
    // A master that lost its disk fetches the log from one secondary and replicates it to another.
    const again = await cluster.start('s1');
    const s2 = await cluster.start('s2');
    const next = await cluster.startRecovered({ DATA_DIR: cluster.directory('another') });
    await waitForLength([s2], BATCH_MESSAGES_MAX);
    for (const node of [again, next, s2]) assert.equal(await digestOf(node), expected);
    assert.equal((await health(next)).status, 'ok');
  });
});
