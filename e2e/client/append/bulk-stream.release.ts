/** A program that appends continuously uses a bulk stream where the route supports it. */
import assert from 'node:assert/strict';
import type { IncomingMessage } from 'node:http';
import { describe, it } from 'node:test';
import { FaultyProxy } from '../../../harness/chaos/clusters/proxy.ts';
import { clientOf, disableStreamBackoff } from '../../../harness/sdk/client/support.ts';
import { messages } from '../../../harness/support/http/client.ts';
import { startProxy } from '../../../harness/support/http/http-proxy.ts';
import { startCluster } from '../../../harness/support/nodes/local.ts';
import { processes } from '../../../harness/support/nodes/processes.ts';
import { range } from '../../../harness/support/range.ts';
import { waitFor } from '../../../harness/support/wait.ts';

const MESSAGES = range(1, 200).map((n) => `m${n}`);

/** Whether all request bodies have ended, including those of bulk streams. */
const haveEnded = (requests: readonly IncomingMessage[]) =>
  requests.every((request) => request.complete);

describe('a client that appends continuously', () => {
  it('switches to a bulk stream, and closes it when idle', async (t) => {
    disableStreamBackoff(t);
    const { master } = await startCluster(t);
    const proxy = await startProxy(t, master);
    const client = clientOf([proxy]);
    const sent: string[] = [];
    // No pause between appends, because the client would treat it as an idle period.
    for (let streamedInARow = 0; streamedInARow < 20;) {
      assert(sent.length < 10_000, 'the client never switched to a bulk stream');
      const { length: before } = proxy.requests;
      let isSent = false;
      const onSent = () => {
        isSent = true;
      };
      const { seq, w, isDuplicate } = await client.append(`${sent.length}`, { w: 2, onSent });
      assert.deepEqual(
        [seq, w, isDuplicate, isSent],
        [sent.push(`${sent.length}`), 2, false, true],
      );
      streamedInARow = proxy.requests.length === before ? streamedInARow + 1 : 0;
    }
    assert.deepEqual(await messages(master), sent);
    await waitFor('the bulk stream to close', () => haveEnded(proxy.requests));
  });

  it('falls back to plain requests behind a proxy that buffers request bodies', async (t) => {
    const { master } = await startCluster(t);
    const proxy = await startProxy(t, master, { buffersRequest: true });
    const client = clientOf([proxy]);
    for (const message of MESSAGES) await client.append(message);
    assert.deepEqual(await messages(master), MESSAGES);
    await waitFor('the bulk stream to close', () => haveEnded(proxy.requests));
  });

  it("stores each message once and in order when the stream's connection is reset", async (t) => {
    const { master } = await startCluster(t);
    const proxy = await new FaultyProxy(Number(new URL(master.url).port)).listen();
    t.after(() => proxy.close());
    const client = clientOf([{ url: `http://127.0.0.1:${proxy.port}` }]);
    for (const [index, message] of MESSAGES.entries()) {
      const appending = client.append(message);
      if (index % 40 === 39) {
        proxy.inject('cut');
        proxy.heal();
      }
      await appending;
    }
    assert.deepEqual(await messages(master), MESSAGES);
  });

  it('follows the master through a leadership transfer', async (t) => {
    const members = await processes.startMembers(t);
    const client = clientOf(members.nodes);
    for (const [index, message] of MESSAGES.entries()) {
      const appending = client.append(message);
      if (index === 100) await client.handOver();
      await appending;
    }
    assert.deepEqual((await client.read({ afterMyWrites: true })).messages, MESSAGES);
  });
});
