/**
 * Programs written against earlier versions of the types must still compile; `npm run typecheck`
 * checks them.
 */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { fakeNode, json } from '../../../../harness/sdk/client/support.ts';
import {
  type Health,
  NoAnswerError,
  type Page,
  type ReaderHealth,
  type ReadOptions,
  type ReplicatedLogClient,
} from '../../../../src/client.ts';

const COLOURS: Record<Health['role'], string> = {
  master: 'green',
  secondary: 'blue',
  candidate: 'red',
};

function describeNode(health: Health): string {
  switch (health.role) {
    case 'master':
      return `${COLOURS.master}, ${health.secondaries.length} secondaries`;
    case 'secondary':
    case 'candidate':
      return `${COLOURS[health.role]}, holds back ${health.held}`;
    default:
      return health satisfies never;
  }
}

it('Health has exactly three roles, and a read replica needs ReaderHealth', async (t) => {
  const bodies = [
    { secondaries: [] },
    { held: 2 },
    { role: 'candidate', held: 3 },
    { role: 'reader', held: 4 },
  ];
  const { client } = await fakeNode(t, (res, _, index) =>
    json(res, 200, { status: 'ok', nodeId: 'a', length: 1, ...bodies[index] }),
  );
  assert.equal(describeNode(await client.health()), 'green, 0 secondaries');
  const health = await client.health();
  if (health.role === 'master' || health.role === 'candidate') assert.fail(health.role);
  else assert.equal(health.held, 2);
  assert.equal(describeNode(await client.health()), 'red, holds back 3');
  const reader = (await client.health()) as Health | ReaderHealth;
  assert.equal(reader.role === 'reader' && reader.held, 4);
});

/** Predates `Page.logId`. */
class FakeClient implements Pick<ReplicatedLogClient, 'read' | 'lastWritten'> {
  readonly lastWritten = 0;
  async read(_options?: ReadOptions): Promise<Page> {
    return { messages: ['a'], start: 1, length: 1, committed: 1, epoch: 1 };
  }
}

it('a Page can be constructed without logId, and logId is assignable to string | null', async (t) => {
  const headers = { 'log-length': '1', 'log-epoch': '1', 'log-id': 'L' };
  const { client } = await fakeNode(t, (res) => json(res, 200, ['a'], headers));
  const clients: Pick<ReplicatedLogClient, 'read'>[] = [new FakeClient(), client];
  const logs: (string | null)[] = [];
  for (const reader of clients) {
    const { logId, messages } = await reader.read();
    assert.deepEqual(messages, ['a']);
    logs.push(logId);
  }
  assert.deepEqual(logs, [undefined, 'L']);
});

it('a NoAnswerError can be constructed without arguments', () => {
  assert.deepEqual(new NoAnswerError().silent, []);
});
