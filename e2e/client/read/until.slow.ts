/** Reads that end at a time. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { startNodes } from '../../../harness/sdk/client/layouts.ts';
import { clientOf } from '../../../harness/sdk/client/support.ts';
import { runCommand } from '../../../harness/support/command.ts';
import { request } from '../../../harness/support/http/client.ts';
import { waitFor } from '../../../harness/support/wait.ts';
import type { ReadOptions } from '../../../src/client.ts';

it('returns the messages before `until`, also with since, last and tags, and 400 for a tail', async (t) => {
  const { master, nodes } = await startNodes(t);
  const client = clientOf(nodes);
  const times: Date[] = [];
  for (const message of ['a', 'b', 'c', 'd']) {
    const { seq } = await client.append(message, { tags: [message === 'b' ? 'other' : 'some'] });
    const time = new Date(`${(await client.get(seq)).time}`);
    times.push(time);
    await waitFor('a later time', () => Date.now() > time.getTime() + 5);
  }
  const [first, second, , until] = times as [Date, Date, Date, Date];
  const cases: [ReadOptions, string][] = [
    [{ until }, 'abc'],
    [{ until: first }, ''],
    [{ since: second, until }, 'bc'],
    [{ since: until, until: second }, ''],
    [{ last: 2, until }, 'bc'],
    [{ last: 2, tags: ['some'], until }, 'ac'],
    [{ from: 4, tags: ['some'], until: second }, ''],
  ];
  for (const [options, expected] of cases) {
    let streamed = '';
    for await (const { message } of client.readAll(options)) streamed += message;
    const page = (await client.read(options)).messages.join('');
    assert.deepEqual([page, streamed], [expected, expected], JSON.stringify(options));
  }
  const read = runCommand(t, [master], ['read', '--until', until.toISOString()]);
  assert.equal(await read.succeeded(), 'a\nb\nc\n');
  const headers = { accept: 'text/event-stream' };
  assert.equal((await request(`${master.url}/messages?until=1h`, { headers })).status, 400);
});
