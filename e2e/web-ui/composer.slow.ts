/** The append form: its input, its options, and retries after a lost response. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { describe } from 'node:test';
import type { Route } from 'playwright-core';
import { messages, mustAppend } from '../../harness/support/http/client.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { browserTest, MOCKED, open, skip } from '../../harness/ui/browser/browser.ts';

const LONG = 'long '.repeat(5000);

/** Runs a shell command and returns its stdout. */
async function inShell(command: string): Promise<string> {
  const shell = spawn('sh', ['-c', command], { stdio: ['ignore', 'pipe', 'ignore'] });
  return (await shell.stdout.toArray()).join('');
}

describe('the append form', { skip }, () => {
  browserTest(
    'accepts any message, shows an equivalent curl command, and retries idempotently',
    async (t) => {
      const { master } = await startCluster(t, { master: { DEFAULT_W: 2 } });
      const permissions = ['clipboard-read', 'clipboard-write'];
      const page = await open(t, master, { mode: 'ok', permissions, tolerated: /ERR_FAILED/ });
      const options = await page.locator('#w option').allTextContents();
      assert.deepEqual(options, ['w=3 all nodes', 'w=2 majority', 'w=1 master only']);
      assert.equal(await page.inputValue('#w'), 'majority');

      const expected: string[] = [];
      const appended = async (text: string) => {
        expected.push(text);
        await waitFor(`message ${expected.length}`, async () => {
          return (await messages(master)).length === expected.length;
        });
        assert.equal(await page.inputValue('#text'), '');
      };
      await page.focus('#text');
      await page.keyboard.type('one');
      await page.keyboard.press('Shift+Enter');
      await page.keyboard.type('two');
      await page.keyboard.press('Enter');
      await appended('one\ntwo');
      // An extra Enter, a double click and a later click append nothing.
      await page.keyboard.press('Enter');
      await page.fill('#text', LONG);
      await page.dblclick('#append');
      await appended(LONG);
      await page.click('#append');

      await page.fill('#text', `it's "$HOME"\n\\`);
      await page.selectOption('#w', 'all');
      await page.click('#more-open');
      await page.until('#curl', '"w":"all"');
      await page.button('Copy the command').first().click();
      const command = (await page.evaluate('navigator.clipboard.readText()')) as string;
      assert.match(await inShell(command), /"acked":\["master","s1","s2"\]/);
      expected.push(`it's "$HOME"\n\\`);
      assert.deepEqual(await messages(master), expected);

      // An append without a response can be retried, and is stored once.
      const lose = async (text: string, act: (route: Route) => Promise<unknown>) => {
        await page.route('**/messages', act, { times: 1 });
        await page.submit(text);
        const item = page.locator('#outbox li', { hasText: text });
        await item.getByText('no response: it may or may not be in the log').waitFor();
        await item.getByRole('button', { name: 'Retry safely' }).click();
        return page.row(text);
      };
      const kept = await lose('response lost', async (route) => {
        await route.fetch();
        await route.abort();
      });
      await kept.getByText('was already in the log; not appended twice').waitFor();
      const lost = await lose('request lost', (route) => route.abort());
      await lost.getByText('was not in the log; appended now').waitFor();
      assert.deepEqual(await messages(master), [...expected, 'response lost', 'request lost']);
    },
  );

  browserTest(
    'rejects a conditional append after another write, then expects the new length',
    async (t) => {
      const { master } = await startCluster(t, { count: 1 });
      const page = await open(t, master, { mode: 'ok', tolerated: /412/ });
      await page.click('#more-open');
      await page.check('#expected');
      await mustAppend(master, { message: 'theirs' });
      await page.getByText('Only if the log still has 0 messages').waitFor();
      await page.submit('mine');
      await page.getByText('another length: the length of the log is 1').waitFor();
      await page.getByText('Only if the log still has 1 message').waitFor();
      await page.click('#append');
      await page.getByText('Only if the log still has 2 messages').waitFor();
      assert.deepEqual(await messages(master), ['theirs', 'mine']);
    },
  );

  browserTest('expects the length in a 412 that the health stream has not reported', async (t) => {
    const { master } = await startCluster(t, { count: 1 });
    const page = await open(t, master, { mode: 'ok', tolerated: /412/ });
    await page.click('#more-open');
    await page.check('#expected');
    const json = { type: '/problems/length-differs', length: 7 };
    await page.route('**/messages', (route) =>
      route.fulfill({ status: 412, headers: { [MOCKED]: 'true' }, json }),
    );
    await page.submit('mine');
    await page.until('#composer-note', 'Nothing was appended');
    assert.equal(await page.textContent('#expected-length'), '7 messages');
  });
});
