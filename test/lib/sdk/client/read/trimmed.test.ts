/** The client on a log whose first messages are trimmed. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import {
  clientOf,
  collected,
  validateResponses,
} from '../../../../../harness/sdk/client/support.ts';
import { request } from '../../../../../harness/support/http/client.ts';
import { startCluster } from '../../../../../harness/support/nodes/local.ts';
import {
  type LogReset,
  LogResetError,
  type TailEntry,
  TrimmedError,
} from '../../../../../src/client.ts';

validateResponses();

const isTrimmedAt = (start: number) => (error: unknown) =>
  error instanceof TrimmedError && error.start === start && error.status === 410;

it('reads and tails from the new start, and reports trimmed seqs with a TrimmedError or a reset', async (t) => {
  const { master } = await startCluster(t, { count: 1 });
  const client = clientOf([master]);
  await client.append(['a', 'b', 'c', 'd', 'e'], { w: 'all' });
  const { status } = await request(`${master.url}/messages?before=4`, { method: 'DELETE' });
  assert.equal(status, 200);

  const page = await client.read();
  assert.deepEqual([page.messages, page.start, page.length], [['d', 'e'], 4, 5]);
  const entries = await collected(client.readAll());
  assert.deepEqual(
    entries.map(({ seq, message }) => `${seq} ${message}`),
    ['4 d', '5 e'],
  );
  await assert.rejects(client.read({ from: 1 }), isTrimmedAt(4));
  await assert.rejects(client.readAll({ from: 3 }).next(), isTrimmedAt(4));
  await assert.rejects(client.get(3), isTrimmedAt(4));

  const first = async (tail: AsyncGenerator<TailEntry>) => {
    const { value } = await tail.next();
    await tail.return(undefined);
    return value.seq;
  };
  assert.equal(await first(client.tail()), 4);
  const resets: LogReset[] = [];
  assert.equal(await first(client.tail({ from: 2, onReset: (reset) => resets.push(reset) })), 4);
  assert.deepEqual(
    resets.map(({ from, reason }) => [from, reason]),
    [[4, 'trimmed']],
  );
  await assert.rejects(client.tail({ from: 2 }).next(), (error) => {
    return error instanceof LogResetError && error.reason === 'trimmed';
  });
});
