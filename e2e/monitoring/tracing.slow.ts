/** Request ids and traces, which correlate a response with the logs of several nodes. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { append, mustAppend, request } from '../../harness/support/http/client.ts';
import { openRaw } from '../../harness/support/http/raw.ts';
import { type RunningNode, startCluster, startMaster } from '../../harness/support/nodes/local.ts';
import { waitFor } from '../../harness/support/wait.ts';

const TRACE = '4bf92f3577b34da6a3ce929d0e0e4736';
const traceparent = (flags: string) => `00-${TRACE}-00f067aa0ba902b7-${flags}`;

describe('request ids', () => {
  it('appear in every problem response and in the log', async (t) => {
    const master = await startMaster(t, [], { LOG_LEVEL: 'debug' });
    const first = await request(`${master.url}/nothing`);
    const second = await append(master, { message: 1 });
    for (const { headers, body } of [first, second]) {
      assert.equal(headers.get('x-request-id'), body.requestId);
    }
    assert.notEqual(first.body.requestId, second.body.requestId);
    const rejectedIds = () => master.events('request-refused').map(({ requestId }) => requestId);
    await waitFor('the log lines', () => rejectedIds().length === 2);
    assert.deepEqual(rejectedIds(), [first.body.requestId, second.body.requestId]);
    const broken = openRaw(t, master).send('garbage\r\n\r\n');
    assert.match(await broken.closed(), /X-Request-Id: \S+\r\n.*"requestId":"/s);
    const good = await append(master, { message: 'a' });
    assert.equal(good.headers.get('x-request-id'), null);
    await waitFor('the append', () => master.events('append')[0]?.requestId !== undefined);
  });
});

describe('traces', () => {
  it('follow an append through the logs of the master and the secondaries', async (t) => {
    const { master, secondaries } = await startCluster(t);
    await mustAppend(master, { message: 'plain' });
    // An unsampled or invalid traceparent logs nothing at level info.
    for (const header of [traceparent('00'), 'nonsense']) {
      await mustAppend(master, { message: 'a' }, { traceparent: header });
    }
    const parent = traceparent('01');
    const { seq } = (await append(master, { message: 'traced' }, { traceparent: parent })).body;
    const lineOf = (node: RunningNode, event: string) =>
      waitFor(`${event} in the log`, () => node.events(event)[0]);
    const line = await lineOf(master, 'append');
    assert.deepEqual([line.seq, line.traceparent, line.level], [seq, parent, 'info']);
    for (const node of secondaries) {
      const received = await lineOf(node, 'entry-received');
      assert.deepEqual([received.seq, received.traceparent, received.shown], [seq, parent, true]);
      assert.equal(node.events('entry-received').length, 1);
    }
  });
});
