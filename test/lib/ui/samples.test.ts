/** The lags that the web UI charts. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { healthOf, openPage } from '../../../harness/ui/page.ts';

const MASTER = {
  ...{ nodeId: 'master', status: 'degraded', epoch: 1, logId: 'L', length: 10_015 },
  quorum: { required: 1, available: 1, nodes: 2 },
};
const UP = { id: 'a', url: 'http://a', status: 'Healthy', lastSeenMsAgo: 0, length: 3, sent: 3 };
const DOWN = { ...UP, status: 'Unhealthy', lastSeenMsAgo: 9000 };
const NEVER_SEEN = { ...DOWN, lastSeenMsAgo: null, length: 0, sent: 0 };

describe('the charted lag', () => {
  for (const [name, reports, status, lags] of [
    ['is known for a node that is down', [DOWN], 'degraded', { a: 10_012 }],
    [
      'is known for a down node that only the last master saw',
      [UP, NEVER_SEEN],
      'degraded',
      { a: 10_012 },
    ],
    ['is unknown for a node that was never seen', [NEVER_SEEN], 'degraded', {}],
    [
      'is unknown until a new master has found the node up or down',
      [UP, { ...NEVER_SEEN, status: 'Suspected' }],
      'degraded',
      {},
    ],
    ['is unknown while the master recovers', [DOWN], 'recovering', {}],
  ] as const) {
    it(name, async () => {
      const load = openPage({ cluster: 'fixed' });
      const { applyHealth } = await load('data/cluster.js');
      const { takeSample, samples } = await load('data/samples.js');
      for (const peer of reports) applyHealth(healthOf({ ...MASTER, status, secondaries: [peer] }));
      takeSample();
      assert.deepEqual(samples[0]?.lags, lags);
    });
  }
});
