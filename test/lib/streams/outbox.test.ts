import assert from 'node:assert/strict';
import { it } from 'node:test';
import { waitFor } from '../../../harness/support/wait.ts';
import { type LoggedCommand, NO_DATA } from '../../../src/lib/streams/commands.ts';
import { PendingCommands } from '../../../src/lib/streams/pending-commands.ts';

it('resends a command that predates the snapshot, and returns 503 while over 256 MiB is pending', async () => {
  const groups: [id: string, ops: string][] = [];
  const outbox = new PendingCommands(async (id, writes) => {
    groups.push([id, writes.map(({ command }) => command.op).join()]);
  });
  const add = (op: 'begin' | 'sweep', data = NO_DATA) => outbox.add({ command: { op }, data });
  const [first, second] = [add('begin'), add('sweep', { length: 2 ** 28 } as Buffer)];
  const [id] = await waitFor('a group', () => groups[0]);
  outbox.onApplied({ id, index: 0 } as LoggedCommand, { result: 'done' });
  outbox.onApplied({ id, index: 1 } as LoggedCommand, null);
  assert.deepEqual(await first, { result: 'done' });
  assert.equal((await waitFor('the resent group', () => groups[1]))[1], 'sweep');
  assert.throws(() => add('sweep'), { status: 503 });
  outbox.fail(new Error('the cluster now has a different log'));
  await assert.rejects(second, { status: 504, problem: 'maybe-written' });
  assert.doesNotThrow(() => add('sweep'));
});

it('returns 503 beyond 10,000 pending commands, however small they are', () => {
  const outbox = new PendingCommands(async () => {});
  const add = () => outbox.add({ command: { op: 'sweep' }, data: NO_DATA });
  for (let count = 0; count < 10_000; count += 1) add();
  assert.throws(add, { status: 503, problem: 'overloaded' });
});
