/** A native `EventSource` on the log, while its node is killed and restarts empty. */
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { health, mustAppend, put } from '../../harness/support/http/client.ts';
import { startCluster, startSecondary } from '../../harness/support/nodes/local.ts';
import { range } from '../../harness/support/range.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { browserTest, open, skip } from '../../harness/ui/browser/browser.ts';

/** Values of `EventSource.readyState`. A closed source never reconnects. */
const CONNECTING = 0;
const OPEN = 1;

describe("a browser's EventSource", { skip }, () => {
  browserTest(
    'resumes on a restarted, empty secondary once it catches up, without gaps or duplicates',
    async (t) => {
      const { master, s1 } = await startCluster(t);
      // A same-origin document without a CSP.
      const document = { url: `${s1.url}/livez` };
      const page = await open(t, document, { tolerated: /Failed to load|ERR_/ });
      await page.evaluate(`{
      globalThis.seen = [];
      globalThis.source = new EventSource('/messages');
      source.onmessage = ({ lastEventId, data }) =>
        seen.push(lastEventId.replace(/-.*/, ' ') + JSON.parse(data).message);
    }`);
      const untilState = (state: number) =>
        waitFor(`readyState ${state}`, async () => {
          return (await page.evaluate('source.readyState')) === state;
        });
      /** Waits for this many messages, and asserts that each arrived once and in order. */
      const until = async (length: number) => {
        const seen = () => page.evaluate('seen') as Promise<string[]>;
        await waitFor(`${length} messages`, async () => (await seen()).length >= length);
        const expected = range(1, length).map((seq) => `${seq} m${seq}`);
        assert.deepEqual(await seen(), expected);
      };

      for (const seq of range(1, 20)) await mustAppend(master, { message: `m${seq}` });
      await until(20);
      await s1.stop('SIGKILL');
      await untilState(CONNECTING);
      const delayed = { FAULT_INJECTION: true, FAULT_DELAY_MS: 600_000 };
      const restarted = await startSecondary(t, { NODE_ID: 's1', PORT: s1.port, ...delayed });
      await untilState(OPEN);
      await mustAppend(master, { messages: range(21, 30).map((seq) => `m${seq}`), w: 2 });
      await until(20);
      assert.equal((await health(restarted)).length, 0);
      await put(`${restarted.url}/faults`, { delayMs: 50 });
      await until(30);
      await mustAppend(master, { message: 'm31', w: 3 });
      await until(31);
    },
  );
});
