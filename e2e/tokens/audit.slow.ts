/** The log lines that name the client of an administrative act. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { request as httpRequest } from 'node:http';
import { describe, it } from 'node:test';
import { mustAppend, post, put, request } from '../../harness/support/http/client.ts';
import { type RunningNode, startCluster, startElected } from '../../harness/support/nodes/local.ts';
import { bearer, SHARED_TOKENS, TestTokensFile } from '../../harness/support/tokens-file.ts';
import { waitFor } from '../../harness/support/wait.ts';

const ENTRIES = { ann: { role: 'admin' }, mail: { role: 'append' } } as const;
const ANN = bearer('ann');
/** Linux has the whole loopback network. Members connect from 127.0.0.1. */
const CLIENT = '127.0.0.2';

/** Sends a request from the address `CLIENT`, and waits for its response. */
async function sendAsClient(method: string, url: string, token: string, body?: object) {
  const headers = { ...bearer(token), ...(body && { 'content-type': 'application/json' }) };
  const sent = httpRequest(url, { method, headers, localAddress: CLIENT, agent: false });
  const [response] = await once(sent.end(body && JSON.stringify(body)), 'response');
  await response.toArray();
}

/** Waits for `count` lines of an event, and returns these fields of each. */
async function awaitLines(node: RunningNode, event: string, fields: string[], count = 1) {
  await waitFor(event, () => node.events(event).length >= count);
  return node.events(event).map((line) => fields.map((field) => line[field]));
}

describe('the audit log', { concurrency: true }, () => {
  it('has each admitted request that needs admin, at every level, and no other', async (t) => {
    const { environment } = new TestTokensFile(t, ENTRIES);
    const { master } = await startCluster(t, {
      count: 0,
      master: { ...environment, LOG_LEVEL: 'error' },
    });
    const consumer = `${master.url}/consumers/c`;
    await put(consumer, {}, ANN);
    await mustAppend(master, { message: 'm' }, ANN);
    await request(consumer, { headers: ANN });
    await post(`${master.url}/consumers/-/retry`, {}, ANN);
    for (const token of ['unknown', 'mail']) await post(`${consumer}/pause`, {}, bearer(token));
    await post(`${consumer}/pause`, {}, ANN);
    const headers = bearer(SHARED_TOKENS.API_TOKEN);
    await request(`${master.url}/messages?before=x`, { method: 'DELETE', headers });
    assert.deepEqual(await awaitLines(master, 'audit', ['by', 'client', 'request', 'status'], 2), [
      ['ann', '127.0.0.1', 'POST /consumers/c/pause', 200],
      ['API_TOKEN', '127.0.0.1', 'DELETE /messages?before=x', 400],
    ]);
  });

  it('names the client of a forwarded trim and of a discarded dead letter, not the member', {
    skip: process.platform !== 'linux',
  }, async (t) => {
    const [, master, follower] = await startElected(t, new TestTokensFile(t, ENTRIES).environment);
    const pull = async (body: object) =>
      (await post(`${master.url}/consumers/c/pull`, body, ANN)).body.messages;
    await mustAppend(master, { messages: ['old', 'failing', 'fine'] }, ANN);
    await put(`${master.url}/consumers/c`, { from: 2 }, ANN);
    const [failing, fine] = await pull({ max: 2 });
    await pull({ max: 0, nack: [{ id: failing.id, permanent: true }] });
    const [dead] = (await request(`${master.url}/consumers/c/dead`, { headers: ANN })).body
      .messages;

    const ack = [dead.id, fine.id];
    await sendAsClient('POST', `${follower.url}/consumers/c/pull`, 'mail', { max: 0, ack });
    await sendAsClient('DELETE', `${follower.url}/messages?before=2`, 'ann');
    const fields = ['by', 'client', 'via'];
    assert.deepEqual(
      await awaitLines(master.process, 'messages-discarded', ['consumer', 'seqs', ...fields]),
      [['c', [2], 'mail', CLIENT, '127.0.0.1']],
    );
    for (const event of ['trim-requested', 'audit'])
      assert.deepEqual(await awaitLines(master.process, event, fields), [
        ['ann', CLIENT, '127.0.0.1'],
      ]);
    assert.deepEqual(await awaitLines(follower.process, 'audit', fields), [
      ['ann', CLIENT, undefined],
    ]);
  });

  it('follows LOG_LEVEL without TOKENS_FILE', async (t) => {
    const counts: number[] = [];
    for (const LOG_LEVEL of ['warn', 'info']) {
      const { master } = await startCluster(t, {
        count: 0,
        master: { ...SHARED_TOKENS, LOG_LEVEL },
      });
      await post(`${master.url}/consumers/c/pause`, {}, bearer(SHARED_TOKENS.API_TOKEN));
      await master.stop();
      counts.push(master.events('audit').length);
    }
    assert.deepEqual(counts, [0, 1]);
  });
});
