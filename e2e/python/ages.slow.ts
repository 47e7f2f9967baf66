/** In the Python client, an age means the time of the call, however long the call retries. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { python, skip } from '../../harness/python/support.ts';
import {
  fakeNode,
  type Handler,
  inTurn,
  json,
  rejectWith,
} from '../../harness/sdk/client/support.ts';
import { parseAge } from '../../src/lib/protocol/encoding/parse-time.js';

/** Only a backoff advances the clock, by a minute. */
const PRELUDE = `
import time
from contextlib import suppress
from datetime import timedelta
from urllib.error import HTTPError
clock = [1]
time.monotonic = lambda: 60 * len(clock)
time.sleep = clock.append
log = Log(*nodes)
`;
const NODE_TIME = Date.parse('2001-01-01T12:00:00Z');
const fail = rejectWith(503, 'no-master');
const succeed: Handler = (res) => json(res, 200, { from: 1 });
const reportTime: Handler = (res) => json(res, 200, { epoch: 1 }, { 'node-time': `${NODE_TIME}` });

describe('an age in the Python client', { skip, concurrency: 4 }, () => {
  for (const call of [
    'replay_consumer("jobs", since="1h")',
    'reset_consumer("jobs", since=timedelta(hours=1))',
  ]) {
    it(`is sent as the time of the call in every attempt of ${call}`, async (t) => {
      const node = await fakeNode(t, inTurn(fail, reportTime, fail, succeed));
      await python(t, [node], `${PRELUDE}log.${call}`).succeeded();
      const body = '{"since": "2001-01-01T10:59:00.000+00:00"}';
      assert.deepEqual([node.seen[2]?.body, node.seen[3]?.body], [body, body]);
    });
  }

  it('is sent as it is to a node that does not report its clock', async (t) => {
    const node = await fakeNode(t, succeed);
    await python(t, [node], `${PRELUDE}log.replay_consumer("jobs", since="1h")`).succeeded();
    assert.equal(node.seen[1]?.body, '{"since": "1h"}');
  });

  for (const [call, query] of [
    ['log.read("since=2h&until=1h", timeout=600)', 'since=7260.000s&until=3660.000s'],
    ['next(log.follow(query="since=1 hour"))', 'since=3660.000s'],
    ['log.preview_consumer_replay("jobs", since="1 hour")', 'since=3660.000s'],
    ['log.read("since=1798501552", timeout=600)', 'since=1798501552'],
  ]) {
    it(`means the same time in a retry of ${call}`, async (t) => {
      const node = await fakeNode(t, inTurn(fail, rejectWith(400, 'bad-range')));
      await python(t, [node], `${PRELUDE}with suppress(HTTPError): ${call}`).succeeded();
      assert.equal(node.seen[1]?.url.split(/\?|&readConcern/)[1], query);
    });
  }

  it('is parsed as the nodes parse it', async (t) => {
    const texts = ['1h30m', ' -2 days ago ', '1.5w', '250ms', '3 mins', '1 month', '1H', '10', ''];
    const program = `
from replicated_log import _parse_age_s
print(json.dumps([age and 1000 * age for age in map(_parse_age_s, ${JSON.stringify(texts)})]))`;
    assert.deepEqual(JSON.parse(await python(t, [], program).succeeded()), texts.map(parseAge));
  });
});
