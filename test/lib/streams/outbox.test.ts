import assert from 'node:assert/strict';
import { it } from 'node:test';
import { type Logged, NO_DATA } from '../../../src/lib/streams/commands.ts';
import { Outbox } from '../../../src/lib/streams/outbox.ts';
import { waitFor } from '../../support/wait.ts';

it('sends again what came too late, and takes nothing more while too much waits', async () => {
  const groups: [id: string, ops: string][] = [];
  const outbox = new Outbox(async (id, writes) => {
    groups.push([id, writes.map(({ command }) => command.op).join()]);
  });
  const add = (op: 'begin' | 'sweep', data = NO_DATA) => outbox.add({ command: { op }, data });
  const [first, second] = [add('begin'), add('sweep', { length: 2 ** 28 } as Buffer)];
  const [id] = await waitFor('a group', () => groups[0]);
  outbox.cameBack({ id, index: 0 } as Logged, { result: 'done' });
  outbox.cameBack({ id, index: 1 } as Logged, null);
  assert.deepEqual(await first, { result: 'done' });
  assert.equal((await waitFor('another group', () => groups[1]))[1], 'sweep');
  assert.throws(() => add('sweep'), { status: 503 });
  outbox.fail(new Error('the nodes have another log'));
  await assert.rejects(second, { status: 504, problem: 'maybe-written' });
  assert.doesNotThrow(() => add('sweep'));
});

it('lets 10,000 commands wait, however small they are', () => {
  const outbox = new Outbox(async () => {});
  const add = () => outbox.add({ command: { op: 'sweep' }, data: NO_DATA });
  for (let count = 0; count < 10_000; count += 1) add();
  assert.throws(add, { status: 503, problem: 'overloaded' });
});
