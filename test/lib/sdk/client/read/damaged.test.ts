/**
 * The client at a node whose log is damaged. Such a node returns 503 `log-damaged`, or aborts the
 * response during which it finds the damage.
 */
import assert from 'node:assert/strict';
import type { ServerResponse } from 'node:http';
import { describe, it } from 'node:test';
import {
  accept,
  clientOf,
  collected,
  fakeNode,
  inTurn,
  json,
  RecordedTail,
  rejectWith,
  seqsOf,
} from '../../../../../harness/sdk/client/support.ts';

const RANGE = { from: 2, to: 3 };
const POSITION = { 'log-length': 3, 'log-epoch': 1, 'log-committed': 3 };
const NDJSON = { 'content-type': 'application/x-ndjson', ...POSITION };
const EVENTS = { 'content-type': 'text/event-stream', ...POSITION };

const line = (seq: number) => `{"seq":${seq},"message":"m${seq}"}\n`;
const event = (seq: number) => `id: ${seq}\ndata: ${line(seq)}\n`;
const damaged = rejectWith(503, 'log-damaged', RANGE);
const abortAfter = (headers: Record<string, string | number>, text: string) => {
  return (res: ServerResponse) => res.writeHead(200, headers).write(text, () => res.destroy());
};

describe('a damaged range', () => {
  it('makes read() fail over, after an aborted response and after a 503', async (t) => {
    const nodes = [
      await fakeNode(t, abortAfter({ 'content-type': 'application/json', ...POSITION }, '["m1",')),
      await fakeNode(t, damaged),
      await fakeNode(t, (res) => json(res, 200, ['m1', 'm2', 'm3'], POSITION)),
    ];
    assert.deepEqual((await clientOf(nodes).read()).messages, ['m1', 'm2', 'm3']);
  });

  it('makes get() fail over', async (t) => {
    const intact = await fakeNode(t, (res) => json(res, 200, { seq: 2, message: 'm2' }));
    assert.equal((await clientOf([await fakeNode(t, damaged), intact]).get(2)).message, 'm2');
  });

  it('makes readAll() throw log-damaged with the range if no node can read it', async (t) => {
    const { client } = await fakeNode(t, inTurn(abortAfter(NDJSON, line(1)), damaged));
    const expected = { name: 'ProblemError', problem: 'log-damaged', fields: RANGE };
    await assert.rejects(collected(client.readAll()), expected);
  });

  it('makes readAll() resume at an intact node, without a gap or a duplicate', async (t) => {
    const nodes = [
      await fakeNode(t, inTurn(abortAfter(NDJSON, line(1)), damaged)),
      await fakeNode(t, damaged),
      await fakeNode(t, (res, { url }) => {
        const seqs = url.includes('from=2') ? [2, 3] : [1, 2, 3];
        res.writeHead(200, NDJSON).end(seqs.map(line).join(''));
      }),
    ];
    assert.deepEqual(seqsOf(await collected(clientOf(nodes).readAll())), [1, 2, 3]);
  });

  it('makes a tail fail over', async (t) => {
    const intact = await fakeNode(t, (res) => {
      res.writeHead(200, EVENTS).write([1, 2, 3].map(event).join(''));
    });
    const first = await fakeNode(t, inTurn(abortAfter(EVENTS, event(1)), damaged));
    const tail = new RecordedTail(t, clientOf([first, await fakeNode(t, damaged), intact]));
    assert.deepEqual((await tail.until(3)).seqs, [1, 2, 3]);
  });

  it('makes a tail of a single node wait for the repair', async (t) => {
    const repaired = (res: ServerResponse) => res.writeHead(200, EVENTS).write(event(2) + event(3));
    const node = await fakeNode(
      t,
      inTurn(abortAfter(EVENTS, event(1)), damaged, damaged, repaired),
    );
    assert.deepEqual((await new RecordedTail(t, node.client).until(3)).seqs, [1, 2, 3]);
    assert.equal(node.seen.at(-1)?.headers['last-event-id'], '1');
  });

  it('makes append() retry with the same key until the repair', async (t) => {
    const { client, seen } = await fakeNode(t, inTurn(damaged, damaged, accept));
    assert.equal((await client.append('m', { key: 'k' })).seq, 1);
    const keys = seen.map(({ headers }) => headers['idempotency-key']);
    assert.deepEqual(keys, ['"k"', '"k"', '"k"']);
  });
});
