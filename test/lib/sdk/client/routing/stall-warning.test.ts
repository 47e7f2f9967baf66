/** Without `onRetry`, a stalled call emits a process warning that names the cause. */
import assert from 'node:assert/strict';
import { after, before, beforeEach, describe, it, mock } from 'node:test';
import {
  accept,
  fakeNode,
  json,
  RECEIPT,
  rejectWith,
} from '../../../../../harness/sdk/client/support.ts';
import { DEADLINE_MS, waitFor } from '../../../../../harness/support/wait.ts';

/** Longer than the stall threshold, in ms. */
const LONG_MS = 3500;

const warnings: Error[] = [];
/** How far the test has advanced the clock, in ms. */
let skippedMs = 0;

const reject = rejectWith(503, 'recovering');

/** The warnings that mention a URL. */
function warningsAbout(url: string): string[] {
  return warnings.map(({ message }) => message).filter((message) => message.includes(url));
}

describe('a stalled call', { timeout: DEADLINE_MS }, () => {
  before(() => {
    process.on('warning', (warning) => warnings.push(warning));
    const now = performance.now.bind(performance);
    // Slows the clock 1000-fold, so that a busy machine cannot trigger a warning.
    mock.method(performance, 'now', () => now() / 1000 + skippedMs);
  });

  after(() => mock.restoreAll());

  beforeEach(() => {
    warnings.length = 0;
  });

  it('warns once per outage, however many calls are waiting', async (t) => {
    let isUp = false;
    const { client, seen, url } = await fakeNode(t, (res) => (isUp ? accept(res) : reject(res)));
    for (const count of [1, 2]) {
      isUp = false;
      const first = seen.length;
      const appends = [1, 2, 3].map(() => client.append('hello'));
      await waitFor('retries', () => seen.length > first + 6);
      assert.equal(warningsAbout(url).length, count - 1);
      skippedMs += LONG_MS;
      await waitFor('a warning', () => warningsAbout(url).length >= count);
      skippedMs += LONG_MS;
      const later = client.append('later');
      await waitFor('more retries', () => seen.length > first + 20);
      isUp = true;
      await Promise.all([...appends, later]);
      assert.equal(warningsAbout(url).length, count);
    }
    assert.match(warningsAbout(url)[0] ?? '', /^append\(\) keeps retrying .*: 503 recovering/);
  });

  it('warns about a node that never responds', async (t) => {
    const { client, seen, url } = await fakeNode(t, () => {});
    const { signal } = t;
    const tail = client.tail({ signal });
    tail.next().catch(() => {});
    await waitFor('the request', () => seen.length > 0);
    skippedMs += LONG_MS;
    await waitFor('a warning', () => warningsAbout(url).length > 0);
    assert.match(warningsAbout(url)[0] ?? '', /^tail\(\) .*: no response yet from http/);
  });

  it('names the nodes that have not acknowledged an append', async (t) => {
    const { client, seen } = await fakeNode(t, (res, _, index) => {
      if (index === 0) json(res, 202, { ...RECEIPT, w: 3, acked: ['master'], pending: ['s2'] });
    });
    client.append('hello', { signal: t.signal }).catch(() => {});
    await waitFor('the next request', () => seen.length > 1);
    skippedMs += LONG_MS;
    const warning = await waitFor('a warning', () => warnings[0]);
    assert.equal(warning.name, 'ReplicatedLogWarning');
    assert.match(warning.message, /^append\(\) is waiting .*; pending: s2$/);
    assert.equal(seen[0]?.headers.prefer, 'wait=2');
  });

  it('does not warn with onRetry, with waitMs, for an idle tail, or after an abort', async (t) => {
    const { signal } = t;
    const withOnRetry = await fakeNode(t, reject, { onRetry: () => {} });
    const aborted = await fakeNode(t, reject);
    const idle = await fakeNode(t, (res) => {
      const headers = { 'log-length': 1, 'log-epoch': 1, 'log-start': 1, 'log-committed': 1 };
      res.writeHead(200, { 'content-type': 'text/event-stream', ...headers });
      res.write('id: 1\ndata: {"seq":1,"message":"hello"}\n\n');
    });
    const bounded = await fakeNode(t, (res, _, index) => {
      if (index === 0) json(res, 202, { ...RECEIPT, w: 2, pending: ['s2'] });
    });
    const stalled = await fakeNode(t, reject);
    const tail = idle.client.tail({ signal });
    assert.equal((await tail.next()).value?.seq, 1);
    const end = new AbortController();
    const calls = [
      aborted.client.append('hello', { signal: end.signal }),
      withOnRetry.client.append('hello', { signal }),
      tail.next(),
      bounded.client.append('hello', { signal, waitMs: 60_000 }),
      stalled.client.append('hello', { signal }),
    ].map((call) => call.catch(() => {}));
    await waitFor('a second request at each node', () => {
      return [aborted, withOnRetry, bounded, stalled].every(({ seen }) => seen.length > 1);
    });
    end.abort();
    await calls[0];
    skippedMs += LONG_MS;
    await waitFor('the warning of the last call', () => warningsAbout(stalled.url).length > 0);
    assert.equal(warnings.length, 1);
  });
});
