/** A handler detects a disconnect that came before its listener. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { ServerResponse } from 'node:http';
import { describe, it, type TestContext } from 'node:test';
import { serve } from '../../../../../harness/server/api/serve.ts';
import { openRaw } from '../../../../../harness/support/http/raw.ts';
import { waitFor } from '../../../../../harness/support/wait.ts';
import type { NodePort } from '../../../../../src/lib/server/api/ports.ts';
import { awaitVisible } from '../../../../../src/lib/server/api/read/visibility.ts';
import { whenClosed } from '../../../../../src/lib/server/http/inbound/closed.ts';
import { JSON_ONLY, route } from '../../../../../src/lib/server/http/inbound/server.ts';

/** The response to the last of `count` requests on one connection, which has closed. */
async function abandon(t: TestContext, count: number): Promise<ServerResponse> {
  const responses: ServerResponse[] = [];
  const never = route('GET', '/', 'open', JSON_ONLY, ({ res }) => void responses.push(res));
  const raw = openRaw(t, { url: await serve(t, [never]) });
  raw.send('GET / HTTP/1.1\r\nHost: x\r\n\r\n'.repeat(count));
  await waitFor('the requests', () => responses.length === count);
  raw.destroy();
  await Promise.all(responses.map((res) => once(res, 'close')));
  return responses.at(-1) as ServerResponse;
}

for (const [kind, count] of [
  ['a closed response', 1],
  ['a closed pipelined response', 2],
] as const) {
  describe(kind, () => {
    it('is destroyed', async (t) => assert.ok((await abandon(t, count)).destroyed));

    it('calls a late listener at once', async (t) => {
      const listener = t.mock.fn();
      whenClosed(await abandon(t, count), listener);
      assert.equal(listener.mock.callCount(), 1);
    });

    it('does not wait for an entry', async (t) => {
      const port = { awaitVisible: () => ({}), cancelRead() {} } as unknown as NodePort;
      const waiting = awaitVisible(port, await abandon(t, count), 1, 1000, 'local');
      assert.equal(await Promise.race([waiting, 'waits']), 'gone');
    });
  });
}
